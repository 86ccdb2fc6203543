#include "roles/api/exchange.h"

#include "core/state/control.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/unknown_outcome.h"
#include "lib/net/http/http_response.h"
#include "roles/api/pages/help_link.h"

namespace dkron::api {

Exchange::Exchange(net::Request request, net::Responder responder, net::Headers headers)
    : request_(std::move(request)),
      responder_(std::move(responder)),
      headers_(std::move(headers)) {}

bool Exchange::flag(std::string_view name) const {
  const net::QueryParameter* parameter = request_.find_query(name);
  return parameter != nullptr && parameter->value != "false" && parameter->value != "0";
}

std::optional<bool> Exchange::find_flag(std::string_view name) const {
  return has_query(name) ? std::optional(flag(name)) : std::nullopt;
}

std::string_view Exchange::query(std::string_view name) const {
  const net::QueryParameter* parameter = request_.find_query(name);
  return parameter == nullptr ? std::string_view() : std::string_view(parameter->value);
}

void Exchange::add_header(std::string name, std::string value) {
  headers_.emplace_back(std::move(name), std::move(value));
}

void Exchange::respond(Reply&& reply) {
  if (!reply) return send(error_response(std::move(reply.error())));
  if (!reply->is_later) send(std::move(*reply));
}

Response Exchange::error_response(Error error) {
  // Its stored text cannot change, so it is reworded only here.
  if (state::is_failed_condition(error)) {
    error.message =
        "precondition failed: the job's current state does not satisfy If-Match or "
        "If-None-Match. Read the job again and retry";
    return error_response(412, error);
  }
  audit_.outcome = auth::outcome_of(error.code);
  if (error.code == ErrorCode::OutcomeUnknown && request_.method != net::Method::Get) {
    error.message = as_unknown_outcome(error.message);
    error.detail = ErrorDetail::OutcomeUnknown;
  }
  return error_response(http_status(error.code), error);
}

Response Exchange::error_response(int status, const Error& error) {
  std::string message = error.message;
  if (message.empty()) message = net::reason_phrase(status);
  // Other errors may quote the request's body.
  if (status == 401 || status == 403 || status == 429) audit_.detail = message;
  const std::string_view accept = net::find_header(request_.headers, "Accept");
  const bool wants_json = accept.find("application/json") != accept.npos &&
                          accept.find("*/*") == accept.npos &&
                          accept.find("text/plain") == accept.npos;
  if (!wants_json) return Response::text(status, std::move(message)).as_error(error);
  Response response = Response::json(status, JsonWriter::object().field("error", message).take());
  response.may_be_pretty = false;
  return std::move(response).as_error(error);
}

void Exchange::send(Response&& response) {
  DK_ASSERT(!has_responded_);
  has_responded_ = true;
  net::Response& http = response.http;
  if (response.may_be_pretty && has_query("pretty")) http.body = model::pretty(http.body);
  for (auto& header : headers_) http.headers.push_back(std::move(header));
  headers_.clear();
  if (http.status >= 400) {
    add_help_link(request_.path, response.detail, &http);
    add_error_headers(response.code, response.detail, &http);
  }
  const auto stream = http.stream;
  if (const auto on_answer = std::exchange(on_answer_, nullptr)) on_answer(http);
  responder_(std::move(http));
  if (response.on_open && stream->is_open()) response.on_open();
}

}  // namespace dkron::api
