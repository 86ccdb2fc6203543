// The syntax of systemd's unit files: settings, specifiers, quoting, command lines and time spans.
//
// Pure functions, thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/jobfile/convert/conversion.h"

namespace dkron::jobfile {

struct UnitSetting {
  Source source;
  std::string section;
  std::string key;
  std::string value;
  bool is_of_user = false;  // The file's path is that of a unit for `systemctl --user`.
};
using Units = std::map<std::string, std::vector<UnitSetting>>;  // By name, such as "a.timer".

// Appends the file's settings to the unit that its path names, as in a.timer or a.timer.d/b.conf.
// In the output of `systemctl cat`, a comment with such a path starts each file.
void read_unit_file(const InputFile& file, Units* units, Conversion* conversion);

// Replaces %n, %N, %p, %i, %I and %%. Other specifiers depend on the machine, and are errors.
Result<std::string> expand_specifiers(std::string_view text, std::string_view unit);
// Removes quotes and resolves escapes.
Result<std::vector<std::string>> split_unit_words(std::string_view text);
struct ShellCommands {
  std::vector<std::string> commands;
  std::set<std::string> split_variables;  // Those that the shell has to split into words.
};
// A value of ExecStart= as commands for /bin/sh. `known` has the text that replaces a word $NAME.
Result<ShellCommands> to_shell_commands(std::string_view line, const model::StringMap& known);
// Such as "1h 30min". "infinity" gives zero.
Result<Duration> parse_time_span(std::string_view text);

}  // namespace dkron::jobfile
