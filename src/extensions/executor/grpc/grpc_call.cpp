#include "extensions/executor/grpc/grpc_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "extensions/executor/grpc/grpc_reflection.h"
#include "extensions/executor/grpc/grpc_schema.h"
#include "extensions/executor/http/http_config.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kGrpcOutputLimitBytes = std::size_t{16} << 20;

Result<std::unique_ptr<GrpcSchema>> open_grpc_schema(const BlockingCall& call, GrpcChannel& channel,
                                                     const GrpcPlan& plan) {
  if (plan.protoset.empty())
    return GrpcSchema::make(make_reflection_lookup(call, channel, plan.metadata));
  auto schema = GrpcSchema::make({});
  const auto set = read_grpc_file(plan.protoset, kGrpcSchemaLimitBytes);
  if (!set) return invalid("protoset: " + set.error().message);
  const auto added = schema->add_files(*set);
  if (added) return schema;
  return invalid("protoset: " + added.error().message +
                 "; create it with protoc --include_imports --descriptor_set_out");
}

// All are converted first, so that a mistake in one of them sends none.
Result<std::vector<std::string>> encode_grpc_requests(const GrpcPlan& plan,
                                                      const GrpcMethod& method,
                                                      GrpcSchema& schema) {
  if (!method.streams_requests && plan.requests.size() > 1) {
    return invalid(fmt::format(
        R"(method "{}.{}" is a {} RPC, but request data contained more than 1 message)",
        plan.service, plan.method, method.streams_responses ? "server-streaming" : "unary"));
  }
  std::vector<std::string> messages;
  for (const std::string& json : plan.requests) {
    auto message = schema.from_json(method.request_type, json);
    if (!message) {
      // The library's reason quotes the value.
      return invalid(fmt::format("error getting request data: message {} is not a valid {}{}{}",
                                 messages.size() + 1, method.request_type,
                                 plan.has_secret_body ? "" : ": ",
                                 plan.has_secret_body ? "" : message.error().message));
    }
    messages.push_back(std::move(*message));
  }
  if (messages.empty() && !method.streams_requests) messages.emplace_back();
  return messages;
}

struct GrpcResponses {
  std::size_t count = 0;
  std::string text;  // The JSON that was written. Kept only for expectBody.
};

// Once the output has reached its limit, only the last message is written.
GrpcResponses write_grpc_responses(BlockingCall& call, GrpcStream& stream, GrpcSchema& schema,
                                   const std::string& type, bool keeps_text) {
  GrpcResponses responses;
  std::size_t written_bytes = 0;
  // The server has done the work, so a message that cannot be shown does not fail the run.
  const auto write = [&](const std::string& message) {
    auto json = schema.to_json(type, message);
    if (json && keeps_text) responses.text += *json;
    if (!json) {
      json = fmt::format("Warning: cannot show a response of {} bytes as JSON: {}.\n",
                         message.size(), json.error().message);
    }
    written_bytes += json->size();
    call.write(*json);
  };
  std::optional<std::string> last;
  while (auto message = stream.receive()) {
    ++responses.count;
    if (written_bytes < kGrpcOutputLimitBytes) {
      write(*message);
      continue;
    }
    if (!last) call.write("Warning: the output is full; only the last response will follow.\n");
    last = std::move(message);
  }
  if (last) write(*last);
  return responses;
}

Result<void> check_grpc_status(const GrpcPlan& plan, const GrpcStatus& status) {
  if (!status.has_expired && std::ranges::contains(plan.expected_codes, status.code)) return {};
  std::string expected;
  for (const int code : plan.expected_codes)
    expected.append(expected.empty() ? "" : " or ").append(grpc_code_name(code));
  return fail(ErrorCode::Io,
              fmt::format("server returned {} code, expected {}{}{}", grpc_code_name(status.code),
                          expected, status.message.empty() ? "" : ": ", status.message));
}

}  // namespace

Result<void> call_grpc_method(BlockingCall& call, GrpcChannel& channel, const GrpcPlan& plan) {
  call.set_stage("loading the schema; the request was not sent");
  const auto schema = open_grpc_schema(call, channel, plan);
  if (!schema) return fail(schema.error());
  const auto method = (*schema)->find_method(plan.service, plan.method);
  if (!method) return invalid(plan.error_prefix() + method.error().message);
  auto requests = encode_grpc_requests(plan, *method, **schema);
  if (!requests) return invalid(plan.error_prefix() + requests.error().message);

  call.set_stage("waiting for the response");
  if (call.is_abandoned()) return fail(ErrorCode::Canceled, "the run has ended");
  const auto stream = channel.open(call, "/" + plan.service + "/" + plan.method, plan.metadata);
  for (std::string& request : *requests) stream->send(std::move(request));
  stream->end_requests();
  const GrpcResponses responses = write_grpc_responses(
      call, *stream, **schema, method->response_type, !plan.expected_body.empty());
  const GrpcStatus status = stream->finish();
  if (auto checked = check_grpc_status(plan, status); !checked) return checked;
  if (status.code != GrpcStatus::kOk) {
    call.write("Status: " + status.describe() + "\n");
  } else if (!method->streams_responses && responses.count != 1) {
    return fail(ErrorCode::Corrupt,
                fmt::format("server returned {} messages, expected 1", responses.count));
  }
  HttpPlan expectation;
  if (!plan.expected_body.empty()) expectation.expect_body = plan.expected_body;
  std::string mismatch = check_answer(expectation, 0, responses.text);
  return mismatch.empty() ? Result<void>() : fail(ErrorCode::Io, std::move(mismatch));
}

}  // namespace dkron::executor
