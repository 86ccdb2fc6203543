// Router: which handler answers which path; the general rules of spec rest-api 1.2-1.5.
//
// Patterns are paths whose segments may be ":name" (one segment). The path is decoded before it is
// divided, as in the original, so that an encoded slash is one. The router itself answers
// 404, 405 with `Allow`, `OPTIONS`, redirects for a final slash too many or too few, and malformed
// escapes; it sets X-Whom and the CORS headers. Each route declares who may call it, which the
// Guard enforces. Built once, then only read; main loop's thread.
//
// A last segment ":secret" takes the rest of the path, including its slashes. No write ignores a
// body silently: see request_body.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "roles/api/exchange.h"
#include "roles/api/guard.h"
#include "roles/api/request_body.h"

namespace dkron::api {

inline constexpr std::size_t kFileLimitBytes = std::size_t{64} * 1024 * 1024;

struct RouteOptions {
  bool has_cors = true;
  bool has_whom = true;
  std::size_t body_limit_bytes = std::size_t{1024} * 1024;
  // Links from other sites may lead to a Page. A Probe is open to every origin and host name.
  enum class Audience : std::uint8_t { Api, Page, Probe };
  Audience audience = Audience::Api;
  // Of its audit records. By default a GET is a Read, and any other request is a Write.
  std::optional<auth::AuditKind> audit_kind{};
  // A path rule may have one of these in place of the verb of the method.
  unsigned other_verbs = 0;
  // The name of what the route always acts on. A refused field of the body may have this value.
  std::string_view target{};
};

// A request that gets its answer now.
struct Answered {
  const net::Request& request;
  std::string_view route;  // Its pattern: "/v1/jobs/:job".
  int status = 0;
  Duration length{0};  // Since it was complete.
};
using OnAnswered = std::function<void(const Answered&)>;

class Router {
 public:
  // `catch_up` answers once this server holds all that was acknowledged before; reads with
  // ?consistent=true wait for it. Null: reads are local.
  using CatchUp = std::function<void(std::function<void(Result<void>)>)>;
  // `on_answered` is called on any thread; null: nobody wants to know.
  Router(std::string node_name, Guard& guard, CatchUp catch_up = nullptr,
         OnAnswered on_answered = nullptr)
      : node_name_(std::move(node_name)),
        guard_(guard),
        catch_up_(std::move(catch_up)),
        on_answered_(std::move(on_answered)) {}

  void add(net::Method method, const std::string& pattern, auth::Rule rule, RouteHandler handler,
           RouteOptions options = {});
  // Everything below `prefix` ("/ui/"); the rest of the path is parameter 0.
  void add_tree(std::string prefix, auth::Rule rule, RouteHandler handler,
                RouteOptions options = {});

  // Makes an object that handlers share. It lives as long as the routes.
  template <class T, class... Arguments>
  T& make_state(Arguments&&... arguments) {
    const auto object = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    states_.push_back(object);
    return *object;
  }
  const Guard& guard() const { return guard_; }

  // Called with the pattern of each GET route that is about to read locally. An error becomes the
  // response.
  using ReadCheck = std::function<Result<void>(std::string_view route)>;
  void set_read_check(ReadCheck check) { read_check_ = std::move(check); }

  void handle(net::Request request, net::Responder responder) const;
  // Methods and patterns, in the order of their coming.
  std::vector<std::pair<net::Method, std::string>> routes() const;
  // The routes that the principal may call, as "GET /v1/members". One with parameters is listed if
  // its rule allows it for some job, or for some value of another parameter. It can take long, so
  // call it on a worker thread.
  std::vector<std::string> routes_allowed_to(const auth::PrincipalPtr& principal) const;
  std::size_t body_limit(net::Method method, std::string_view path) const;

 private:
  struct Route {
    net::Method method;
    std::string pattern;
    std::vector<std::string> segments;
    bool is_tree = false;
    auth::Rule rule;
    RouteHandler handler;
    RouteOptions options;
    BodyRule body{};
  };
  struct Match {
    const Route* route = nullptr;            // Path and method.
    std::vector<net::Method> other_methods;  // Of the same path.
    std::vector<std::string> parameters;
  };

  Match match(net::Method method, std::string_view raw_path) const;
  Match match(net::Method method, std::string_view path,
              const std::vector<std::string_view>& segments) const;
  static bool match_segments(const Route& route, const std::vector<std::string_view>& segments,
                             std::vector<std::string>* parameters);
  static auth::Action action_of(const Route& route, const std::vector<std::string>& parameters);
  static void erase_allowed(const auth::Policy& policy, const auth::PathRule& rule,
                            std::vector<const Route*>* routes);
  ExchangePtr start_exchange(net::Request request, net::Responder responder, const Route* route,
                             net::Headers headers) const;
  Reply dispatch(const Route& route, const ExchangePtr& exchange) const;
  net::Headers common_headers(const net::Request& request, const RouteOptions& options) const;
  void answer_unmatched(net::Request request, const net::Responder& responder,
                        const Match& match) const;

  std::string node_name_;
  Guard& guard_;
  CatchUp catch_up_;
  OnAnswered on_answered_;
  ReadCheck read_check_;
  std::vector<std::shared_ptr<void>> states_;
  std::vector<Route> routes_;
};

}  // namespace dkron::api
