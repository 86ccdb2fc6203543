// Whom a program is to run as.
//
// Looks into the system's databases of users, which may block: the threads of a Launcher.
#pragma once

#include <optional>

#include "lib/base/error.h"
#include "lib/process/process.h"
#include "lib/process/start.h"

namespace dkron::process {

// Who command.user is ("name" or "name:group", names or numbers), nothing when that is this
// program's own user. Sets HOME, USER, LOGNAME and SHELL; those that the job sets itself stay.
Result<std::optional<Identity>> become_user(Command* command);

}  // namespace dkron::process
