// The one parser for Boolean settings, whether they come from a file, a variable or a flag.
//
// It accepts the spellings of Go, YAML 1.1 and systemd. The settings inside a job use
// go::parse_bool instead, because a stored job must keep its meaning.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron {

// Accepts true, t, yes, y, on and 1, and false, f, no, n, off and 0, in any letter case.
inline Result<bool> parse_boolean(std::string_view text) {
  const std::string word = ascii_lower(text);
  if (word == "true" || word == "t" || word == "yes" || word == "y" || word == "on") return true;
  if (word == "false" || word == "f" || word == "no" || word == "n" || word == "off") return false;
  return go::parse_bool(text);
}

}  // namespace dkron
