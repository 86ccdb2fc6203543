#include "rpc/trace_exporter.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <cstdlib>
#include <future>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/file.h"
#include "base/go_text.h"
#include "base/log.h"
#include "net/http.h"
#include "otlp.pb.h"
#include "rpc/grpc_setup.h"

namespace dkron::rpc {
namespace {

using telemetry::Span;

constexpr char kExport[] = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
constexpr char kHttp[] = "http://";
constexpr char kHttps[] = "https://";

// Of the variables that every exporter of OpenTelemetry reads; the one for traces alone wins.
std::string read_variable(const std::string& name) {
  for (const char* start : {"OTEL_EXPORTER_OTLP_TRACES_", "OTEL_EXPORTER_OTLP_"}) {
    const char* value = std::getenv((std::string(start) + name).c_str());
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

using Headers = std::vector<std::pair<std::string, std::string>>;

// "name=value,name=value", the values percent-encoded.
Headers read_headers() {
  Headers headers;
  std::istringstream list(read_variable("HEADERS"));
  for (std::string item; std::getline(list, item, ',');) {
    const auto equals = item.find('=');
    std::string value;
    if (equals == item.npos || !net::decode_segment(item.substr(equals + 1), &value)) {
      log::warning("agent: Ignoring a header in OTEL_EXPORTER_OTLP_HEADERS that is not name=value");
      continue;
    }
    headers.emplace_back(ascii_lower(go::trim_space(item.substr(0, equals))),
                         go::trim_space(value));
  }
  return headers;
}

std::string read_certificate(const std::string& variable) {
  const std::string path = read_variable(variable);
  if (path.empty()) return "";
  constexpr std::size_t kLimitBytes = std::size_t{1024} * 1024;
  auto text = read_file(path, kLimitBytes);
  if (!text)
    log::warning("agent: Ignoring an unreadable certificate for traces", {{"error", text.error()}});
  return text.value_or("");
}

std::shared_ptr<grpc::ChannelCredentials> make_credentials(bool has_tls) {
  if (!has_tls) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials({read_certificate("CERTIFICATE"), read_certificate("CLIENT_KEY"),
                               read_certificate("CLIENT_CERTIFICATE")});
}

struct Target {
  std::string address;
  bool has_tls = true;
};

Result<Target> read_endpoint(const std::string& endpoint) {
  Target target{endpoint, ascii_lower(read_variable("INSECURE")) != "true"};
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
  Impl(TaskLoop& loop, const Options& options, std::shared_ptr<grpc::Channel> channel)
      : stub_(std::move(channel)), post_(loop.poster()), timer_(loop.make_timer()) {
    auto* resource = head_.add_resource_spans()->mutable_resource();
    add_attribute("service.name", "dkron", resource);
    add_attribute("service.version", options.version, resource);
    add_attribute("service.instance.id", options.node_name, resource);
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
    send(spans, kSendLimit, [weak = weak_from_this(), post = post_](const grpc::Status& status) {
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
    for (const auto& [name, value] : headers_) call->context.AddMetadata(name, value);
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
  const Headers headers_ = read_headers();
  bool is_sending_ = false;
  bool has_failed_ = false;
  std::mutex mutex_;  // Of what follows.
  std::vector<Span> waiting_;
};

Result<std::unique_ptr<TraceExporter>> TraceExporter::make(TaskLoop& loop, const Options& options) {
  const auto target = read_endpoint(options.endpoint);
  if (!target) return fail(target.error());
  set_up_grpc();
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  auto impl = std::make_shared<Impl>(
      loop, options,
      grpc::CreateCustomChannel("dns:///" + target->address, make_credentials(target->has_tls),
                                arguments));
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
