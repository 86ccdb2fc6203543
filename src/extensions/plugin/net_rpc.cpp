#include "extensions/plugin/net_rpc.h"

#include <utility>

namespace dkron::plugin {
namespace {

constexpr std::int64_t kRequestType = 65;
constexpr std::int64_t kArgumentsType = 68;
constexpr std::int64_t kExecutionType = 69;
constexpr std::int64_t kTimestampType = 70;
constexpr std::int64_t kConfigType = 71;

std::string argument_definitions() {
  return gob::struct_definition(kArgumentsType, "ProcessorArgs",
                                {{"Execution", kExecutionType}, {"Config", kConfigType}}) +
         gob::struct_definition(kExecutionType, "Execution",
                                {{"JobName", gob::kString},
                                 {"Success", gob::kBool},
                                 {"Output", gob::kBytes},
                                 {"NodeName", gob::kString},
                                 {"Group", gob::kInt},
                                 {"Attempt", gob::kUint},
                                 {"StartedAt", kTimestampType},
                                 {"FinishedAt", kTimestampType}}) +
         gob::struct_definition(kTimestampType, "Timestamp",
                                {{"Seconds", gob::kInt}, {"Nanos", gob::kInt}}) +
         gob::string_map_definition(kConfigType, "Config");
}

std::string encode_timestamp(Instant time) {
  return gob::encode_struct({gob::encode_int(time.unix_seconds()), gob::encode_int(time.nanos())});
}

std::string encode_execution(const model::Execution& run) {
  return gob::encode_struct({gob::encode_text(run.job_name), gob::encode_uint(run.success ? 1 : 0),
                             gob::encode_text(run.output), gob::encode_text(run.node_name),
                             gob::encode_int(run.group), gob::encode_uint(run.attempt),
                             encode_timestamp(run.started_at), encode_timestamp(run.finished_at)});
}

}  // namespace

std::string NetRpc::dispense(std::uint64_t sequence) {
  return request(sequence, "Dispenser.Dispense") +
         gob::value_message(gob::kString, gob::encode_uint(0) + gob::encode_text("processor"));
}

std::string NetRpc::control(std::uint64_t sequence, std::string_view method) {
  return request(sequence, method) +
         gob::value_message(gob::kBool, gob::encode_uint(0) + gob::encode_uint(1));
}

std::string NetRpc::process(std::uint64_t sequence, const model::Execution& execution,
                            const std::map<std::string, std::string>& config) {
  std::string bytes = request(sequence, "Plugin.Process");
  if (!std::exchange(has_defined_arguments_, true)) bytes += argument_definitions();
  std::string settings = gob::encode_uint(config.size());
  for (const auto& [key, value] : config)
    settings.append(gob::encode_text(key)).append(gob::encode_text(value));
  return bytes + gob::value_message(kArgumentsType,
                                    gob::encode_struct({encode_execution(execution), settings}));
}

std::string NetRpc::request(std::uint64_t sequence, std::string_view method) {
  std::string bytes;
  if (!std::exchange(has_defined_request_, true)) {
    bytes = gob::struct_definition(kRequestType, "Request",
                                   {{"ServiceMethod", gob::kString}, {"Seq", gob::kUint}});
  }
  return bytes + gob::value_message(kRequestType, gob::encode_struct({gob::encode_text(method),
                                                                      gob::encode_uint(sequence)}));
}

Result<std::vector<NetRpc::Response>> NetRpc::feed(std::string_view bytes) {
  decoder_.feed(bytes);
  std::vector<Response> responses;
  for (;;) {
    auto next = decoder_.next();
    if (!next) return fail(next.error());
    if (!next->has_value()) return responses;
    gob::Value& value = **next;
    if (header_) {
      responses.push_back({(*header_)["Seq"].number, (*header_)["Error"].text, std::move(value)});
      header_.reset();
    } else if (value["ServiceMethod"].text.empty()) {
      return fail(ErrorCode::Corrupt, "net/rpc: a response has no header");
    } else {
      header_ = std::move(value);
    }
  }
}

}  // namespace dkron::plugin
