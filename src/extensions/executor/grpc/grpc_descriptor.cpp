// The settings of the grpc executor.
#include <algorithm>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/grpc/grpc_call.h"

namespace dkron::executor {
namespace {

// A call can take much longer than publishing a message, so more of them may run at once.
constexpr std::size_t kGrpcCallsPerServer = 64;

std::vector<Setting> grpc_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"url", "URL", Text, Required,
       "The server and method, as host:port/package.Service/Method. Begin with grpcs:// for TLS.",
       "", false, "address target"},
      {"body", "Body", MultilineText, Common,
       "The request message as JSON, or several in a row for a method that takes a stream.", "",
       false, "data payload message"},
      {"headers", "Headers", Text, Rare,
       R"(Metadata as JSON, such as ["tenant: shop"]. The value of a -bin name is Base64.)", "",
       false, "metadata"},
      {"expectCode", "Successful status codes", Text, Rare,
       "The status codes that count as success, as numbers or names, such as 0,AlreadyExists.",
       "0"},
      {"expectBody", "Expected body", Text, Rare,
       "A regular expression (RE2) that must match part of the responses' JSON."},
      file_setting(
          "protoset", "Descriptor set file",
          "A file written by protoc --descriptor_set_out, to use instead of server reflection."),
      {"tlsEnable", "Use TLS", Boolean, Rare, "Connect with TLS, as grpcs:// does.", "false"},
      file_setting("tlsRootCAsFile", "CA file",
                   "A PEM file with the CA certificates to trust instead of the system's."),
      file_setting("tlsCertificateFile", "Client certificate file",
                   "A PEM file with the certificate to present to the server."),
      file_setting("tlsCertificateKeyFile", "Client key file",
                   "A PEM file with that certificate's unencrypted key."),
      {"tlsNoVerifyPeer", "Skip TLS verification", Boolean, Rare,
       "Do not verify the server's certificate.", "false", false, "insecure tlsInsecureSkipVerify"},
  };
}

Result<BlockingWork> plan_grpc_work(const RunContext& context) {
  auto plan = plan_grpc(context);
  if (!plan) return fail(plan.error());
  BlockingWork work;
  work.hidden = std::move(plan->hidden);
  work.destination = join_settings(context.config, {"tlsNoVerifyPeer", "tlsRootCAsFile",
                                                    "tlsCertificateFile", "tlsCertificateKeyFile"});
  work.destination.append(plan->server.uses_tls ? "grpcs://" : "").append(plan->server.address);
  work.connect = [server = plan->server](BlockingCall& call) {
    return connect_to_grpc(call, server);
  };
  work.perform = [own = std::move(*plan)](BlockingCall& call, BlockingConnection& connection) {
    return call_grpc_method(call, static_cast<GrpcChannel&>(connection), own);
  };
  return work;
}

}  // namespace

Descriptor grpc_descriptor(TaskLoop& loop) {
  Descriptor descriptor = make_broker_descriptor(
      loop,
      {.name = "grpc",
       .make = {},
       .settings = grpc_settings(),
       .secret_examples = {{"body", "{}"}, {"expectBody", "ok"}, {"headers", "[]"}},
       .simplify = simplify_grpc_settings,
       .warnings = grpc_warnings},
      "30", plan_grpc_work, {.threads_per_destination = kGrpcCallsPerServer});
  std::ranges::find(descriptor.settings, "timeout", &Setting::name)->description =
      "The time limit for connecting, reflection and the call, in seconds or with a unit.";
  return descriptor;
}

}  // namespace dkron::executor
