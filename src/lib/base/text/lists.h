// Splits and joins lists in text.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/text/go_text.h"

namespace dkron {

// Includes empty parts, so the result is never empty.
inline std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (std::size_t start = 0; start <= text.size(); start += parts.back().size() + 1)
    parts.push_back(text.substr(start, text.find(separator, start) - start));
  return parts;
}

inline std::vector<std::string> split_nonempty(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (const std::string_view part : split_at(text, separator)) {
    if (!part.empty()) parts.emplace_back(part);
  }
  return parts;
}

// Without surrounding white space, and without empty parts.
inline std::vector<std::string> split_trimmed(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (const std::string_view part : split_at(text, separator)) {
    if (!go::trim_space(part).empty()) parts.emplace_back(go::trim_space(part));
  }
  return parts;
}

template <class Items, class ToText = std::identity>
std::string joined(const Items& items, std::string_view separator = ", ", ToText to_text = {}) {
  std::string text;
  for (const auto& item : items)
    text.append(text.empty() ? "" : separator).append(std::invoke(to_text, item));
  return text;
}

}  // namespace dkron
