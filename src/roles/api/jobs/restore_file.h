// The jobs in a request to POST /v1/restore: checked, and in an order in which they can be stored.
//
// It keeps only where each job is in the request's body, and parses a job again when it is asked
// for, so that memory stays in proportion to the body. Immutable, thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/model/jobs/job.h"
#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_order.h"
#include "lib/base/error.h"
#include "lib/net/http/http.h"

namespace dkron::api {

class RestoreFile {
 public:
  static constexpr std::size_t kYamlLimitBytes = std::size_t{256} * 1024;

  struct Checks {
    std::function<Result<void>(const model::Job&)> validate;
    std::function<bool(const std::string& name)> is_stored;
  };
  // Fails unless every job is valid and has its parents, or is oversized. `request` must outlive
  // the result.
  static Result<RestoreFile> read(const net::Request& request, const Checks& checks);

  // An index counts the jobs in the order in which they are stored.
  std::size_t size() const { return arrangement_.jobs.size(); }
  std::string_view name(std::size_t index) const { return order_.name(arrangement_.jobs[index]); }
  // Such a job cannot be stored, and job() must not be called for it.
  bool is_oversized(std::size_t index) const { return entry(index).text_bytes == 0; }
  // As it is encoded in the log.
  std::size_t stored_bytes(std::size_t index) const { return entry(index).stored_bytes; }
  std::size_t parent_count(std::size_t index) const {
    return order_.parents(arrangement_.jobs[index]).size();
  }
  // It can take long.
  model::Job job(std::size_t index, std::vector<std::string>* warnings = nullptr) const;
  // The index after the last job that is connected to this one through parents.
  std::size_t tree_end(std::size_t index) const;

  const model::JobFile& source() const { return source_; }

 private:
  struct Entry {
    model::JobOrder::Number offset = 0;
    model::JobOrder::Number text_bytes = 0;
    model::JobOrder::Number stored_bytes = 0;
  };
  const Entry& entry(std::size_t index) const { return entries_[arrangement_.jobs[index]]; }

  explicit RestoreFile(model::JobFile source) : source_(std::move(source)) {}
  Result<void> add(const codec::JsonValue& value, TextPosition position, const Checks& checks);
  Result<void> check_parents(const Checks& checks) const;

  model::JobFile source_;
  std::vector<Entry> entries_;  // In the order of the file.
  model::JobOrder order_;
  model::JobOrder::Arrangement arrangement_;
};

}  // namespace dkron::api
