#include "core/needs/dkron4_result.h"

#include <csignal>
#include <optional>

#include "extensions/executor/config_text.h"
#include "lib/base/text/numbers.h"
#include "lib/process/process.h"

namespace dkron::needs {
namespace {

// The agent keeps only the end of a longer output, so the error line is gone.
constexpr std::size_t kDkron4OutputLimitBytes = 256'000;

std::optional<process::ExitStatus> read_exit_status(std::string_view error) {
  constexpr std::string_view kExited = "exit status ";
  if (error.starts_with(kExited)) {
    if (const auto code = whole_number<int>(error.substr(kExited.size())))
      return process::ExitStatus{*code};
  }
  for (int signal = 1; signal < NSIG; ++signal) {
    const process::ExitStatus status{0, signal, error.ends_with(')')};
    if (error == process::describe(status)) return status;
  }
  return std::nullopt;
}

void translate_shell_result(const model::Job& job, std::string_view error,
                            model::Execution* result) {
  std::string& output = result->output;
  const std::string_view listed =
      job.executor_config ? executor::find_value(*job.executor_config, "success_codes") : "";
  result->timed_out = !result->success && output.ends_with(". Job was killed") &&
                      output.find("' execution time exceeding defined timeout ") != output.npos;
  if (!result->success && output.size() >= kDkron4OutputLimitBytes) {
    if (!result->timed_out && (!listed.empty() || !job.retry_on.empty()))
      output +=
          "\nThe Dkron 4 agent dropped the exit status with the start of this output, so "
          "success_codes and retry_on cannot match it.";
    return;
  }
  const auto status = result->success ? process::ExitStatus() : read_exit_status(error);
  if (!status) return;
  result->exit_code = status->signal != 0 ? 128 + status->signal : status->code;
  if (listed.empty() || status->signal != 0 || result->timed_out) return;
  const auto codes = executor::CodeSet::parse(listed, false);
  if (!codes || codes->contains(status->code) == result->success) return;
  result->success = !result->success;
  result->success ? output.erase(0, error.size() + 1) : output.insert(0, "exit status 0\n");
}

}  // namespace

void translate_dkron4_result(const model::Job& job, model::Execution* result) {
  // Otherwise the leader has made up the result.
  if (result->lost || result->started_at.is_zero() || result->exit_code) return;
  const std::string error = result->output.substr(0, result->output.find('\n'));
  if (job.executor == "shell") translate_shell_result(job, error, result);
  if (job.executor == "http" && !result->success)
    result->timed_out = error.find("(Client.Timeout ") != error.npos;
}

}  // namespace dkron::needs
