// The command of a crontab entry: what cron passes to the shell, and whether a shell can read it.
//
// Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"

namespace dkron::jobfile {

struct CronCommand {
  std::string command;
  std::string input{};
  std::vector<std::string> warnings{};
};

// `text` is what follows the time fields and the user. Fails if no shell could run it.
Result<CronCommand> read_cron_command(std::string_view text);

// The program that does the work: "cd /srv && nice ./backup.sh" gives "backup".
std::string name_from_command(std::string command);
// Whether commands often start with this word, such as "cd", "nice" or "python3".
bool is_common_program(std::string_view word);

}  // namespace dkron::jobfile
