#include "extensions/executor/config_text.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::executor {
namespace {

Result<std::pair<std::int64_t, std::int64_t>> parse_range(std::string_view item,
                                                          bool with_classes) {
  const bool is_class = with_classes && item.size() == 3 && item[0] >= '1' && item[0] <= '9' &&
                        (item.substr(1) == "xx" || item.substr(1) == "XX");
  if (is_class) {
    const std::int64_t first = (item[0] - '0') * 100;
    return std::pair(first, first + 99);
  }
  const std::size_t dash = item.find('-', 1);
  const std::string_view last = dash == std::string_view::npos ? item : item.substr(dash + 1);
  const auto low = go::parse_int(go::trim_space(item.substr(0, dash)));
  const auto high = go::parse_int(go::trim_space(last));
  if (!low || !high || *low < 0 || *low > *high) {
    return fail(ErrorCode::InvalidArgument, go::quote(item) + " is not a valid number or range");
  }
  return std::pair(*low, *high);
}

}  // namespace

std::string_view find_value(const Config& config, std::string_view key) {
  // Most jobs have a few settings, and comparing their lengths is cheaper than building a key.
  constexpr std::size_t kScanLimit = 8;
  const auto found = config.size() <= kScanLimit
                         ? std::ranges::find(config, key, &Config::value_type::first)
                         : config.find(std::string(key));
  return found == config.end() ? std::string_view() : std::string_view(found->second);
}

std::vector<std::string> split_codes(std::string_view text) {
  std::vector<std::string> items;
  text = go::trim_space(text);
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(",|;"), text.size());
    // Blanks separate items too, except around the dash of a range.
    const std::size_t first = items.size();
    for (const std::string_view word : go::fields(text.substr(0, end))) {
      if (items.size() == first || !(items.back().ends_with('-') || word.starts_with('-')))
        items.emplace_back();
      items.back() += word;
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return items;
}

void simplify_codes(Config* config, const std::string& key) {
  const std::string list = joined(split_codes(find_value(*config, key)), ",");
  if (!list.empty()) (*config)[key] = std::move(list);
}

Result<CodeSet> CodeSet::parse(std::string_view text, bool with_classes) {
  CodeSet set;
  for (const std::string& item : split_codes(text)) {
    auto range = parse_range(item, with_classes);
    if (!range) return fail(range.error());
    set.ranges_.push_back(*range);
  }
  return set;
}

bool CodeSet::is_possible(std::int64_t low, std::int64_t high) const {
  return std::ranges::all_of(
      ranges_, [=](const auto& range) { return range.first <= high && range.second >= low; });
}

std::vector<std::int64_t> CodeSet::members(std::int64_t low, std::int64_t high) const {
  auto ranges = ranges_;
  std::ranges::sort(ranges);
  std::vector<std::int64_t> codes;
  for (const auto& [first, last] : ranges) {
    for (low = std::max(low, first); low <= std::min(last, high); ++low) codes.push_back(low);
  }
  return codes;
}

bool CodeSet::contains(std::int64_t code) const {
  return std::any_of(ranges_.begin(), ranges_.end(), [code](const auto& range) {
    return range.first <= code && code <= range.second;
  });
}

}  // namespace dkron::executor
