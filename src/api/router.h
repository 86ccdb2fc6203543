// Router: which handler answers which path; the general rules of spec rest-api 1.2-1.5.
//
// Patterns are paths whose segments may be ":name" (one segment). The path is decoded before it is
// divided, as in the original, so that an encoded slash is one. The router itself answers
// 404, 405 with `Allow`, `OPTIONS`, redirects for a final slash too many or too few, and malformed
// escapes; it sets X-Whom and the CORS headers. Built once, then only read; main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "api/exchange.h"

namespace dkron::api {

using RouteHandler = std::function<void(ExchangePtr)>;

inline constexpr std::size_t kFileLimitBytes = std::size_t{64} * 1024 * 1024;

struct RouteOptions {
  bool has_cors = true;
  bool has_whom = true;
  std::size_t body_limit_bytes = std::size_t{1024} * 1024;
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
  explicit Router(std::string node_name, CatchUp catch_up = nullptr,
                  OnAnswered on_answered = nullptr)
      : node_name_(std::move(node_name)),
        catch_up_(std::move(catch_up)),
        on_answered_(std::move(on_answered)) {}

  void add(net::Method method, const std::string& pattern, RouteHandler handler,
           RouteOptions options = {});
  // Everything below `prefix` ("/ui/"); the rest of the path is parameter 0.
  void add_tree(std::string prefix, RouteHandler handler, RouteOptions options = {});

  // Called with the pattern of each GET route that is about to read locally. An error becomes the
  // response.
  using ReadCheck = std::function<Result<void>(std::string_view route)>;
  void set_read_check(ReadCheck check) { read_check_ = std::move(check); }

  void handle(net::Request request, net::Responder responder) const;
  // Methods and patterns, in the order of their coming.
  std::vector<std::pair<net::Method, std::string>> routes() const;
  std::size_t body_limit(net::Method method, std::string_view path) const;

 private:
  struct Route {
    net::Method method;
    std::string pattern;
    std::vector<std::string> segments;
    bool is_tree = false;
    RouteHandler handler;
    RouteOptions options;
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
  net::Headers common_headers(const net::Request& request, const RouteOptions& options) const;
  void answer_unmatched(net::Request request, const net::Responder& responder,
                        const Match& match) const;

  std::string node_name_;
  CatchUp catch_up_;
  OnAnswered on_answered_;
  ReadCheck read_check_;
  std::vector<Route> routes_;
};

}  // namespace dkron::api
