// Texts of files and commands, line by line.
#pragma once

#include <algorithm>
#include <string_view>

#include "lib/base/text/go_text.h"

namespace dkron::cloud {

// Takes the first line off `rest`; gives it without the space around it.
inline std::string_view take_line(std::string_view* rest) {
  const std::size_t end = std::min(rest->size(), rest->find('\n'));
  const std::string_view line = rest->substr(0, end);
  rest->remove_prefix(std::min(rest->size(), end + 1));
  return go::trim_space(line);
}

}  // namespace dkron::cloud
