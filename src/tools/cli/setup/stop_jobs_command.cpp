// `dkron stop-jobs`, which dkron-jobs.service runs when the host shuts down.
#include "lib/base/try.h"
#include "lib/process/shutdown/stop_jobs.h"
#include "tools/cli/commands.h"

namespace dkron::cli {

Command stop_jobs_command() {
  static constexpr const char* kNoUnit = "name the node's systemd unit, such as dkron.service";
  Command command;
  command.name = "stop-jobs";
  command.summary = "End the shell jobs that a stopped service has left running";
  command.description =
      "Ends the shell jobs that are still running in a stopped systemd unit of this\n"
      "machine, such as dkron.service, and waits until their results are stored. Each\n"
      "job gets SIGTERM, and SIGKILL after its kill_grace. The runs fail as interrupted\n"
      "by a shutdown. The packages run this command when the host shuts down.";
  command.operands = {"UNIT", kNoUnit};
  command.output = no_data_because("it prints nothing");
  command.is_ours = true;
  command.reads_config = false;
  command.run = [](const config::Flags& flags) -> Result<Reply> {
    if (!flags.positional.front().ends_with(".service")) return usage_error(kNoUnit);
    DK_TRY(process::stop_jobs_of_unit(flags.positional.front()));
    return Reply{};
  };
  return command;
}

}  // namespace dkron::cli
