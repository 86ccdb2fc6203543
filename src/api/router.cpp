#include "api/router.h"

#include <algorithm>

#include "base/clock.h"
#include "model/unicode.h"

namespace dkron::api {
namespace {

std::vector<std::string_view> split(std::string_view path) {
  std::vector<std::string_view> segments;
  std::size_t from = 1;  // Behind the first slash.
  while (from <= path.size()) {
    std::size_t to = path.find('/', from);
    if (to == path.npos) to = path.size();
    segments.push_back(path.substr(from, to - from));
    from = to + 1;
  }
  return segments;
}

// What is no text could be neither stored nor found, and must not get as far as the log.
std::string decode_text(std::string_view raw) {
  std::string decoded;
  net::decode_segment(raw, &decoded);
  return model::to_valid_utf8(decoded);
}

net::Response plain(int status, std::string body) {
  net::Response response;
  response.status = status;
  response.headers.emplace_back("Content-Type", "text/plain");
  response.body = std::move(body);
  return response;
}

std::string allowed(const std::vector<net::Method>& methods) {
  std::string list;
  for (const net::Method method : methods) {
    list += list.empty() ? "" : ", ";
    list += net::to_string(method);
    if (method == net::Method::Get) list += ", HEAD";
  }
  return list + ", OPTIONS";
}

// The path with its final slash taken away or added.
std::string other_form(const std::string& path) {
  return path.size() > 1 && path.back() == '/' ? path.substr(0, path.size() - 1) : path + "/";
}

// `to` is other_form(`from`).
std::string relative_form(const std::string& from, const std::string& to) {
  if (to.size() > from.size()) return "./" + to.substr(from.rfind('/') + 1);
  return "../" + to.substr(to.rfind('/') + 1);
}

net::Response redirect(const net::Request& request, const std::string& path) {
  const auto query = request.target.find('?');
  // Relative, so that it also works below a path that a proxy adds.
  const std::string target = relative_form(request.path, path) +
                             (query == std::string::npos ? "" : request.target.substr(query));
  net::Response response;
  const bool is_get = request.method == net::Method::Get || request.method == net::Method::Head;
  response.status = is_get ? 301 : 307;
  response.headers.emplace_back("Location", target);
  if (is_get) {
    response.headers.emplace_back("Content-Type", "text/html; charset=utf-8");
    std::string escaped;
    for (const char c : target) {
      if (c == '&') {
        escaped += "&amp;";
      } else if (c == '<') {
        escaped += "&lt;";
      } else if (c == '>') {
        escaped += "&gt;";
      } else if (c == '"') {
        escaped += "&#34;";
      } else {
        escaped += c;
      }
    }
    response.body = "<a href=\"" + escaped + "\">Moved Permanently</a>.\n\n";
  }
  return response;
}

}  // namespace

void Router::add(net::Method method, const std::string& pattern, RouteHandler handler,
                 RouteOptions options) {
  Route route{method, pattern, {}, false, std::move(handler), options};
  for (const std::string_view segment : split(pattern)) route.segments.emplace_back(segment);
  routes_.push_back(std::move(route));
}

void Router::add_tree(std::string prefix, RouteHandler handler, RouteOptions options) {
  Route route{net::Method::Get, prefix + ":path", {}, true, std::move(handler), options};
  route.segments.push_back(std::move(prefix));
  routes_.push_back(std::move(route));
}

bool Router::match_segments(const Route& route, const std::vector<std::string_view>& segments,
                            std::vector<std::string>* parameters) {
  if (route.segments.size() != segments.size()) return false;
  parameters->clear();
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const std::string& wanted = route.segments[i];
    if (!wanted.starts_with(':')) {
      if (wanted != segments[i]) return false;
      continue;
    }
    if (segments[i].empty()) return false;
    if (wanted == ":job" && segments[i].find('/') != std::string_view::npos) return false;
    parameters->emplace_back(segments[i]);
  }
  return true;
}

// An encoded slash is part of a parameter, such as a node name or an execution ID. Where no route
// takes it as that (a job name has no slash), it separates segments, as in Dkron 4.
Router::Match Router::match(net::Method method, std::string_view raw_path) const {
  const std::string path = decode_text(raw_path);
  const auto segments = split(path);
  if (const auto raw_segments = split(raw_path); raw_segments.size() != segments.size()) {
    std::vector<std::string> decoded(raw_segments.size());
    std::ranges::transform(raw_segments, decoded.begin(), decode_text);
    Match found = match(method, path, {decoded.begin(), decoded.end()});
    if (found.route != nullptr || !found.other_methods.empty()) return found;
  }
  return match(method, path, segments);
}

Router::Match Router::match(net::Method method, std::string_view path,
                            const std::vector<std::string_view>& segments) const {
  Match match;
  const net::Method wanted = method == net::Method::Head ? net::Method::Get : method;
  for (const Route& route : routes_) {
    std::vector<std::string> parameters;
    if (route.is_tree) {
      if (!path.starts_with(route.segments[0])) continue;
      parameters.emplace_back(path.substr(route.segments[0].size()));
    } else if (!match_segments(route, segments, &parameters)) {
      continue;
    }
    match.parameters = std::move(parameters);
    if (route.method == wanted) {
      match.route = &route;
      return match;
    }
    match.other_methods.push_back(route.method);
  }
  return match;
}

std::vector<std::pair<net::Method, std::string>> Router::routes() const {
  std::vector<std::pair<net::Method, std::string>> all;
  for (const Route& route : routes_) all.emplace_back(route.method, route.pattern);
  return all;
}

std::size_t Router::body_limit(net::Method method, std::string_view path) const {
  const Match found = match(method, path);
  return found.route == nullptr ? RouteOptions().body_limit_bytes
                                : found.route->options.body_limit_bytes;
}

net::Headers Router::common_headers(const net::Request& request,
                                    const RouteOptions& options) const {
  net::Headers headers;
  if (options.has_whom) headers.emplace_back("X-Whom", node_name_);
  const std::string_view origin = net::find_header(request.headers, "Origin");
  const std::string host(net::find_header(request.headers, "Host"));
  const bool other = !origin.empty() && origin != "http://" + host && origin != "https://" + host;
  if (options.has_cors && other) {
    headers.emplace_back("Access-Control-Allow-Origin", "*");
    headers.emplace_back("Access-Control-Expose-Headers",
                         "*, X-Total-Count, X-Whom, Location, ETag");
  }
  return headers;
}

void Router::handle(net::Request request, net::Responder responder) const {
  if (std::string decoded; !net::decode_segment(request.path, &decoded)) {
    net::Response response;
    response.status = 400;
    response.headers = {{"Content-Type", "text/plain; charset=utf-8"}, {"Connection", "close"}};
    response.body = "400 Bad Request";
    responder(std::move(response));
    return;
  }
  for (net::QueryParameter& parameter : request.query)
    parameter.value = model::to_valid_utf8(parameter.value);
  Match found = match(request.method, request.path);
  if (found.route == nullptr) {
    answer_unmatched(std::move(request), responder, found);
    return;
  }
  net::Headers headers = common_headers(request, found.route->options);
  auto exchange =
      std::make_shared<Exchange>(std::move(request), std::move(responder), std::move(headers));
  exchange->set_parameters(std::move(found.parameters));
  if (on_answered_) {
    exchange->set_on_answer([this, request = &exchange->request(), route = found.route,
                             since = system_clock().steady()](int status) {
      on_answered_({*request, route->pattern, status, system_clock().steady() - since});
    });
  }
  const bool is_read = found.route->method == net::Method::Get;
  if (!is_read || !catch_up_ || !exchange->flag("consistent")) {
    if (is_read && read_check_) {
      if (const auto allowed_now = read_check_(found.route->pattern); !allowed_now)
        return exchange->error(allowed_now.error());
    }
    found.route->handler(std::move(exchange));
    return;
  }
  catch_up_([exchange, route = found.route](const Result<void>& caught_up) {
    if (caught_up) {
      route->handler(exchange);
    } else {
      exchange->error(caught_up.error());
    }
  });
}

void Router::answer_unmatched(net::Request request, const net::Responder& responder,
                              const Match& match) const {
  if (match.other_methods.empty()) {
    const std::string other = other_form(request.path);
    const auto is_there = [&](std::string_view path) {
      return this->match(request.method, path).route != nullptr;
    };
    // Of several final slashes one goes at a time.
    const bool leads_on =
        is_there(other) || is_there(other.substr(0, other.find_last_not_of('/') + 1));
    const bool single = request.path.size() > 1 && !request.path.starts_with("//");
    if (single && leads_on) {
      responder(redirect(request, other));
    } else {
      responder(plain(404, "404 page not found"));
    }
    return;
  }
  net::Headers headers = common_headers(request, RouteOptions());
  headers.emplace_back("Allow", allowed(match.other_methods));
  if (request.method == net::Method::Options) {
    net::Response response;
    response.status = 204;
    response.headers = {
        {"Allow", allowed(match.other_methods)},
        {"Access-Control-Allow-Origin", "*"},
        {"Access-Control-Allow-Methods", "*"},
        {"Access-Control-Allow-Headers",
         "*, Authorization, Content-Type, Idempotency-Key, If-Match, X-Dkron-Token"},
        {"Access-Control-Max-Age", "43200"}};
    responder(std::move(response));
    return;
  }
  const std::string message = "method " + request.method_text + " is not allowed here";
  Exchange exchange(std::move(request), responder, std::move(headers));
  exchange.error(405, message);
}

}  // namespace dkron::api
