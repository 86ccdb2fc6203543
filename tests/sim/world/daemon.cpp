#include "world/daemon.h"

#include <utility>

#include "core/state/cluster/outages.h"
#include "core/state/outbox/outbox.h"
#include "core/state/typed_rows.h"
#include "roles/api/alerts/job_problems.h"
#include "roles/leader/notifications/composer.h"

namespace dkron::sim::world {

Daemon::Daemon(Stage& stage, SimServer& server, History& history)
    : stage_(stage),
      server_(server),
      history_(history),
      outages_(outage_services()),
      router_({server.store(), [this]() -> const secrets::Keyring& { return keys_; },
               [&server] { return server.raft().identity().cluster_id; }},
              {}),
      incidents_(server.leader().runner_services(), api::job_problems(),
                 [this] { return router_.get(); }),
      courier_(server.leader().runner_services(), *this,
               server.leader().runner_services().counters.late) {
  leader::Leader& leader = server.leader();
  leader.add_duty(leader::Duty::of(courier_));
  leader.add_duty(leader::Duty::of(incidents_));
  leader.add_duty({[this] { outages_.look(); }});
  leader.await_outage_records([this] { return outages_.has_unrecorded_outage(); });
  outages_.start(stage.last_leader(server.name()));
}

RestApi& Daemon::api() {
  if (api_ == nullptr) api_ = std::make_unique<RestApi>(server_);
  return *api_;
}

void Daemon::on_applied(const state::Change& change) {
  state::notify(router_, change);
  state::notify(courier_, change);
  state::notify(incidents_, change);
}

cluster::OutageWatch::Services Daemon::outage_services() {
  const auto view = [this] {
    const raft::Status status = server_.raft().status();
    const bool is_elected = status.role == raft::Status::Role::Leader;
    const bool works = status.has_leader && (!is_elected || server_.holds_office());
    return cluster::OutageWatch::View{works, works && is_elected, status.term};
  };
  const auto confirm = [this](const cluster::OutageWatch::OnAnswer& done) {
    const SimServer* leader = stage_.leader();
    const bool responds = leader != nullptr && stage_.is_open(server_.name(), leader->name());
    server_.loop().post([done, responds] { done(responds); });
  };
  return {.loop = server_.loop(),
          .clock = server_.clock(),
          .own_name = server_.name(),
          .view = view,
          .find_cause = [] { return store::Outage(); },
          .confirm = confirm,
          .offer = std::bind_front(&Daemon::offer_outage, this),
          .save = [this](const store::Outage& seen) { stage_.last_leader(server_.name()) = seen; }};
}

void Daemon::offer_outage(const store::ReportOutageCommand& report,
                          const cluster::OutageWatch::OnAnswer& done) {
  auto stored =
      must(state::read_message<store::Outages>(server_.store().reader(), state::kOutagesKey));
  if (!state::merge_outage_report(report, &stored))
    return server_.loop().post([done] { done(false); });
  stage_.submit(server_.loop(), server_.name(),
                state::make_write(state::Kind::ReportOutage, report),
                [done](const auto& response) { done(response.has_value()); });
}

leader::Transport::Router Daemon::router() const {
  return std::bind_front(&leader::Composer::route, std::make_shared<leader::Composer>(
                                                       router_.get(), nullptr, server_.name()));
}

void Daemon::send(const leader::OutgoingMessage& message,
                  std::function<void(leader::DeliveryResult)> done) {
  const auto event = must(state::read_message<store::NotificationEvent>(
      server_.store().reader(),
      state::notification_key(message.ids.at(0), state::kNotificationEventRows)));
  if (const store::AlertMessage& alert = event.incident(); event.has_incident()) {
    history_.messages.push_back(
        {stage_.now(), alert.key(), alert.state() == store::AlertMessage::RESOLVED, alert.title()});
  }
  server_.loop().post_after(milliseconds(100), [done = std::move(done)] { done({}); });
}

}  // namespace dkron::sim::world
