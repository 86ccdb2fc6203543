#include "tools/cli/commands.h"

#include "tools/cli/settings.h"

namespace dkron::cli {

void build_command_tree(const std::vector<std::string>& arguments, Command* root) {
  root->name = "dkron";
  root->description =
      "dkron runs jobs on a schedule across a cluster of machines. If the leader fails, another\n"
      "server takes over, and no attempt is started twice.";
  root->shared = kGlobalOptions;
  root->commands = {acl_command(),
                    agent_command(arguments),
                    audit_command(),
                    calendar_command(),
                    catch_up_command(),
                    completion_command(),
                    context_command(),
                    debug_command(),
                    demo_command(),
                    doc_command(*root),
                    drill_command(),
                    health_command(),
                    help_command(*root),
                    import_command(),
                    init_command(),
                    job_command(),
                    join_command(),
                    join_token_command(),
                    keygen_command(),
                    keys_command(),
                    leave_command(),
                    login_command(),
                    logout_command(),
                    members_command(),
                    node_command(),
                    notify_command(),
                    owed_command(),
                    pipeline_command(),
                    plugins_command(),
                    pool_command(),
                    raft_command(),
                    recover_command(),
                    recovery_kit_command(),
                    region_command(),
                    rotate_command(),
                    runs_command(),
                    deadlines_command(),
                    scheduler_command(),
                    secret_command(),
                    simulate_command(),
                    snapshot_command(),
                    status_command(),
                    stop_jobs_command(),
                    tls_command(),
                    upgrade_command(),
                    version_command(),
                    http_command(),
                    shell_command(),
                    complete_command(*root, true),
                    complete_command(*root, false)};
  restrict_at_demo_prompt(root);
}

}  // namespace dkron::cli
