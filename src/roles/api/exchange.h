// Exchange: one request on its way through a handler, and the one place that sends its reply.
//
// Shared by the continuations that a handler leaves behind; the reply is sent once, from any
// thread. Keeps the rules of spec rest-api 1.3 in one place: content types, `?pretty`, error texts
// (JSON when the client asks for nothing else), never an empty error.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>
#include <optional>

#include "domain/auth/audit_record.h"
#include "domain/auth/authorize.h"
#include "lib/base/error.h"
#include "lib/net/http/http.h"
#include "roles/api/response.h"

namespace dkron::api {

class Exchange {
 public:
  Exchange(net::Request request, net::Responder responder, net::Headers headers);

  const net::Request& request() const { return request_; }
  // The decoded path parameter with that number (0 = first).
  const std::string& parameter(std::size_t i) const { return parameters_.at(i); }
  const std::vector<std::string>& parameters() const { return parameters_; }
  void set_parameters(std::vector<std::string> parameters) { parameters_ = std::move(parameters); }

  // Present without value, `true`, `1` = on; `false`, `0` and absent = off.
  bool flag(std::string_view name) const;
  std::optional<bool> find_flag(std::string_view name) const;  // Nullopt if it is absent.
  std::string_view query(std::string_view name) const;  // "" when absent.
  bool has_query(std::string_view name) const { return request_.find_query(name) != nullptr; }
  void add_query(net::QueryParameter parameter) { request_.query.push_back(std::move(parameter)); }

  // Called right before the answer goes out, on the thread that sends it.
  void set_on_answer(std::function<void(net::Response&)> on_answer) {
    on_answer_ = std::move(on_answer);
  }

  // What the caller may do. It allows nothing until the Guard has admitted the request.
  const auth::Grant& grant() const { return grant_; }
  void set_grant(auth::Grant grant) { grant_ = std::move(grant); }
  // What a handler sets here before it responds goes into the request's audit record.
  auth::AuditEvent& audit() { return audit_; }

  // Whether this server holds all that was acknowledged before the request came.
  bool is_caught_up() const { return is_caught_up_; }
  void set_caught_up() { is_caught_up_ = true; }

  void add_header(std::string name, std::string value);
  // For an error whose status does not follow from its code.
  Response error_response(int status, const Error& error);
  // Sends what a handler or a continuation has returned. For Response::later() it touches nothing,
  // because another thread may already be running the continuation.
  void respond(Reply&& reply);

 private:
  Response error_response(Error error);
  void send(Response&& response);

  net::Request request_;
  net::Responder responder_;
  net::Headers headers_;
  std::vector<std::string> parameters_;
  std::function<void(net::Response&)> on_answer_;
  auth::Grant grant_;
  auth::AuditEvent audit_{.kind = auth::AuditKind::Read};
  bool is_caught_up_ = false;
  bool has_responded_ = false;
};

using ExchangePtr = std::shared_ptr<Exchange>;
using RouteHandler = std::function<Reply(const ExchangePtr&)>;

// Makes the callback of an asynchronous operation from a continuation. The callback passes its
// arguments to `next`, and sends the reply that `next` returns.
template <class Next>
auto on_result(ExchangePtr exchange, Next next) {
  return [exchange = std::move(exchange), next = std::move(next)](auto&&... results) mutable {
    exchange->respond(next(std::forward<decltype(results)>(results)...));
  };
}

// The same for an operation that ends with a Result. An error becomes the reply. Otherwise `next`
// is called with the value, or without it if it takes no parameter.
template <class Next>
auto on_success(ExchangePtr exchange, Next next) {
  return on_result(std::move(exchange), [next = std::move(next)](auto&& result) mutable -> Reply {
    if (!result) return fail(result.error());
    if constexpr (std::is_invocable_v<Next&>) {
      return next();
    } else {
      return next(*std::forward<decltype(result)>(result));
    }
  });
}

}  // namespace dkron::api
