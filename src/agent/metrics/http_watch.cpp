#include "agent/metrics/http_watch.h"

#include <algorithm>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/random.h"

namespace dkron::agent {
namespace {

const std::vector<double>& duration_bounds() {
  static const std::vector<double> bounds = {0.001, 0.005, 0.02, 0.1, 0.5, 2, 10};
  return bounds;
}

// What is asked all the time by machines, and files.
bool is_traced(std::string_view route) {
  return !route.empty() && route.find("metrics") == route.npos &&
         route.find("health") == route.npos && route.find("ui") == route.npos;
}

std::uint64_t new_id() {
  return std::max<std::uint64_t>(system_random().next(), 1);
}

telemetry::Span request_span(const api::Answered& answered) {
  const net::Request& request = answered.request;
  telemetry::Span span;
  const auto caller =
      telemetry::parse_traceparent(net::find_header(request.headers, "traceparent"));
  span.context = caller.value_or(telemetry::SpanContext{new_id(), new_id(), 0});
  span.parent = span.context.span;
  span.context.span = new_id();
  span.kind = telemetry::Span::Kind::Server;
  span.name = request.method_text + " " + std::string(answered.route);
  span.ended_at = system_clock().wall();
  span.started_at = span.ended_at - answered.length;
  span.attributes = {{"http.request.method", request.method_text},
                     {"http.route", std::string(answered.route)},
                     {"http.response.status_code", std::to_string(answered.status)},
                     {"url.path", request.path},
                     {"client.address", request.remote.substr(0, request.remote.rfind(':'))}};
  span.has_failed = answered.status >= 500;
  return span;
}

}  // namespace

const HttpWatch::Series& HttpWatch::series_of(const api::Answered& answered) {
  const std::string route(answered.route);
  const std::string& method = answered.request.method_text;
  const std::lock_guard lock(mutex_);
  const auto key = std::pair(method + ' ' + route, answered.status);
  auto found = series_.find(key);
  if (found == series_.end()) {
    Series series{
        metrics_.counter(
            "dkron.http_requests_total", "HTTP requests served.",
            {{"route", route}, {"method", method}, {"code", std::to_string(answered.status)}}),
        metrics_.histogram("dkron.http_request_duration_seconds",
                           "Time taken to respond to an HTTP request.", duration_bounds(),
                           {{"route", route}})};
    found = series_.emplace(key, series).first;
  }
  return found->second;
}

void HttpWatch::on_answered(const api::Answered& answered) {
  if (log::is_enabled(log::Level::Debug)) {
    log::debug("api: request", {{"method", answered.request.method_text},
                                {"path", answered.request.path},
                                {"status", answered.status},
                                {"duration", answered.length},
                                {"remote", answered.request.remote}});
  }
  if (answered.route.empty()) return;  // Anybody can ask for anything.
  const Series& series = series_of(answered);
  series.requests.add();
  series.duration.observe(to_seconds(answered.length));
  if (traces_ != nullptr && is_traced(answered.route)) traces_->add(request_span(answered));
}

}  // namespace dkron::agent
