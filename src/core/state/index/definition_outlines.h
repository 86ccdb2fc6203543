// DefinitionOutlines: what the job index needs of all stored definitions, in name order.
//
// Parsing every definition would take most of a server's start. Jobs that a program created differ
// mainly in fields that the index ignores, so the remaining fields, a job's shape, are kept and
// parsed only once for consecutive jobs that share them.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "core/state/changes.h"
#include "core/state/index/job_terms.h"
#include "storage/store/store.h"

namespace dkron::state {

class DefinitionOutlines {
 public:
  static Result<DefinitionOutlines> read(const store::Reader& reader);

  // The definition has no name and no executor settings. Its schedule is "@at ", "@after ",
  // "@manually" or "".
  using Visit = std::function<void(const store::JobDefinition& definition, const Terms& terms)>;
  // Frees each outline after its visit.
  Result<void> consume(const Visit& visit);

 private:
  struct Job {
    std::uint64_t uid = 0;
    std::uint64_t schedule_revision = 0;
  };
  struct Shape {
    std::string bytes;
    std::uint64_t jobs = 0;
  };

  bool add(std::string_view row);  // False if the row is damaged.

  std::deque<Job> jobs_;
  std::deque<Shape> shapes_;
  std::string buffer_;
};

}  // namespace dkron::state
