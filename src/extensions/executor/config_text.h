// Reading the values of an executor's config: they are all text (spec executors 0).
//
// Free functions, thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "extensions/executor/executor.h"

namespace dkron::executor {

// The value of `key`, or an empty view.
std::string_view find_value(const Config& config, std::string_view key);

// The items of a list of codes. Commas, `|`, `;` and blanks separate them.
std::vector<std::string> split_codes(std::string_view text);

// Rewrites the list of codes in `key`, if there is one, with commas only.
void simplify_codes(Config* config, const std::string& key);

// A set of numbers: `0,2,10-20`, blanks around numbers allowed; `2xx` is 200-299 where
// `with_classes`.
class CodeSet {
 public:
  static Result<CodeSet> parse(std::string_view text, bool with_classes);
  bool contains(std::int64_t code) const;
  // Those from `low` to `high`, in ascending order. The distance must be small.
  std::vector<std::int64_t> members(std::int64_t low, std::int64_t high) const;
  // Whether each item includes a number from `low` to `high`.
  bool is_possible(std::int64_t low, std::int64_t high) const;

 private:
  std::vector<std::pair<std::int64_t, std::int64_t>> ranges_;
};

}  // namespace dkron::executor
