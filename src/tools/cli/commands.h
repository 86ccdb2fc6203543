// The commands of the program, one file each.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/command.h"

namespace dkron::cli {

// Fills in `root`, which must stay where it is. `arguments` is the command line.
void build_command_tree(const std::vector<std::string>& arguments, Command* root);

// `root`: the whole tree, which outlives the command.
Command acl_command();
Command agent_command(std::vector<std::string> command_line);
Command audit_command();
Command calendar_command();
Command catch_up_command();
Command complete_command(const Command& root, bool with_texts);
Command completion_command();
Command context_command();
Command debug_command();
Command demo_command();
Command doc_command(const Command& root);
Command help_command(const Command& root);
Command http_command();
Command import_command();
Command init_command();
Command job_command();
Command join_command();
Command join_token_command();
Command keygen_command();
Command stop_jobs_command();
Command keys_command();
Command leave_command();
Command login_command();
Command logout_command();
Command members_command();
Command node_command();
Command notify_command();
Command plugins_command();
Command owed_command();
Command pipeline_command();
Command runs_command();
Command deadlines_command();
Command pool_command();
Command raft_command();
Command recover_command();
Command recovery_kit_command();
Command region_command();
Command rotate_command();
Command scheduler_command();
Command secret_command();
Command shell_command();
Command simulate_command();
Command snapshot_command();
Command drill_command();
Command status_command();
Command tls_command();
Command upgrade_command();
Command version_command();
Command health_command();

// At the prompt of `dkron demo`, turns off the commands that act on the machine itself.
void restrict_at_demo_prompt(Command* root);

}  // namespace dkron::cli
