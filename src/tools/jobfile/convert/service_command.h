// Joins the commands and environment files of a systemd service into one command for /bin/sh.
//
// Used by one thread at a time.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/jobfile/convert/unit_syntax.h"

namespace dkron::jobfile {

struct ServiceSteps {
  // EnvironmentFile=, ExecStartPre=, ExecStart= and ExecStartPost=, in that order, with their
  // specifiers expanded.
  std::vector<UnitSetting> settings;
  model::StringMap env;
  std::set<int> success_codes;  // In addition to 0. They apply to ExecStart= only.
};

// The executor settings `command` and, if needed, `success_codes`. Nullopt after an error, which is
// recorded.
std::optional<model::StringMap> to_command_settings(const ServiceSteps& service,
                                                    Conversion* conversion);

}  // namespace dkron::jobfile
