#include "incidents/servers.h"

#include <tuple>
#include <utility>

#include "coordination/cluster/health/assessment.h"
#include "core/state/cluster/outages.h"
#include "core/state/outbox/outbox.h"
#include "core/state/views.h"
#include "domain/alerts/destination_json.h"
#include "report.h"
#include "roles/api/alerts/job_problems.h"
#include "roles/leader/notifications/composer.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

std::string alerting_name(std::size_t server) {
  return "server" + std::to_string(server + 1);
}

}  // namespace

AlertingServers::AlertingServers(NightCluster& cluster, Random& random, IncidentRecord& record)
    : cluster_(cluster),
      random_(random),
      record_(record),
      router_({services_.store, [this]() -> const secrets::Keyring& { return keys_; },
               [] { return 1; }},
              {}),
      watch_(services_, api::job_problems(), [this] { return router_.get(); }),
      courier_(services_, *this, services_.counters.late) {
  cluster_.on_change = [this](const state::Change& change) {
    state::notify(router_, change);
    state::notify(courier_, change);
    state::notify(watch_, change);
  };
  cluster_.on_leadership = std::bind_front(&AlertingServers::on_leadership, this);
  store::SetDestinationCommand command;
  auto request = must(alerts::parse_destination("ops", R"({"url": "http://receiver.example"})"));
  *command.mutable_destination() = request.row;
  *command.mutable_destination()->mutable_plain_address() = request.address.value();
  must(cluster_.write(state::Kind::SetDestination, command));
  courier_.start();
  watch_.start();
}

void AlertingServers::on_leadership(bool has_leader) {
  if (!has_leader) {
    courier_.stop();
    watch_.stop();
    leader_lost_at_ = cluster_.now();
    return;
  }
  for (leader_ = random_.below(kServers); !is_up(leader_);) leader_ = (leader_ + 1) % kServers;
  store::ReportOutageCommand report;
  report.set_is_from_leader(true);
  report.mutable_outage()->set_since_ns(leader_lost_at_.unix_nanos());
  report.mutable_outage()->set_until_ns(cluster_.now().unix_nanos());
  report.mutable_outage()->set_since_term(term_);
  report.mutable_outage()->set_until_term(++term_);
  must(cluster_.write(state::Kind::ReportOutage, report));
  record_.on_new_leader(cluster_.now());
  heartbeat_ = {};
  courier_.start();
  watch_.start();
}

void AlertingServers::stop(std::size_t server, Duration length) {
  Server& one = servers_.at(server);
  one = {std::max(one.down_until, cluster_.now() + length), one.life + 1,
         cluster::FindingAnnouncer(one.announcer.owned()),
         leader::OutageAlerter(one.outage.alert())};
}

bool AlertingServers::is_paused() const {
  return must(state::read_scheduler(cluster_.reader())).has_pause();
}

std::set<std::string> AlertingServers::problems() const {
  std::set<std::string> keys;
  if (!cluster_.has_leader()) keys.insert("outage");
  if (is_paused()) keys.insert("scheduler_paused");
  for (std::size_t i = 0; i < kServers; ++i) {
    if (!is_up(i)) keys.insert("voter_down/" + alerting_name(i));
  }
  return keys;
}

cluster::Findings AlertingServers::findings() const {
  cluster::Findings all{cluster::make_finding("backup_off", "", "there is no backup")};
  add_findings(&all, cluster_.has_leader() ? sample_.outbox.findings
                                           : cluster::Findings{cluster::make_finding(
                                                 "quorum_lost", "", "no leader")});
  if (is_paused()) all.push_back(cluster::make_finding("scheduler_paused", "", "it is paused"));
  for (std::size_t i = 0; i < kServers; ++i) {
    if (!is_up(i))
      all.push_back(cluster::make_finding("voter_down", alerting_name(i), "it is down"));
  }
  return cluster::condense(std::move(all));
}

void AlertingServers::tick() {
  if (cluster_.now().unix_seconds() % 2 == 0) {
    const store::Reader& reader = cluster_.reader();
    sample_ = {
        must(cluster::read_outbox_status(reader, cluster_.now())),
        must(state::read_message<store::AnnouncedFindings>(reader, state::kAnnouncedFindingsKey)),
        cluster_.has_leader() ? leader::OutageIncidents()
                              : must(leader::read_outage_incidents(reader)),
        !cluster_.has_leader()};
  }
  const cluster::Findings present = findings();
  watch_.observe(present);
  bool is_sender = true;
  for (std::size_t i = 0; i < kServers; ++i) {
    if (!is_up(i)) continue;
    alert_outage(i, present, is_sender && sample_.is_outage);
    announce(i, present, std::exchange(is_sender, false));
  }
  if (cluster_.has_leader()) beat(present);
}

void AlertingServers::announce(std::size_t server, const cluster::Findings& findings,
                               bool is_sender) {
  cluster::FindingAnnouncer& announcer = servers_.at(server).announcer;
  const bool has_leader = cluster_.has_leader();
  const auto actions = announcer.observe({.now = services_.clock.steady(),
                                          .wall = cluster_.now(),
                                          .findings = findings,
                                          .leader = has_leader ? alerting_name(leader_) : "",
                                          .is_leader = has_leader && server == leader_,
                                          .reports_outages = is_sender,
                                          .recorded = sample_.announced});
  if (has_leader && !actions.record.updates().empty() &&
      cluster_.write(state::Kind::AnnounceFindings, actions.record))
    announcer.on_recorded(actions.record);
}

void AlertingServers::alert_outage(std::size_t server, const cluster::Findings& findings,
                                   bool is_sender) {
  Server& one = servers_.at(server);
  for (const store::AlertMessage& message : one.outage.observe(
           {services_.clock.steady(), cluster_.now(), cluster::find_outage_causes(findings, false),
            is_sender, *router_.get(), sample_.incidents})) {
    deliver(message, [this, &one, life = one.life, message](const leader::DeliveryResult& result) {
      if (one.life == life) one.outage.finish(message, result, services_.clock.steady());
    });
  }
  if (!cluster_.has_leader() || !one.outage.is_ready_to_report()) return;
  const store::OutageAlert alert = one.outage.alert().value();
  must(cluster_.write(state::Kind::ReportOutageAlert, alert));
  one.outage.on_reported(alert);
}

void AlertingServers::beat(const cluster::Findings& findings) {
  const bool is_well =
      cluster::may_send_heartbeat({findings, sample_.outbox, false, watch_.is_behind()});
  if (!heartbeat_.try_start(services_.clock.steady(), is_well)) return;
  record_.on_heartbeat(cluster_.now(),
                       cluster_.now() >= std::max(receiver_.down_until, receiver_.revoked_until));
  heartbeat_.on_response(services_.clock.steady(), cluster_.now(),
                         net::FetchResult{200, {}, "", false});
}

leader::Transport::Router AlertingServers::router() const {
  return std::bind_front(&leader::Composer::route,
                         std::make_shared<leader::Composer>(router_.get(), nullptr, "server"));
}

void AlertingServers::send(const leader::OutgoingMessage& message,
                           std::function<void(leader::DeliveryResult)> done) {
  const auto event = must(state::read_message<store::NotificationEvent>(
      cluster_.reader(),
      state::notification_key(message.ids.at(0), state::kNotificationEventRows)));
  if (!event.has_incident()) fail_simulation("the destination gets the event " + event.news());
  deliver(event.incident(), std::move(done));
}

void AlertingServers::deliver(const store::AlertMessage& message,
                              std::function<void(leader::DeliveryResult)> done) {
  using Kind = leader::DeliveryResult::Kind;
  const Instant now = cluster_.now();
  leader::DeliveryResult result;
  if (now < receiver_.revoked_until) {
    result = {.kind = Kind::Refused, .response = "status 410", .is_revoked = true};
    record_.on_failed_try(now, true);
  } else if (now < receiver_.down_until) {
    result.kind = Kind::Temporary;
    record_.on_failed_try(now, false);
  } else if (receiver_.is_flaky && happens(random_, 50)) {
    result = {Kind::Temporary, "status 429", "", milliseconds(4500)};
  } else {
    record_.on_accepted(message);
    if (receiver_.is_flaky && happens(random_, 150)) result.kind = Kind::Temporary;
  }
  cluster_.at(now + any_duration(random_, milliseconds(1), seconds(2)),
              std::bind_front(std::move(done), result));
}

}  // namespace dkron::sim
