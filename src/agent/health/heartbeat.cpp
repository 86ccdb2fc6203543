#include "agent/health/heartbeat.h"

#include "extensions/notify/mail.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/net/http/http_url.h"

namespace dkron::agent {

void Heartbeat::tick(const std::string& url, bool is_well, const config::Notifications& settings) {
  if (url != url_) {
    url_ = url;
    ++url_revision_;
    schedule_ = {};
  }
  if (!url_.empty() && schedule_.try_start(system_clock().steady(), is_well)) call(settings);
}

// A mail server can be asked without sending anything, unlike a webhook.
void Heartbeat::call(const config::Notifications& settings) {
  net::FetchOptions request;
  request.url = url_;
  request.headers = {{"User-Agent", "dkron"}};
  request.timeout = kTimeout;
  request.body_limit_bytes = 1'024;
  request.redirect_limit = 0;  // A login page would look like a success.
  request.uses_proxy = true;
  request.hides_url = true;
  request.canceled = &is_canceled_;
  if (!lanes_) lanes_.emplace(1);
  const auto fetch = [this, request, host = settings.mail_host,
                      port = settings.mail_port]() -> Result<net::FetchResult> {
    if (host.empty() || port == 0) return net::http_fetch(request);
    const auto probed = notify::probe_mail_server(host, port, is_canceled_);
    if (probed) return net::http_fetch(request);
    return fail(ErrorCode::Unavailable,
                "it was withheld, because mail-host does not work: " + probed.error().message);
  };
  const bool is_posted = lanes_->try_post("heartbeat", [this, fetch, revision = url_revision_] {
    post_([this, revision, response = fetch()] {
      if (revision == url_revision_) on_response(response);
    });
  });
  if (!is_posted) on_response(fail(ErrorCode::Unavailable, "too many calls are waiting"));
}

void Heartbeat::on_response(const Result<net::FetchResult>& response) {
  const std::optional<std::string> earlier = schedule_.error();
  schedule_.on_response(system_clock().steady(), system_clock().wall(), response);
  if (schedule_.error() == earlier) return;
  const std::string origin = net::url_origin(url_);
  if (schedule_.error()->empty()) return log::info("agent: Heartbeat accepted", {{"url", origin}});
  log::warning("agent: Heartbeat failed", {{"url", origin}, {"error", *schedule_.error()}});
}

cluster::Findings Heartbeat::findings() const {
  if (!has_result() || schedule_.error()->empty()) return {};
  return {cluster::make_finding(
      "heartbeat_failing", "",
      "the last heartbeat to " + net::url_origin(url_) + " failed: " + *schedule_.error())};
}

}  // namespace dkron::agent
