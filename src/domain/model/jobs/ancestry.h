// Ancestry: checks the parents that a job is to have against the jobs above them.
//
// It reads each job once and remembers the set of its ancestors, so a check is linear in the jobs
// and links that no earlier check has seen. Used by one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/base/error.h"

namespace dkron::model {

// Of one job. More are reported as a cycle.
inline constexpr std::size_t kAncestorsLimit = 1'000;

class Ancestry {
 public:
  using Names = std::vector<std::string>;
  // Returns nullopt for a job that does not exist.
  using FindParents = std::function<Result<std::optional<Names>>(const std::string& job)>;

  // The search ends at a missing parent or a cycle.
  struct Findings {
    bool lacks_parent = false;
    Names cycle{};  // From the job upwards.
    bool lacks_ancestor = false;
    bool has_common_ancestor = false;  // Of all parents. Each counts as its own ancestor.
  };

  Result<Findings> check(const std::string& job, const Names& parents, const FindParents& find);
  // Call these whenever a job is saved or deleted.
  void note_saved(const std::string& job, const Names& parents);
  void forget(const std::string& job);

 private:
  using Numbers = std::vector<std::size_t>;
  using JobSet = std::vector<std::uint64_t>;  // One bit for each number.
  struct Node {
    std::string name;
    bool is_read = false;
    bool exists = false;
    Numbers parents{};
    JobSet lineage{};  // The job and its ancestors; empty if they are not known yet.
    bool lacks_ancestor = false;
  };

  std::size_t number_of(const std::string& job);
  Result<void> read(Node* node, const FindParents& find);
  // False if it would have to visit more than `budget` jobs.
  Result<bool> collect_lineage(std::size_t job, const FindParents& find, std::size_t* budget);
  // Nullopt unless the parents exist and are within the limit, without a cycle.
  Result<std::optional<Findings>> compare_lineages(std::size_t job, const Numbers& parents,
                                                   const FindParents& find);
  Result<Findings> search(std::size_t job, const Numbers& parents, const FindParents& find);

  std::unordered_map<std::string, std::size_t> numbers_;
  std::deque<Node> nodes_;  // By number.
};

}  // namespace dkron::model
