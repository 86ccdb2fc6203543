#include "agent/daemon.h"

#include "agent/agent_daemon.h"
#include "agent/server_daemon.h"
#include "agent/survivor_daemon.h"
#include "base/log.h"
#include "recover/formats.h"
#include "recover/ingest.h"

namespace dkron::agent {
namespace {

template <class Kind, class... More>
Result<std::unique_ptr<Daemon>> open(net::Loop& loop, DaemonOptions options, Addresses addresses,
                                     More... more) {
  auto daemon = std::make_unique<Kind>(loop, std::move(options), std::move(addresses), more...);
  if (auto opened = daemon->open(); !opened) return fail(opened.error());
  return std::unique_ptr<Daemon>(std::move(daemon));
}

}  // namespace

std::string_view version() {
  return DKRON_VERSION;
}

Result<std::unique_ptr<Daemon>> Daemon::start(net::Loop& loop, DaemonOptions options) {
  if (auto known = recover::check_formats(options.config.data_dir); !known)
    return fail(known.error());
  auto addresses = resolve_addresses(options.config);
  if (!addresses) return fail(addresses.error());
  for (const std::string& warning : addresses->warnings) log::warning("agent: " + warning);
  const config::Config& config = options.config;
  if (auto fit = check_tags_fit(config, *addresses); !fit) return fail(fit.error());
  if (!config.server) return open<AgentDaemon>(loop, std::move(options), std::move(*addresses));
  if (const auto order =
          recover::find_common_order(config.data_dir, config.node_name, addresses->rpc())) {
    return open<SurvivorDaemon>(loop, std::move(options), std::move(*addresses), *order);
  }
  return start_server(loop, std::move(options), std::move(*addresses));
}

}  // namespace dkron::agent
