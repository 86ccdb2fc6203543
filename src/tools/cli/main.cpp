#include <openssl/crypto.h>

#include "tools/cli/commands.h"
#include "tools/cli/settings.h"

int main(int argc, char** argv) {
  // Some threads, such as gRPC's, may still use OpenSSL while the process exits.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  using dkron::cli::Command;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  Command root;
  root.name = "dkron";
  root.description =
      "dkron runs jobs on a schedule across a cluster of machines. If the leader fails, another\n"
      "server takes over, and no attempt is started twice.";
  root.shared = dkron::cli::kGlobalOptions;
  root.commands = {dkron::cli::acl_command(),
                   dkron::cli::agent_command(arguments),
                   dkron::cli::audit_command(),
                   dkron::cli::calendar_command(),
                   dkron::cli::catch_up_command(),
                   dkron::cli::completion_command(),
                   dkron::cli::context_command(),
                   dkron::cli::debug_command(),
                   dkron::cli::demo_command(),
                   dkron::cli::doc_command(root),
                   dkron::cli::drill_command(),
                   dkron::cli::health_command(),
                   dkron::cli::help_command(root),
                   dkron::cli::import_command(),
                   dkron::cli::init_command(),
                   dkron::cli::job_command(),
                   dkron::cli::join_command(),
                   dkron::cli::join_token_command(),
                   dkron::cli::keygen_command(),
                   dkron::cli::keys_command(),
                   dkron::cli::leave_command(),
                   dkron::cli::login_command(),
                   dkron::cli::logout_command(),
                   dkron::cli::members_command(),
                   dkron::cli::node_command(),
                   dkron::cli::notify_command(),
                   dkron::cli::pipeline_command(),
                   dkron::cli::plugins_command(),
                   dkron::cli::pool_command(),
                   dkron::cli::raft_command(),
                   dkron::cli::recover_command(),
                   dkron::cli::recovery_kit_command(),
                   dkron::cli::region_command(),
                   dkron::cli::rotate_command(),
                   dkron::cli::runs_command(),
                   dkron::cli::deadlines_command(),
                   dkron::cli::scheduler_command(),
                   dkron::cli::secret_command(),
                   dkron::cli::simulate_command(),
                   dkron::cli::snapshot_command(),
                   dkron::cli::status_command(),
                   dkron::cli::stop_jobs_command(),
                   dkron::cli::tls_command(),
                   dkron::cli::version_command(),
                   dkron::cli::http_command(),
                   dkron::cli::shell_command(),
                   dkron::cli::complete_command(root, true),
                   dkron::cli::complete_command(root, false)};
  dkron::cli::restrict_at_demo_prompt(&root);
  if (arguments.size() == 1 && arguments.front() == "--version")
    return dkron::cli::dispatch(root, {"version"});
  return dkron::cli::dispatch(root, arguments);
}
