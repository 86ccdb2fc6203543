#include "agent/daemon.h"

#include "agent/agent_daemon.h"
#include "agent/directories/job_directory.h"
#include "agent/directories/stored_facts.h"
#include "agent/node_security.h"
#include "agent/recovery/fenced_daemon.h"
#include "agent/recovery/survivor_daemon.h"
#include "agent/server_daemon.h"
#include "coordination/recover/formats.h"
#include "coordination/recover/ingest.h"
#include "coordination/recover/recovery.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "storage/raft/identity.h"

namespace dkron::agent {
namespace {

template <class Kind, class... More>
Result<std::unique_ptr<Daemon>> open(net::Loop& loop, DaemonOptions options, Addresses addresses,
                                     More... more) {
  auto daemon = std::make_unique<Kind>(loop, std::move(options), std::move(addresses), more...);
  if (auto opened = daemon->open(); !opened) return fail(opened.error());
  return std::unique_ptr<Daemon>(std::move(daemon));
}

Result<void> carry_out_transition(const DaemonOptions& options, const Addresses& addresses) {
  if (std::holds_alternative<std::monostate>(options.transition)) return {};
  const Path& data = options.config.data_dir;
  const auto lock = lock_file(data / "LOCK", 2 * process::Reaper::kGuardLimit);
  if (!lock) return fail(lock.error());
  return recover::carry_out(options.transition, data, addresses.rpc());
}

Result<std::unique_ptr<Daemon>> open_server(net::Loop& loop, DaemonOptions options,
                                            Addresses addresses) {
  const Path data = options.config.data_dir;
  if (auto done = carry_out_transition(options, addresses); !done) {
    log::error("recovery: The change failed; continuing with the existing data",
               {{"error", done.error()}});
    options.transition_error = done.error().message;
    options.transition = recover::after_failure(options.transition);
  }
  // Known without the mark, which a full disk may have prevented.
  if (const auto* fence = std::get_if<recover::Fence>(&options.transition))
    return open<FencedDaemon>(loop, options, std::move(addresses), *fence);
  if (const auto order =
          recover::find_common_order(data, options.config.node_name, addresses.rpc()))
    return open<SurvivorDaemon>(loop, std::move(options), std::move(addresses), *order);
  if (std::string address = recover::read_join_target(data).gossip_address; !address.empty())
    options.config.retry_join.push_back(std::move(address));
  auto server = start_server(loop, options, addresses);
  if (!server) return fail(server.error());
  if (auto* running = std::get_if<std::unique_ptr<Daemon>>(&*server)) return std::move(*running);
  return open<FencedDaemon>(loop, std::move(options), std::move(addresses),
                            std::get<recover::Fence>(*server));
}

}  // namespace

std::string_view version() {
  return DKRON_VERSION;
}

Result<std::unique_ptr<Daemon>> Daemon::start(net::Loop& loop, DaemonOptions options) {
  DK_ASSERT(options.service != nullptr);
  if (auto known = recover::check_formats(options.config.data_dir); !known)
    return fail(known.error());
  auto addresses = resolve_addresses(options.config);
  if (!addresses) return fail(addresses.error());
  if (addresses->http.port == 0) addresses->http.port = options.ports->http;
  if (options.config.rpc_port == 0) options.config.rpc_port = options.ports->rpc;
  if (addresses->rpc_port == 0) addresses->rpc_port = options.ports->rpc;
  for (const std::string& warning : addresses->warnings) log::warning("agent: " + warning);
  const config::Config& config = options.config;
  if (auto fit = check_tags_fit(config, *addresses); !fit) return fail(fit.error());
  if (auto safe = check_node_security(config, *addresses); !safe) return fail(safe.error());
  DK_TRY(check_safe_defaults(config, *addresses));
  // First, because a refused start must leave nothing in the directory.
  if (config.server) DK_TRY(raft::check_not_of_dkron4(config.data_dir / "raft"));
  DK_TRY(remember_default_executors(config));
  DK_ASSIGN(options.config.job_dir, open_job_directory(config));
  if (!config.server) return open<AgentDaemon>(loop, std::move(options), std::move(*addresses));
  return open_server(loop, std::move(options), std::move(*addresses));
}

}  // namespace dkron::agent
