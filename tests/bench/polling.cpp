#include "polling.h"

#include <cmath>
#include <utility>

#include "child_process.h"
#include "http_load.h"
#include "report.h"

namespace dkron::bench {

std::string fetch_field(const ServerProcess& server, const std::string& path,
                        const std::string& name) {
  const std::string body = fetch(server.port(), make_get(path));
  const std::string key = "\"" + name + "\":";
  auto begin = body.find(key);
  if (begin == std::string::npos) return "";
  begin += key.size();
  if (body[begin] == '"') ++begin;
  return body.substr(begin, body.find_first_of("\",}", begin) - begin);
}

boost::json::array fetch_list(const ServerProcess& server, const std::string& path) {
  boost::system::error_code error;
  boost::json::value value = boost::json::parse(fetch(server.port(), make_get(path)), error);
  if (error || !value.is_array()) return {};
  return std::move(value.get_array());
}

double wait_until(const std::string& what, double timeout_s, double interval_s,
                  const std::function<bool()>& condition) {
  const double began = now_seconds();
  if (!try_wait_until(timeout_s, interval_s, condition))
    fatal("timed out after " + format_figure(timeout_s) + " s while waiting until " + what);
  return now_seconds() - began;
}

bool try_wait_until(double timeout_s, double interval_s, const std::function<bool()>& condition) {
  const double deadline = now_seconds() + timeout_s;
  while (!condition()) {
    if (now_seconds() > deadline) return false;
    wait_seconds(interval_s);
  }
  return true;
}

void Progress::update(double new_count) {
  if (std::exchange(count, new_count) != new_count) changed_at = now_seconds();
}

void wait_until_ready(const ServerProcess& server) {
  wait_until("the server is ready", 600, 0.02,
             [&server] { return fetch_field(server, "/health/ready", "status") == "ready"; });
}

void wait_until_time(double unix_seconds) {
  wait_seconds(unix_seconds - now_seconds());
}

std::int64_t whole_second_in(double lead_s) {
  return static_cast<std::int64_t>(std::ceil(now_seconds() + lead_s));
}

}  // namespace dkron::bench
