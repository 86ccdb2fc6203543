#include "agent/core.h"

#include <algorithm>

#include "agent/credentials/managed_node.h"
#include "agent/directories/job_directory.h"
#include "agent/executors.h"
#include "agent/metrics/load_meter.h"
#include "agent/metrics/node_gauges.h"
#include "agent/node_credentials.h"
#include "agent/node_security.h"
#include "agent/plugins/advertised_plugins.h"
#include "agent/plugins/plugins.h"
#include "coordination/cluster/health/node_report.h"
#include "coordination/cluster/server_tags.h"
#include "coordination/recover/online/survey.h"
#include "lib/base/log.h"
#include "lib/base/paths.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/cloud/cloud.h"
#include "lib/net/tls/certificate_check.h"

namespace dkron::agent {
namespace {

constexpr std::size_t kWorkers = 4;
constexpr Duration kDrainPoll = milliseconds(50);
constexpr Duration kDrainLog = seconds(1);
constexpr Duration kSettleLimit = seconds(5);
constexpr Duration kDialLimit = seconds(5);
// Times raft-multiplier. A Raft connection is replaced before TCP's retransmissions are more than
// about a second apart, and an idle one survives the loss of one keepalive probe.
constexpr Duration kRaftDeadPeerTimeout = milliseconds(2200);

// The tags of a join token need not be in the configuration, but they take space too.
Result<void> check_limit_fits(config::Config config, const Addresses& addresses,
                              const ManagedNode* managed) {
  if (managed == nullptr || (config.max_running_jobs == 0 && config.leader_priority == 0))
    return {};
  managed->bind_tags(&config.tags);
  return check_tags_fit(config, addresses);
}

}  // namespace

Core::Core(net::Loop& loop, DaemonOptions options, Addresses addresses)
    : loop_(loop),
      options_(std::move(options)),
      addresses_(std::move(addresses)),
      security_(loop, options_.config, addresses_),
      workers_(kWorkers),
      gossip_instruments_(metrics_),
      job_instruments_(metrics_),
      plugins_(find_plugins_at_startup(config())),
      peers_(system_clock(), config().region),
      disk_(loop, *workers_, std::bind_front(read_disk_space, config().data_dir)),
      load_(loop, *workers_,
            std::bind_front(&LoadMeter::sample, std::make_shared<LoadMeter>(system_clock()))),
      drain_timer_(loop.make_timer()) {
  telemetry::add_process_metrics(metrics_);
  add_node_gauges(metrics_, config());
}

Core::~Core() {
  stop_workers();
}

net::WorkerPool& Core::request_workers() {
  return request_workers_ ? *request_workers_ : request_workers_.emplace(kWorkers);
}

void Core::stop_workers() {
  plugins_.stop();  // Releases the threads that wait for a processor plugin.
  disk_.stop();
  load_.stop();
  request_workers_.reset();
  workers_.reset();
}

// ---- Start

// A run's result counts as delivered when somebody has committed it.
rpc::OnDone Core::observe_delivery(const model::Execution& run, rpc::OnDone done) {
  const Duration length = run.finished_at - run.started_at;
  const bool has_begun = !run.started_at.is_zero();
  return telemetry::timed(timings_.deliver, [this, length, has_begun,
                                             done = std::move(done)](const Result<void>& answer) {
    if (answer && has_begun) timings_.own_run.observe(length);
    done(answer);
  });
}

Result<void> Core::open_local(RunHooks hooks) {
  auto lock = make_directories(config().data_dir).and_then([this] {
    return lock_file(config().data_dir / "LOCK", 2 * process::Reaper::kGuardLimit);
  });
  if (!lock) {
    return fail(lock.error().code, "the data directory " + config().data_dir.string() +
                                       " cannot be used: " + lock.error().message);
  }
  lock_ = std::move(*lock);
  if (auto opened = security_.open(); !opened) return opened;
  if (config().credentials.is_on()) {
    managed_ = std::make_unique<ManagedNode>(*this);
    DK_TRY(managed_->open());
  }
  if (auto loaded = security_.secrets().load_keys(config()); !loaded) return loaded;
  if (auto opened = open_executors(); !opened) return opened;
  if (auto opened = open_traces(); !opened) return opened;
  if (auto opened = open_tls(); !opened) return opened;
  if (auto opened = open_port(); !opened) return opened;
  client_ = rpc::Client::make(loop_, {config().node_name, config().server, client_tls()});
  auto disk = node::open_disk(config().data_dir / "runs",
                              {config().kept_outputs.disk_bytes, config().kept_outputs.age});
  if (!disk) return fail(disk.error());
  auto own = node::OwnRuns::open(
      {{loop_, *workers_, system_clock(), system_random(), config().node_name, std::move(*disk),
        executors_, node::NodeRuns::kLimitGrace,
        list_credential_files(config(), options_.config_file)},
       0,
       std::move(hooks.deliver),
       std::move(hooks.on_began),
       std::move(hooks.on_started),
       [this, on_stall = std::move(hooks.on_journal_stall)](bool stalled) {
         // Runs would wait here; others can take them.
         is_stalled_ = stalled;
         refresh_tags();
         if (on_stall) on_stall(stalled);
       },
       traces_ != nullptr,
       [this](const model::Execution& e) { job_instruments_.on_over(e); },
       [this](std::uint64_t epoch) { return peers_.has_epoch(epoch); },
       config().server ? node::OwnRuns::kDeliveriesOfServer : node::OwnRuns::kDeliveriesOfAgent,
       std::bind_front(&Core::observe_delivery, this)});
  if (!own) return fail(own.error());
  own_runs_ = std::move(*own);
  job_directory_findings_ = check_job_defaults(config(), absolute_path(".").parent_path(),
                                               cloud::process_environment("HOME"));
  data_watch_.emplace(loop_, config().data_dir, std::bind_front(&Core::on_data_loss, this));
  data_watch_->add({{"LOCK"}, {"runs"}, {"runs/journal", true}});
  return {};
}

void Core::on_data_loss(const std::string& cause) {
  constexpr std::size_t kJobsShown = 10;
  own_runs_->refuse_new();
  std::set<std::string> jobs;
  for (const model::Execution& run : own_runs_->runs().running()) {
    if (jobs.size() < kJobsShown) jobs.insert(run.job_name);
  }
  log::error("agent: The data directory is lost; this node accepts no more work",
             {{"cause", cause}, {"running_jobs", joined(jobs)}});
  const Error error{ErrorCode::Io, "the data directory is lost: " + cause};
  data_loss_handler_ ? data_loss_handler_(error) : options_.on_fatal(error);
}

// While runs may be started for this daemon, nobody else gets the data directory.
Result<void> Core::open_executors() {
  auto connection = options_.reaper->connect(lock_.get());
  if (!connection) return fail(connection.error());
  spawner_.emplace(loop_, std::move(*connection), options_.on_reaper_lost);
  add_builtin_executors(config(), loop_, *spawner_, &executors_);
  add_plugin_executors(plugins_, loop_, &executors_);
  return {};
}

rpc::Client::Options::Tls Core::client_tls() const {
  if (tls_ == nullptr) return {};
  net::TlsTexts texts = tls_->texts();
  return {std::move(texts.trusted),       std::move(texts.certificate), std::move(texts.key), {},
          trust_settings().needs_roles(), std::move(texts.revoked)};
}

rpc::TrustSettings Core::trust_settings() const {
  return {config().security.requires_authentication(), tls_ != nullptr,
          tls_ != nullptr && tls_->has_role()};
}

Result<void> Core::open_traces() {
  if (config().otel_endpoint.empty()) return {};
  log::info("agent: Initializing OpenTelemetry");
  auto traces = rpc::TraceExporter::make(
      loop_, {config().otel_endpoint, config().node_name, std::string(version())});
  if (!traces) {
    log::fatal("agent: Can not setup tracing", {{"error", traces.error()}});
    return fail(traces.error().code, "");
  }
  traces_ = std::move(*traces);
  return {};
}

Result<void> Core::open_tls() {
  const config::Tls& files = config().tls;
  if (files.is_on()) {
    DK_ASSIGN(tls_, net::Tls::open(node_tls_files(config())));
    if (const auto fault = net::find_certificate_fault(tls_->texts()))
      log::warning("tls: " + *fault);
    if (files.for_http) http_tls_ = tls_;
  }
  if (config().server && !config().http_certificate.empty()) {
    DK_ASSIGN(http_tls_, net::Tls::open(http_tls_files(config())));
  }
  note_expiry();
  return {};
}

// Of the certificates that the operator must replace.
void Core::note_expiry() {
  certificate_expiry_ = tls_ == nullptr ? std::nullopt : show_certificate_expiry(metrics_, *tls_);
  if (managed_ != nullptr) certificate_expiry_.reset();
  if (http_tls_ == nullptr || http_tls_ == tls_) return;
  const Instant expiry = Instant::nearest(net::certificate_expiry(http_tls_->texts()), 0);
  certificate_expiry_ = std::min(certificate_expiry_.value_or(expiry), expiry);
}

Result<void> Core::reload_tls() {
  if (http_tls_ != nullptr && http_tls_ != tls_) {
    if (const auto reloaded = http_tls_->reload(); !reloaded) {
      log::error("agent: The new http-cert-file is invalid; keeping the current one",
                 {{"error", reloaded.error()}});
      options_.service->reject_reload(reloaded.error());
    }
  }
  if (tls_ != nullptr) {
    DK_TRY(tls_->reload());
    client_->set_tls(client_tls());
  }
  note_expiry();
  return {};
}

// Early, since its number may be the system's choice, and raft tells it to the others. Connections
// that come before there is anybody to take them are closed.
Result<void> Core::open_port() {
  net::Port::Options options;
  options.host = addresses_.bind.host;
  options.port = static_cast<std::uint16_t>(config().rpc_port);
  options.tls = tls_;
  options.asks_for_certificates = config().security.requires_authentication();
  net::Port::Handlers handlers;
  handlers.grpc = [this](UniqueFd connection, net::PeerIdentity peer) {
    const rpc::Trust trust = rpc::trust_of(peer, trust_settings());
    if (rpc_ != nullptr) rpc_->accept(std::move(connection), {std::move(peer), trust});
  };
  handlers.raft = [this](UniqueFd connection, const net::PeerIdentity& peer) {
    accept_raft(std::move(connection), {peer, rpc::trust_of(peer, trust_settings())});
  };
  if (managed_ != nullptr) {
    options.enrollment = [this](std::string_view authority) {
      return managed_->enrollment_chain ? managed_->enrollment_chain(authority) : "";
    };
    handlers.enrollment = std::ref(managed_->accept_enrollment);
  }
  auto port = net::Port::listen(loop_, std::move(options), std::move(handlers));
  if (!port) {
    return fail(port.error().code,
                "agent: Error listening on the RPC port: " + port.error().message);
  }
  port_ = std::move(*port);
  options_.ports->rpc = port_->port();
  if (addresses_.rpc_port == 0) addresses_.rpc_port = port_->port();
  return {};
}

void Core::accept_raft(UniqueFd connection, const rpc::Peer& peer) {
  if (!network_.raft) return;
  if (peer.trust == rpc::Trust::Server || peer.trust == rpc::Trust::Unverified)
    return network_.raft(std::move(connection));
  const std::string& address = peer.identity.address;
  const auth::PrincipalPtr caller = rpc::principal_of(peer);
  security_.audit().record({.caller = caller,
                            .address = address,
                            .action = "Raft connection",
                            .outcome = auth::AuditOutcome::Denied});
  if (!refusal_log_limit_.admits(std::string(auth::host_of(address)))) return;
  log::warning("port: Rejected a Raft connection without a server's certificate",
               {{"peer", address}, {"caller", caller->describe()}});
}

Result<void> Core::open_calls(NetworkHooks hooks) {
  network_ = std::move(hooks);
  const auto survey = [this](rpc::OnStandings done) {
    std::vector<std::string> addresses;
    for (const cluster::Peer* server : peers_.alive_servers())
      addresses.push_back(server->rpc_address);
    recover::probe_servers(client_->recovery(), addresses, std::move(done));
  };
  const auto report_health = [this](v1::NodeReport* report) {
    cluster::write_loads({{config().node_name, load()}}, report);
    if (network_.health_report) return network_.health_report(report);
    cluster::write_report(own_findings(), system_clock().wall(), report);
  };
  auto rpc = rpc::Server::start(
      loop_, {*network_.node,
              network_.server,
              config().node_name,
              network_.recovery,
              survey,
              {&security_.authenticator(), &security_.audit(), config().data_dir},
              report_health});
  if (!rpc) return fail(rpc.error());
  rpc_ = std::move(*rpc);
  return {};
}

Result<void> Core::join(std::set<std::string> lost) {
  DK_TRY(check_limit_fits(config(), addresses_, managed_.get()));
  auto membership = membership_options(config(), addresses_, tags());
  if (!membership) return fail(membership.error());
  cluster::Membership::Handlers events{[this](const gossip::MemberEvent& e) { on_member_event(e); },
                                       options_.on_fatal, network_.on_later_recovery,
                                       network_.cluster_version};
  membership->lost = std::move(lost);
  if (managed_ != nullptr) {
    membership->gossip.keys = managed_->gossip_keys();
    membership->gossip.keyring_file.clear();
  }
  membership->gossip.observer = &gossip_instruments_;
  auto started = cluster::Membership::start(loop_, *workers_, system_clock(),
                                            std::move(*membership), std::move(events));
  if (!started) return fail(started.error());
  membership_ = std::move(*started);
  if (managed_ != nullptr)
    DK_TRY(membership_->gossip_service().set_managed_keys(managed_->gossip_keys()));
  for (const gossip::Member& member : membership_->serf().members()) peers_.apply(member);
  // The news that this node is there comes later; it may lead, and launch, before.
  gossip::Member self = membership_->serf().local();
  self.status = gossip::MemberStatus::Alive;
  peers_.apply(self);
  own_runs_->resume();
  run_check_.emplace(
      node::RunCheck::Services{loop_, config().node_name, *own_runs_, peers_, *client_});
  return start_push();
}

// A limit below the committed version would only get this server refused.
state::ClusterVersion Core::max_cluster_version() const {
  const state::ClusterVersion limit = config().max_cluster_version;
  if (limit == 0) return state::kMaxClusterVersion;
  return std::min(std::max(limit, network_.cluster_version()), state::kMaxClusterVersion);
}

cluster::Findings Core::own_findings() {
  cluster::Findings found = cluster::check_node(
      {config().node_name, certificate_expiry_, disk_.value(), is_stalled_,
       security_.secrets().count_undecryptable(), security_.warnings(peers_), loop_delay_.stalls()},
      system_clock().wall());
  add_findings(&found, job_directory_findings_);
  // The error itself can quote a secret from the file.
  if (options_.service->has_reload_failed()) {
    found.push_back(cluster::make_finding(
        "reload_failed", config().node_name,
        "the last reload of " + config().node_name + " failed, so it may not start again either"));
  }
  if (managed_ != nullptr) add_findings(&found, managed_->findings());
  return found;
}

void Core::refresh_metrics() {
  gossip_instruments_.show(membership_->serf());
  job_instruments_.show(own_runs_->runs().processes());
  show_plugins(plugins_, metrics_);
  if (network_.refresh_metrics) network_.refresh_metrics();
}

Result<void> Core::start_push() {
  const auto refresh = [this] { refresh_metrics(); };
  auto push = MetricsPush::start({loop_, *workers_, metrics_, refresh}, config().statsd,
                                 config().node_name);
  if (!push) {
    log::fatal("agent: Can not setup metrics", {{"error", push.error()}});
    return fail(push.error().code, "");
  }
  push_ = std::move(*push);
  return {};
}

void Core::on_member_event(const gossip::MemberEvent& event) {
  peers_.apply(event);
  gossip_instruments_.count(event);
  for (const gossip::Member& member : event.members) {
    if (event.type == gossip::MemberEvent::Type::Join)
      client_->renew_connections(peers_.rpc_address(member.name, ""));
    network_.on_peer_change(member.name);
  }
  const bool has_dkron4 =
      std::ranges::any_of(peers_.alive_servers(), &cluster::Peer::is_dkron4_server);
  const bool is_change = std::exchange(has_dkron4_servers_, has_dkron4) != has_dkron4;
  if (is_change && cluster::has_renamed_tag(config().tags)) refresh_tags();
}

void Core::set_regions(const store::Regions& regions) {
  if (!peers_.set_regions(regions) || membership_ == nullptr) return;
  for (const gossip::Member& member : membership_->serf().members())
    loop_.post([this, name = member.name] { review_member(name); });
}

void Core::review_member(const std::string& name) {
  const gossip::Member* member = membership_->serf().find(name);
  if (member == nullptr || name == config().node_name) return;
  peers_.apply(*member);
  network_.on_peer_change(name);
}

// ---- Calls to others

// Raft is the first to notice that a partition has ended, so it spares gRPC and gossip their
// backoff.
void Core::on_contact(const std::string& node_name, const std::string& rpc_address) {
  peers_.heard_from(node_name, rpc_address);
  client_->renew_connections(rpc_address);
  const cluster::Peer* peer = peers_.find(node_name);
  if (membership_ != nullptr && peer != nullptr && peer->status == gossip::MemberStatus::Failed)
    membership_->reach_failed();
}

void Core::dial(const std::string& node_name, const std::string& known_address,
                std::function<void(Result<UniqueFd>)> done) {
  loop_.post([this, node_name, known_address, done = std::move(done)]() mutable {
    net::dial(loop_, *workers_,
              {peers_.rpc_address(node_name, known_address),
               kDialLimit,
               tls_,
               {},
               trust_settings().needs_roles(),
               kRaftDeadPeerTimeout * config().raft_multiplier},
              std::move(done));
  });
}

// ---- Changes while running

std::map<std::string, std::string> Core::tags() const {
  auto tags = network_.tags();
  if (managed_ != nullptr) managed_->bind_tags(&tags);
  tags[std::string(cluster::kLedgerTag)] = std::to_string(own_runs_->runs().journal_id());
  if (is_draining_) tags[std::string(cluster::kDrainingTag)] = "true";
  tags[std::string(cluster::kMaxVersionTag)] = std::to_string(max_cluster_version());
  // A draining node gets no runs anyway; see check_tags_fit().
  if (is_stalled_ && !is_draining_) tags[std::string(cluster::kStalledTag)] = "true";
  add_plugins_tag(executors_, &tags);
  // A Dkron 4 leader must find the user's tags under their own names.
  const bool serves_dkron4 = has_dkron4_servers_ && !config().server &&
                             !tags.contains(std::string(cluster::kClusterIdTag));
  if (serves_dkron4 && cluster::has_renamed_tag(config().tags)) return tags;
  // Only a server that has drained and is leaving can exceed the limit; see check_tags_fit().
  if (gossip::encode_tags(cluster::to_compatible_form(tags)).size() > gossip::kMaxMetaBytes)
    tags.erase(std::string(cluster::kDrainingTag));
  return cluster::to_compatible_form(std::move(tags));
}

void Core::refresh_tags() {
  if (membership_ == nullptr) return;
  if (auto set = membership_->set_tags(tags()); !set) {
    log::error("agent: Could not advertise the new tags", {{"error", set.error()}});
  }
}

Result<void> Core::reload(const config::Config& config) {
  if (auto fit = check_tags_fit(config, addresses_); !fit) return fit;
  DK_TRY(check_limit_fits(config, addresses_, managed_.get()));
  if (auto loaded = security_.secrets().load_keys(config); !loaded) return loaded;
  options_.config.tags = config.tags;
  options_.config.max_running_jobs = config.max_running_jobs;
  options_.config.leader_priority = config.leader_priority;
  if (push_ != nullptr) push_->set_dog_tags(config.statsd.dog_tags);
  refresh_tags();
  if (managed_ != nullptr) managed_->reload(config);
  const auto reloaded =
      check_node_security(options_.config, addresses_).and_then([this] { return reload_tls(); });
  if (!reloaded) {
    log::error("agent: The new certificates are invalid; keeping the current ones",
               {{"error", reloaded.error()}});
    options_.service->reject_reload(reloaded.error());
  }
  return {};
}

// Written by a worker, since who reads the stream may be slow.
void Core::dump_metrics() {
  refresh_metrics();
  const bool accepted = workers_->try_post([this] { log::write_lines(metrics_.text()); });
  if (!accepted) log::error("agent: Could not dump the metrics: the node is too busy");
}

// ---- Stop

void Core::drain(std::function<void(std::size_t)> drained) {
  drained_ = std::move(drained);
  is_draining_ = true;
  refresh_tags();
  const Duration now = system_clock().steady();
  drain_until_ =
      config().drain_timeout == Duration(0) ? Duration::max() : now + config().drain_timeout;
  settle_until_ = now + kSettleLimit;
  if (membership_ != nullptr) membership_->stop_joining();
  const bool has_others = membership_ != nullptr && membership_->serf().members().size() > 1;
  told_until_ = has_others ? now + kTellTime : now;
  keep_draining();
}

void Core::keep_draining() {
  const Duration now = system_clock().steady();
  const std::size_t active = own_runs_->runs().active();
  // Results that nobody takes (there may be no leader) are kept for the next start.
  if (active > 0) settle_until_ = now + kSettleLimit;
  const bool is_settled = own_runs_->runs().unsettled() == 0 || now >= settle_until_;
  if ((is_settled && now >= told_until_) || now >= drain_until_) {
    own_runs_->refuse_new();
    if (active == 0) {
      log::info("No jobs left. Exiting.");
    } else {
      log::warning(
          "Jobs are still running; this node will reattach to shell and container jobs when it "
          "restarts",
          {{"runs", active}});
    }
    std::exchange(drained_, nullptr)(active);
    return;
  }
  if (now - drain_logged_ >= kDrainLog) {
    log::info("Waiting for jobs to finish...", {{"runs", active}});
    drain_logged_ = now;
  }
  drain_timer_->start(kDrainPoll, [this] { keep_draining(); });
}

void Core::stop_network() {
  drain_timer_->cancel();
  push_.reset();
  port_.reset();
  if (rpc_ != nullptr) rpc_->stop();
}

}  // namespace dkron::agent
