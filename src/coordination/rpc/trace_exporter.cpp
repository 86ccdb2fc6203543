#include "coordination/rpc/trace_exporter.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <cstdlib>
#include <future>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "coordination/rpc/grpc_setup.h"
#include "coordination/rpc/otel_environment.h"
#include "lib/base/file.h"
#include "lib/base/log.h"
#include "lib/net/dead_peer.h"
#include "lib/net/tls/client_trust.h"
#include "otlp.pb.h"

namespace dkron::rpc {
namespace {

using telemetry::Span;

constexpr char kExport[] = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
constexpr char kHttp[] = "http://";
constexpr char kHttps[] = "https://";

OtelEnvironment read_and_report_environment() {
  OtelEnvironment environment = read_otel_environment([](const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return std::string(value == nullptr ? "" : value);
  });
  for (const std::string& warning : environment.warnings)
    log::warning("agent: Ignoring an OpenTelemetry setting", {{"error", warning}});
  return environment;
}

std::string read_certificate(const std::string& path) {
  if (path.empty()) return "";
  constexpr std::size_t kLimitBytes = std::size_t{1024} * 1024;
  auto text = read_file(path, kLimitBytes);
  if (!text)
    log::warning("agent: Ignoring an unreadable certificate for traces", {{"error", text.error()}});
  return text.value_or("");
}

std::shared_ptr<grpc::ChannelCredentials> make_credentials(bool has_tls,
                                                           const OtelEnvironment& environment) {
  if (!has_tls) return grpc::InsecureChannelCredentials();
  grpc::SslCredentialsOptions tls{read_certificate(environment.ca_file),
                                  read_certificate(environment.key_file),
                                  read_certificate(environment.certificate_file)};
  if (tls.pem_root_certs.empty()) tls.pem_root_certs = net::roots_from_environment();
  if (tls.pem_cert_chain.empty()) tls.pem_private_key.clear();
  return grpc::SslCredentials(tls);
}

struct Target {
  std::string address;
  bool has_tls = true;
};

Result<Target> read_endpoint(const std::string& endpoint, bool is_insecure) {
  Target target{endpoint, !is_insecure};
  for (const auto& [scheme, has_tls] : {std::pair(kHttp, false), std::pair(kHttps, true)}) {
    if (endpoint.starts_with(scheme))
      target = {endpoint.substr(std::string_view(scheme).size()), has_tls};
  }
  const bool has_port = target.address.rfind(':') < target.address.size() - 1;
  if (!has_port || target.address.find('/') != std::string::npos)
    return fail(ErrorCode::InvalidArgument, "otel-endpoint must be host:port");
  return target;
}

std::string to_bytes(std::uint64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
  return bytes;
}

template <class Message>
void add_attribute(const std::string& key, const std::string& value, Message* message) {
  otlp::KeyValue* attribute = message->add_attributes();
  attribute->set_key(key);
  attribute->mutable_value()->set_string_value(value);
}

void write_span(const Span& span, otlp::Span* message) {
  message->set_trace_id(to_bytes(span.context.trace_high) + to_bytes(span.context.trace_low));
  message->set_span_id(to_bytes(span.context.span));
  if (span.parent != 0) message->set_parent_span_id(to_bytes(span.parent));
  message->set_name(span.name);
  message->set_kind(static_cast<int>(span.kind));
  message->set_start_time_unix_nano(static_cast<std::uint64_t>(span.started_at.unix_nanos()));
  message->set_end_time_unix_nano(static_cast<std::uint64_t>(span.ended_at.unix_nanos()));
  for (const auto& [key, value] : span.attributes) add_attribute(key, value, message);
  constexpr int kError = 2;
  if (span.has_failed) message->mutable_status()->set_code(kError);
}

// One message on its way; gRPC uses all of it until it calls back.
struct ExportCall {
  grpc::ClientContext context;
  grpc::ByteBuffer sent;
  grpc::ByteBuffer received;
};

}  // namespace

class TraceExporter::Impl : public std::enable_shared_from_this<TraceExporter::Impl> {
 public:
  Impl(TaskLoop& loop, const Options& options, OtelEnvironment environment,
       std::shared_ptr<grpc::Channel> channel)
      : stub_(std::move(channel)),
        post_(loop.poster()),
        timer_(loop.make_timer()),
        environment_(std::move(environment)) {
    auto attributes = environment_.resource;
    attributes.insert({{"service.name", "dkron"},
                       {"service.version", options.version},
                       {"service.instance.id", options.node_name}});
    auto* resource = head_.add_resource_spans()->mutable_resource();
    for (const auto& [key, value] : attributes) add_attribute(key, value, resource);
    auto* scope = head_.mutable_resource_spans(0)->add_scope_spans()->mutable_scope();
    scope->set_name("dkron");
    scope->set_version(options.version);
  }

  void add(Span span) {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() < kWaitingSpans) waiting_.push_back(std::move(span));
  }

  void flush_later() {
    timer_->start(kFlushEvery, [this] {
      if (!is_sending_ && !flush()) flush_later();
    });
  }

  // What is under way and what waits has kLastFlush for both.
  void close() {
    timer_.reset();
    std::vector<Span> last = take();
    if (last.empty()) return;
    auto done = std::make_shared<std::promise<void>>();
    auto future = done->get_future();
    send(last, kLastFlush, [done](const grpc::Status&) { done->set_value(); });
    future.wait_for(kLastFlush);
  }

 private:
  using OnSent = std::function<void(const grpc::Status&)>;

  std::vector<Span> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(waiting_, {});
  }

  // False: there is nothing to send.
  bool flush() {
    const std::vector<Span> spans = take();
    if (spans.empty()) return false;
    is_sending_ = true;
    send(spans, environment_.timeout,
         [weak = weak_from_this(), post = post_](const grpc::Status& status) {
           post([weak, status] {
             if (const auto self = weak.lock()) self->on_sent(status);
           });
         });
    return true;
  }

  void send(const std::vector<Span>& spans, Duration limit, OnSent done) {
    otlp::ExportRequest request = head_;
    auto* scope = request.mutable_resource_spans(0)->mutable_scope_spans(0);
    for (const Span& span : spans) write_span(span, scope->add_spans());
    const auto call = std::make_shared<ExportCall>();
    for (const auto& [name, value] : environment_.headers) call->context.AddMetadata(name, value);
    const grpc::Slice bytes(request.SerializeAsString());
    call->sent = grpc::ByteBuffer(&bytes, 1);
    call->context.set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                            gpr_time_from_nanos(limit.count(), GPR_TIMESPAN)));
    stub_.UnaryCall(&call->context, kExport, {}, &call->sent, &call->received,
                    [call, done = std::move(done)](const grpc::Status& status) { done(status); });
  }

  void on_sent(const grpc::Status& status) {
    is_sending_ = false;
    if (!status.ok() && !has_failed_)
      log::warning("agent: Could not export traces", {{"error", status.error_message()}});
    if (status.ok() && has_failed_) log::info("agent: Exporting traces succeeded again");
    has_failed_ = !status.ok();
    if (timer_ != nullptr) flush_later();
  }

  grpc::GenericStub stub_;
  Post post_;
  std::unique_ptr<Timer> timer_;
  otlp::ExportRequest head_;  // Without spans.
  const OtelEnvironment environment_;
  bool is_sending_ = false;
  bool has_failed_ = false;
  std::mutex mutex_;  // Of what follows.
  std::vector<Span> waiting_;
};

Result<std::unique_ptr<TraceExporter>> TraceExporter::make(TaskLoop& loop, const Options& options) {
  const OtelEnvironment environment = read_and_report_environment();
  const auto target = read_endpoint(options.endpoint, environment.is_insecure);
  if (!target) return fail(target.error());
  set_up_grpc();
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, net::kForeignPingIntervalMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, net::kForeignPingTimeoutMs);
  if (environment.uses_gzip) arguments.SetCompressionAlgorithm(GRPC_COMPRESS_GZIP);
  auto impl = std::make_shared<Impl>(
      loop, options, environment,
      grpc::CreateCustomChannel("dns:///" + target->address,
                                make_credentials(target->has_tls, environment), arguments));
  impl->flush_later();
  return std::unique_ptr<TraceExporter>(new TraceExporter(std::move(impl)));
}

TraceExporter::TraceExporter(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

TraceExporter::~TraceExporter() {
  impl_->close();
}

void TraceExporter::add(Span span) {
  impl_->add(std::move(span));
}

}  // namespace dkron::rpc
