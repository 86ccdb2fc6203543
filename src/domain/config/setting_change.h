// A way in which a node behaves differently than release 1.3.0 did with the same settings.
#pragma once

#include <string>

namespace dkron::config {

struct SettingChange {
  std::string setting;
  std::string change;  // Starts in lower case. Neither text has a final period.
  std::string step;    // What the operator has to do, as a sentence.
  bool prevents_start = false;
};

}  // namespace dkron::config
