#include "world/console.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/text/numbers.h"
#include "world/daemon.h"

namespace dkron::sim::world {
namespace {

net::Request make_http_request(const std::string& method, const std::string& target,
                               const std::string& body) {
  net::Request request;
  for (const net::Method known :
       {net::Method::Get, net::Method::Post, net::Method::Put, net::Method::Delete}) {
    if (net::to_string(known) == method) request.method = known;
  }
  request.method_text = method;
  request.target = target;
  request.path = target.substr(0, target.find('?'));
  if (request.path != target)
    request.query = net::parse_query(target.substr(request.path.size() + 1));
  request.headers = {{"Host", "localhost"}, {"Content-Type", "application/json"}};
  request.body = body;
  request.remote = "192.0.2.1:1";
  return request;
}

// A change of owed work can consist of several writes, of which only some have failed.
Request::Answer answer_of(const Request& request, const net::Response& response) {
  if (response.status < 300) return Request::Answer::Accepted;
  const bool did_nothing =
      net::find_header(response.headers, "X-Dkron-Error-Code") == "unavailable";
  const bool is_refused = response.status < 500 || did_nothing;
  return is_refused && !request.target.starts_with("/v1/owed") ? Request::Answer::Refused
                                                               : Request::Answer::Unknown;
}

}  // namespace

std::optional<net::Response> Console::call(const std::string& method, const std::string& target,
                                           const std::string& body) {
  constexpr Duration kTimeout = seconds(30);
  DK_ASSERT(is_usable());
  const Stage::Seat& seat = stage_.seat(stage_.leader()->name());
  const std::uint64_t life = seat.server->life();
  RestApi& api = static_cast<Daemon*>(seat.server->extension())->api();
  api.begin(make_http_request(method, target, body));
  SimTime& time = stage_.time();
  for (const Duration end = time.now() + kTimeout; seat.server && seat.server->life() == life;) {
    if (auto response = api.poll()) return response;
    if (time.now() > end)
      fail_simulation(fmt::format("a request gets no response: {} {}", method, target));
    time.run_until(time.now() + milliseconds(2));
  }
  return std::nullopt;
}

Request Console::send(Request request) {
  request.answer = Request::Answer::Refused;
  if (!is_usable()) return request;
  request.sent = stage_.now();
  const auto response = call(request.method, request.target, request.body);
  request.answered = stage_.now();
  request.answer = response ? answer_of(request, *response) : Request::Answer::Unknown;
  if (response) {
    request.status = response->status;
    request.response = response->body;
    request.run =
        leading_number<std::int64_t>(net::find_header(response->headers, "X-Dkron-Group"));
  }
  // It is a success although it has left the work out.
  if (request.intent == Request::Intent::Dismiss && request.is_accepted() &&
      boost::json::parse(request.response).at("times") == 0)
    request.answer = Request::Answer::Refused;
  first_writes_.try_emplace(stage_.committed_index(), request.sent);
  return history_.requests.emplace_back(std::move(request));
}

void Console::insist(Duration delay, const Request& request) {
  stage_.later(delay, [this, request] {
    const Request sent = send(request);
    if (sent.status / 100 == 4) fail_simulation("a valid request is refused: " + describe(sent));
    if (!sent.is_accepted()) insist(seconds(1), request);
  });
}

Instant Console::first_write_after(std::uint64_t index) const {
  const auto first = first_writes_.upper_bound(index);
  return first == first_writes_.end() ? kNever : first->second;
}

}  // namespace dkron::sim::world
