// Response and Reply: what a handler, or a continuation of one, returns.
//
// A handler never sends anything. It returns a response, an error, or Response::later() after it
// has started an operation whose continuation returns the real reply. Exchange::respond() sends it.
// Plain values, free of threads.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/error_detail.h"
#include "lib/base/executor.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"

namespace dkron::api {

struct [[nodiscard]] Response {
  // Implicit, so that a handler can return any response that it has put together.
  Response(net::Response&& whole) : http(std::move(whole)) {}

  static Response json(int status, std::string body);  // It is formatted if the query has `pretty`.
  static Response text(int status, std::string body);
  // The body is what is written to `body`. `on_open` is called right after the headers are sent,
  // unless the Guard has refused the stream. Main loop's thread.
  static Response stream(net::Headers headers, std::shared_ptr<net::BodyStream> body, Task on_open);
  // Nothing is sent. The caller has passed a continuation to an operation; see on_result().
  static Response later();

  // Required for a status from 400 on. Only a body of its own is a reason not to return the error.
  Response as_error(const Error& error) &&;

  net::Response http;
  Task on_open;
  ErrorCode code = ErrorCode::Ok;
  ErrorDetail detail = ErrorDetail::None;
  bool may_be_pretty = false;
  bool is_later = false;
};

// A Result<Response> that cannot be dropped, which would leave the client without a response.
struct [[nodiscard]] Reply : Result<Response> {
  using expected::expected;
};

int http_status(ErrorCode code);

// Adds X-Dkron-Error-Code and X-Dkron-Error-Detail.
void add_error_headers(ErrorCode code, ErrorDetail detail, net::Response* response);

}  // namespace dkron::api
