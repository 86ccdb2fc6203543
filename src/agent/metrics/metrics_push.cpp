#include "agent/metrics/metrics_push.h"

#include <algorithm>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/host_name.h"
#include "lib/telemetry/statsd.h"
#include "lib/telemetry/statsd_socket.h"

namespace dkron::agent {
namespace {

constexpr Duration kEvery = seconds(1);
// Collecting takes long when there are many jobs: so many times as long is the pause behind it.
constexpr int kPauseFactor = 20;

}  // namespace

struct MetricsPush::Sinks {
  std::vector<telemetry::StatsdSink> plain;
  std::vector<telemetry::StatsdSink> dog;
  std::vector<telemetry::Reading> first;  // From before the first push.
};

MetricsPush::MetricsPush(Services services)
    : services_(std::move(services)),
      sinks_(std::make_shared<Sinks>()),
      timer_(services_.loop.make_timer()) {}

Result<std::unique_ptr<MetricsPush>> MetricsPush::start(Services services,
                                                        const config::Statsd& settings,
                                                        const std::string& node_name) {
  auto made = std::unique_ptr<MetricsPush>(new MetricsPush(std::move(services)));
  const std::string host = host_name();
  if (!settings.plain.empty())
    made->sinks_->plain.emplace_back(telemetry::StatsdOptions{settings.plain, false, {}, host});
  if (!settings.dog.empty()) {
    made->sinks_->dog.emplace_back(
        telemetry::StatsdOptions{settings.dog, true, {}, host == node_name ? "" : host});
    // The Datadog agent may create its socket later.
    const auto connected = made->sinks_->dog.front().connect();
    if (!connected && !telemetry::is_unix_address(settings.dog)) return fail(connected.error());
  }
  made->dog_tags_ = settings.dog_tags;
  if (made->sinks_->plain.empty() && made->sinks_->dog.empty()) return made;
  made->sinks_->first = made->services_.metrics.take_readings();
  made->push_later(kEvery);
  return made;
}

void MetricsPush::set_dog_tags(std::vector<std::string> tags) {
  dog_tags_ = std::move(tags);
}

void MetricsPush::push_later(Duration pause) {
  timer_->start(pause, [this] { push(); });
}

void MetricsPush::push() {
  services_.refresh();
  const bool accepted = services_.workers.try_post(
      [this, alive = std::weak_ptr<char>(alive_), sinks = sinks_, tags = dog_tags_,
       &metrics = services_.metrics, post = services_.loop.poster()] {
        const Duration since = system_clock().steady();
        auto readings = std::exchange(sinks->first, {});
        const auto news = metrics.take_readings();
        const Duration pause = std::max(kEvery, (system_clock().steady() - since) * kPauseFactor);
        readings.insert(readings.end(), news.begin(), news.end());
        for (telemetry::StatsdSink& sink : sinks->plain) sink.send(readings);
        for (telemetry::StatsdSink& sink : sinks->dog) {
          sink.set_tags(tags);
          sink.send(readings);
        }
        post([this, alive, pause] {
          if (!alive.expired()) push_later(pause);
        });
      });
  if (!accepted) push_later(kEvery);
}

}  // namespace dkron::agent
