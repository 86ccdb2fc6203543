// Search: runs simulations one after another, and continues after those that fail.
//
// A failed check, a failed assertion and a crash all end their process, so each simulation gets
// one of its own. The failures are grouped by their message, without its numbers and names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace dkron::sim {

class Search {
 public:
  // `program` is the shell command that starts dkron_sim.
  explicit Search(std::string program) : program_(std::move(program)) {}

  // Runs one simulation, and copies what it prints to stdout.
  void run(std::uint64_t seed, const std::string& flags);

  bool has_failures() const { return !failures_.empty(); }
  // The groups, largest first, each with the commands that repeat it, and then the totals.
  std::string report() const;

 private:
  const std::string program_;
  std::size_t simulations_ = 0;
  std::map<std::string, std::vector<std::string>> failures_;  // The commands, by message.
};

// What the messages of one check have in common: their first sentence, with N for each word that
// has a digit and NAME for the name in a key such as job/report.
std::string normalize_failure(std::string_view message);

}  // namespace dkron::sim
