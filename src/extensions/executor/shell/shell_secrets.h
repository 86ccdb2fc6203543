// The parts of a shell job's secrets that error messages quote. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "extensions/executor/executor.h"
#include "extensions/executor/shell/shell_config.h"

namespace dkron::executor {

// What to mask in the output. A shell that runs a secret as a command names only one of its words,
// as in "sh: 1: WORD: not found", so each word is masked where a colon follows it.
std::vector<std::string> shell_mask_patterns(const SecretValues& secrets, const ShellPlan& plan);

// What to mask in the reason why the process could not start: the program of a secret `command`, a
// secret `cwd`, and the directories above them.
std::vector<std::string> start_failure_patterns(const SecretValues& secrets, const ShellPlan& plan);

}  // namespace dkron::executor
