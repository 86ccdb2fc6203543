#include "roles/api/router.h"

#include <algorithm>

#include "domain/model/unicode.h"
#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/dry_run_rule.h"
#include "roles/api/pages/help_link.h"
#include "roles/api/runs/run_id.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

std::vector<std::string_view> split(std::string_view path) {
  return path.empty() ? std::vector<std::string_view>() : split_at(path.substr(1), '/');
}

// Routes that take a run begin with /v1/jobs/JOB/KIND/RUN.
constexpr std::size_t kJobSegment = 2;
constexpr std::size_t kRunSegment = 4;

bool is_run_parameter(std::string_view segment) {
  return segment == ":execution" || segment == ":group" || segment == ":run";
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

unsigned verbs_of(net::Method method, bool ends_with_parameter) {
  using auth::Verb;
  if (method == net::Method::Post) return bit(Verb::Create);
  if (method == net::Method::Delete) return bit(Verb::Delete);
  if (method != net::Method::Get) return bit(Verb::Update);
  return bit(Verb::Read) | (ends_with_parameter ? 0 : bit(Verb::List));
}

}  // namespace

void Router::add(net::Method method, const std::string& pattern, auth::Rule rule,
                 RouteHandler handler, RouteOptions options) {
  Route route{method, pattern, {}, false, rule, std::move(handler), options};
  for (const std::string_view segment : split(pattern)) route.segments.emplace_back(segment);
  route.body = find_body_rule(method, pattern);
  route.body.target = options.target;
  routes_.push_back(std::move(route));
}

void Router::add_tree(std::string prefix, auth::Rule rule, RouteHandler handler,
                      RouteOptions options) {
  Route route{net::Method::Get, prefix + ":path", {}, true, rule, std::move(handler), options};
  route.segments.push_back(std::move(prefix));
  routes_.push_back(std::move(route));
}

bool Router::match_segments(const Route& route, const std::vector<std::string_view>& segments,
                            std::vector<std::string>* parameters) {
  const std::size_t count = route.segments.size();
  if (segments.size() > count && count > kRunSegment &&
      is_run_parameter(route.segments[kRunSegment])) {
    // A script puts the value of DKRON_RUN_ID into a path as it is, with its slashes.
    if (segments.size() - count > kRunIdSlashLimit) return false;
    const auto first = segments.begin() + kRunSegment;
    const auto end = first + std::ssize(segments) - std::ssize(route.segments) + 1;
    std::string run(*first);
    for (auto part = first + 1; part != end; ++part) run.append("/").append(*part);
    if (!parse_run_id(run, segments[kJobSegment])) return false;
    std::vector<std::string_view> merged(segments.begin(), first);
    merged.push_back(run);
    merged.insert(merged.end(), end, segments.end());
    return match_segments(route, merged, parameters);
  }
  // Only the name of a secret takes the rest of the path.
  if (segments.size() < count || (segments.size() > count && route.segments.back() != ":secret"))
    return false;
  parameters->clear();
  for (std::size_t i = 0; i < count; ++i) {
    const std::string& wanted = route.segments[i];
    if (!wanted.starts_with(':')) {
      if (wanted != segments[i]) return false;
      continue;
    }
    if (segments[i].empty()) return false;
    if (wanted == ":job" && segments[i].find('/') != std::string_view::npos) return false;
    parameters->emplace_back(segments[i]);
  }
  for (std::size_t i = count; i < segments.size(); ++i)
    parameters->back().append("/").append(segments[i]);
  return true;
}

// An encoded slash is part of a parameter, such as a node name or an execution ID. Where no route
// takes it as that (a job name has no slash), it separates segments, as in Dkron 4.
Router::Match Router::match(net::Method method, std::string_view raw_path) const {
  if (raw_path.find('%') == raw_path.npos && model::is_valid_utf8(raw_path))
    return match(method, raw_path, split(raw_path));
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

// Policies see the path that the route has matched, however the client spelled it.
auth::Action Router::action_of(const Route& route, const std::vector<std::string>& parameters) {
  auth::Action action{route.rule, route.options.other_verbs};
  action.verbs |= verbs_of(route.method, route.segments.back().starts_with(':'));
  action.path.reserve(route.pattern.size() + (parameters.empty() ? 0 : parameters.front().size()));
  std::size_t next = 0;
  for (const std::string& segment : route.segments) {
    if (segment.empty()) continue;
    action.path += '/';
    const std::string& text = segment.starts_with(':') ? parameters.at(next++) : segment;
    if (segment == ":job") action.job = text;
    // Secrets are named like paths.
    action.path += segment == ":secret" ? text : auth::as_one_segment(text);
  }
  return action;
}

std::vector<std::string> Router::routes_allowed_to(const auth::PrincipalPtr& principal) const {
  std::vector<const Route*> denied;
  for (const Route& route : routes_) {
    auth::Action action = action_of(route, std::vector<std::string>(route.segments.size(), "*"));
    if (action.rule.kind == auth::Rule::Kind::Job) action.rule.kind = auth::Rule::Kind::SomeJobs;
    if (!auth::authorize(principal, action)) denied.push_back(&route);
  }
  for (const auth::PolicyPtr& policy : principal->policies) {
    for (const auth::PathRule& rule : policy->paths) erase_allowed(*policy, rule, &denied);
  }
  std::vector<std::string> allowed_routes;
  for (const Route& route : routes_) {
    if (std::ranges::count(denied, &route) == 0)
      allowed_routes.push_back(std::string(net::to_string(route.method)) + " " + route.pattern);
  }
  return allowed_routes;
}

// A pattern matches its own text, so it is an example of the paths that its rule allows.
void Router::erase_allowed(const auth::Policy& policy, const auth::PathRule& rule,
                           std::vector<const Route*>* routes) {
  std::vector<std::string> parameters;
  for (const auth::Glob::Alternative& one : rule.path.expand()) {
    const std::vector<std::string_view> example = split(one.pattern);
    std::erase_if(*routes, [&](const Route* route) {
      using Kind = auth::Rule::Kind;
      const Kind kind = route->rule.kind;
      if (route->is_tree || kind == Kind::Admin || (kind != Kind::Path && policy.jobs))
        return false;
      return match_segments(*route, example, &parameters) &&
             (action_of(*route, parameters).verbs & rule.verbs) != 0;
    });
  }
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
    const std::string allowed_origin = guard_.access().browsers.cors_origin(request);
    headers.emplace_back("Access-Control-Allow-Origin", allowed_origin);
    if (allowed_origin != "*") headers.emplace_back("Vary", "Origin");
    headers.emplace_back("Access-Control-Expose-Headers",
                         "*, X-Total-Count, X-Whom, Location, ETag, X-Dkron-Error-Code, "
                         "X-Dkron-Error-Detail");
  }
  return headers;
}

void Router::handle(net::Request request, net::Responder responder) const {
  if (std::string decoded; !net::decode_segment(request.path, &decoded)) {
    net::Response response;
    response.status = 400;
    response.headers = {{"Content-Type", "text/plain; charset=utf-8"}, {"Connection", "close"}};
    response.body = "400 Bad Request";
    add_error_headers(ErrorCode::InvalidArgument, ErrorDetail::None, &response);
    responder(std::move(response));
    return;
  }
  for (net::QueryParameter& parameter : request.query)
    parameter.value = model::to_valid_utf8(parameter.value);
  Match found = match(request.method, request.path);
  const Route* route = found.route;
  using Audience = RouteOptions::Audience;
  const Audience audience = route == nullptr ? Audience::Api : route->options.audience;
  if (audience != Audience::Probe) {
    // Without a route, a link can get no more than a redirect.
    const bool is_page = audience == Audience::Page || route == nullptr;
    if (const auto passed = guard_.access().browsers.check(request, is_page); !passed)
      return start_exchange(std::move(request), std::move(responder), route, {})
          ->respond(fail(passed.error()));
  }
  if (route == nullptr) return answer_unmatched(std::move(request), responder, found);
  net::Headers headers = common_headers(request, route->options);
  ExchangePtr exchange =
      start_exchange(std::move(request), std::move(responder), route, std::move(headers));
  exchange->set_parameters(std::move(found.parameters));
  // The parameter could be a token's secret in place of its accessor.
  if (route->pattern.ends_with(":accessor")) {
    exchange->audit().action = exchange->request().method_text + " " + route->pattern;
  } else if (!exchange->parameters().empty()) {
    exchange->audit().target = exchange->parameter(0);
  }
  const auto action = [route, e = exchange.get()] { return action_of(*route, e->parameters()); };
  const auto proceed = [this, route](const ExchangePtr& e) { return dispatch(*route, e); };
  exchange->respond(guard_.admit(exchange, route->rule, action, proceed));
}

ExchangePtr Router::start_exchange(net::Request request, net::Responder responder,
                                   const Route* route, net::Headers headers) const {
  auto exchange =
      std::make_shared<Exchange>(std::move(request), std::move(responder), std::move(headers));
  if (route != nullptr) {
    exchange->audit().kind = route->options.audit_kind.value_or(
        route->method == net::Method::Get ? auth::AuditKind::Read : auth::AuditKind::Write);
  }
  exchange->set_on_answer([this, e = exchange.get(), route,
                           since = system_clock().steady()](net::Response& response) {
    guard_.on_response(*e, response);
    if (!on_answered_ || route == nullptr) return;
    on_answered_({e->request(), route->pattern, response.status, system_clock().steady() - since});
  });
  return exchange;
}

Reply Router::dispatch(const Route& route, const ExchangePtr& exchange) const {
  const bool is_read = route.method == net::Method::Get;
  if (!is_read) DK_TRY(check_dry_run(route.pattern, exchange->request()));
  if (!is_read && !route.body.is_read && !exchange->request().body.empty()) {
    DK_ASSIGN(const auto body, check_unread_body(route.body, exchange->request()));
    for (const net::QueryParameter& parameter : body.parameters) exchange->add_query(parameter);
    add_warning_header(exchange, body.warnings);
  }
  if (!is_read || !catch_up_ || !exchange->flag("consistent") ||
      (route.rule.kind == auth::Rule::Kind::Open && !exchange->grant().principal().is_admin)) {
    if (is_read && read_check_) DK_TRY(read_check_(route.pattern));
    return route.handler(exchange);
  }
  catch_up_(on_success(exchange, [exchange, &route] { return route.handler(exchange); }));
  return Response::later();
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
      net::Response missing = plain(404, "404 page not found");
      add_help_link(request.path, ErrorDetail::None, &missing);
      add_error_headers(ErrorCode::NotFound, ErrorDetail::None, &missing);
      responder(std::move(missing));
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
        {"Access-Control-Allow-Origin", guard_.access().browsers.cors_origin(request)},
        {"Access-Control-Allow-Methods", "*"},
        {"Access-Control-Allow-Headers",
         "*, Authorization, Content-Type, Idempotency-Key, If-Match, X-Dkron-Token"},
        {"Access-Control-Max-Age", "43200"}};
    responder(std::move(response));
    return;
  }
  const std::string message = "method " + request.method_text + " is not allowed here";
  Exchange exchange(std::move(request), responder, std::move(headers));
  exchange.respond(exchange.error_response(405, {ErrorCode::InvalidArgument, message}));
}

}  // namespace dkron::api
