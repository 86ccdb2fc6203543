#include "roles/leader/notifications/network_transport.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "roles/leader/notifications/delivery_policy.h"

namespace dkron::leader {

bool NetworkTransport::has_destinations() const {
  return services_.router.get()->has_destinations();
}

std::shared_ptr<const Composer> NetworkTransport::make_composer() const {
  return std::make_shared<Composer>(services_.router.get(), services_.entries, services_.node_name);
}

Transport::Router NetworkTransport::router() const {
  return std::bind_front(&Composer::route, make_composer());
}

void NetworkTransport::send(const OutgoingMessage& message,
                            std::function<void(DeliveryResult)> done) {
  net::Lanes& lanes = !message.delivery.is_of_job() ? servers_lanes_
                      : message.is_failing          ? failing_lanes_
                                                    : jobs_lanes_;
  // The addresses of a channel's emails share one mail server.
  const std::string& channel = message.delivery.channel();
  const std::string lane = channel == "email" ? channel : channel + message.delivery.target();
  const auto work = [this, composer = make_composer(), message, done] {
    if (!is_stopping_) services_.post(std::bind_front(done, try_once(*composer, message)));
  };
  if (!lanes.try_post(lane, work)) {
    services_.post(std::bind_front(
        std::move(done),
        DeliveryResult{DeliveryResult::Kind::Temporary, "too many messages are being sent"}));
  }
}

void NetworkTransport::send(const store::AlertMessage& message,
                            std::function<void(DeliveryResult)> done) {
  const auto work = [this, router = services_.router.get(), message, done] {
    if (is_stopping_) return;
    const auto notification = router->compose(message);
    const notify::SendResult sent = notification
                                        ? notification->send(is_stopping_)
                                        : std::unexpected(notify::SendError{notification.error()});
    if (!sent)
      report_failure({{0}, {}, ""}, alerts::channel_of(message.destination()),
                     sent.error().message);
    services_.post(std::bind_front(done, sent ? DeliveryResult() : failed_result(sent.error())));
  };
  if (!servers_lanes_.try_post("outage " + message.destination(), work))
    services_.post(
        std::bind_front(std::move(done), DeliveryResult{DeliveryResult::Kind::Temporary}));
}

DeliveryResult NetworkTransport::try_once(const Composer& composer,
                                          const OutgoingMessage& message) const {
  const auto composed = composer.compose(services_.store.reader(), message);
  if (!composed) {
    report_failure(message, message.delivery.channel(), composed.error().message);
    // A reload or another leader may bring the missing setting.
    return failed_result({{ErrorCode::Unavailable, composed.error().message}});
  }
  const notify::Notification& notification = composed->notification;
  std::vector<std::string> no_recipients;
  auto& left = notification.recipients ? *notification.recipients : no_recipients;
  for (const std::string& address : message.delivery.reached()) std::erase(left, address);
  std::vector<std::string> reached = left;
  const notify::SendResult sent = notification.send(is_stopping_);
  for (const std::string& address : left) std::erase(reached, address);
  DeliveryResult result;
  if (!sent) {
    result = failed_result(sent.error());
    result.reached = std::move(reached);
    report_failure(message, notification.what, sent.error().message);
  }
  result.target = composed->target;
  return result;
}

void NetworkTransport::report_failure(const OutgoingMessage& message, const std::string& what,
                                      const std::string& error) const {
  if (is_stopping_) return;
  if (!what.ends_with(" processor")) {
    return log::error(
        "notifier: error sending " + what,
        {{"job_name", message.job_name}, {"error", error}, {"id", message.ids.front()}});
  }
  const std::string name = what.substr(0, what.find(' '));
  services_.processor_failures.add(name);
  log::error("agent: A processor failed", {{"processor", name},
                                           {"job_name", message.job_name},
                                           {"error", error},
                                           {"id", message.ids.front()}});
}

}  // namespace dkron::leader
