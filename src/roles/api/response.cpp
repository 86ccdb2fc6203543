#include "roles/api/response.h"

#include "lib/base/assert.h"
#include "lib/base/error_detail.h"

namespace dkron::api {

Response Response::json(int status, std::string body) {
  Response response(net::Response{});
  response.http.status = status;
  response.http.headers.emplace_back("Content-Type", "application/json; charset=utf-8");
  response.http.body = std::move(body);
  response.may_be_pretty = true;
  return response;
}

Response Response::text(int status, std::string body) {
  Response response(net::Response{});
  response.http.status = status;
  response.http.headers.emplace_back("Content-Type", "text/plain; charset=utf-8");
  response.http.body = std::move(body);
  return response;
}

Response Response::stream(net::Headers headers, std::shared_ptr<net::BodyStream> body,
                          Task on_open) {
  DK_ASSERT(body != nullptr && on_open != nullptr);
  Response response(net::Response{});
  response.http.headers = std::move(headers);
  response.http.stream = std::move(body);
  response.on_open = std::move(on_open);
  return response;
}

Response Response::later() {
  Response response(net::Response{});
  response.is_later = true;
  return response;
}

// The detail marks the requests that may have taken effect. That includes a resent write that was
// then refused, and no read.
Response Response::as_error(const Error& error) && {
  DK_ASSERT(http.status >= 400);
  code = error.code == ErrorCode::OutcomeUnknown ? ErrorCode::Unavailable : error.code;
  if (error.detail == ErrorDetail::OutcomeUnknown) code = ErrorCode::OutcomeUnknown;
  detail = error.detail;
  return std::move(*this);
}

int http_status(ErrorCode code) {
  switch (code) {
    case ErrorCode::Ok: return 200;
    case ErrorCode::InvalidArgument: return 400;
    case ErrorCode::NotFound: return 404;
    case ErrorCode::Conflict: return 409;
    case ErrorCode::TooLarge: return 413;
    case ErrorCode::Unavailable:
    case ErrorCode::OutcomeUnknown:
    case ErrorCode::Overloaded: return 503;
    case ErrorCode::Timeout: return 504;
    case ErrorCode::Canceled:
    case ErrorCode::Io:
    case ErrorCode::Corrupt:
    case ErrorCode::Internal: return 500;
    case ErrorCode::Unsupported: return 501;
    case ErrorCode::Unauthenticated: return 401;
    case ErrorCode::Forbidden: return 403;
    case ErrorCode::RateLimited: return 429;
  }
  return 500;
}

void add_error_headers(ErrorCode code, ErrorDetail detail, net::Response* response) {
  DK_ASSERT(code != ErrorCode::Ok && response->status >= 400);
  response->headers.emplace_back("X-Dkron-Error-Code", to_string(code));
  response->headers.emplace_back("X-Dkron-Error-Detail", to_string(detail));
}

}  // namespace dkron::api
