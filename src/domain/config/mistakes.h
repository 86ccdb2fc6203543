// Finds settings that are accepted but probably do not do what their author meant.
//
// The warnings are logged at a start and a reload, and printed by --check-config. They never show
// a value that may be a secret. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "domain/config/file.h"
#include "domain/config/merge.h"

namespace dkron::config {

// For a duration that read_duration() takes, in a setting or in a command's flag.
void warn_of_missing_unit(std::string_view name, const std::string& text,
                          std::vector<std::string>* warnings);

// Blanks, ~ and variables in a name are kept, because changing it would rename a running node.
void warn_of_literal_values(const Settings& settings, std::vector<std::string>* warnings);

// Notifications that lack a setting, so that nothing is sent.
void warn_of_incomplete_notifications(const Notifications& settings,
                                      std::vector<std::string>* warnings);

}  // namespace dkron::config
