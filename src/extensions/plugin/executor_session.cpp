// The session with an executor plugin: gRPC.
//
// Before each Execute call, the host announces the call's status socket on the broker stream; the
// plugin waits for that before it does any work. A second stream carries what the plugin prints.
#include <grpcpp/create_channel_posix.h>
#include <grpcpp/generic/generic_stub.h>
#include <plugin.pb.h>

#include <array>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "extensions/plugin/session.h"
#include "extensions/plugin/status_server.h"

namespace dkron::plugin {
namespace {

constexpr int kReplyLimitBytes = 64 << 20;
constexpr int kStderrChannel = 2;
// When a plugin crashes, its calls see the connection fail before its exit status is known.
constexpr Duration kExitStatusWait = seconds(2);
// Plugins built for Dkron 4.0.8 and earlier serve the second.
constexpr std::array kExecuteMethods{"/types.v1.ExecutorService/Execute",
                                     "/types.Executor/Execute"};

std::shared_ptr<grpc::Channel> make_channel(UniqueFd connection) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kReplyLimitBytes);
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // A Go server limits how often it is pinged.
  return grpc::CreateCustomInsecureChannelFromFd("plugin", connection.release(), arguments);
}

class ExecutorSession final : public Session {
 public:
  explicit ExecutorSession(SessionParts parts)
      : loop_(parts.loop),
        log_(parts.log),
        events_(std::move(parts.events)),
        stub_(make_channel(std::move(parts.connection))),
        status_(loop_, std::move(parts.directory), events_.on_output) {
    open_stream(&broker_, "/plugin.GRPCBroker/StartStream", [this] {
      announce_next();
      read_broker();
    });
    open_stream(&stdio_, "/plugin.GRPCStdio/StreamStdio", [this] {
      stdio_.stream->WriteLast(to_buffer(""), {}, tag([this](bool) { read_stdio(); }));
    });
    ping();
  }
  ~ExecutorSession() override {
    broker_.context.TryCancel();
    stdio_.context.TryCancel();
    for (const auto& unary : unaries_) unary->context.TryCancel();
  }

  Result<void> start(CallId id, const Request& request) override {
    const auto socket = status_.open(id);
    if (!socket) return fail(socket.error());
    wire::ConnInfo info;
    info.set_service_id(++last_service_id_);
    info.set_network("unix");
    info.set_address(socket->string());
    announcements_.push_back(info.SerializeAsString());
    if (!is_announcing_) announce_next();

    wire::ExecuteRequest message;
    message.set_job_name(request.execution.job_name);
    message.set_status_server(info.service_id());
    for (const auto& [key, value] : request.config) {
      auto* setting = message.add_config();
      setting->set_key(key);
      setting->set_value(value);
    }
    runs_[id].request = message.SerializeAsString();
    execute(id, method_, true);
    return {};
  }

  void abandon(CallId id) override {
    const auto run = runs_.extract(id);
    if (!run.empty()) run.mapped().unary->context.TryCancel();
    status_.close(id);
  }

  // Any response shows that the plugin is alive, even one that says it has no health service.
  void ping() override {
    call("/grpc.health.v1.Health/Check", "\x0a\x06plugin", [this](const Unary& unary) {
      if (unary.status.error_code() != grpc::StatusCode::UNAVAILABLE) return events_.on_alive();
      events_.on_broken({ErrorCode::Unavailable, "gRPC: " + unary.status.error_message()});
    });
  }

  void quit() override {
    call("/plugin.GRPCController/Shutdown", "", [](const Unary&) {});
  }

 private:
  struct Stream {
    grpc::ClientContext context;
    std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream;
    grpc::ByteBuffer message;
  };
  struct Unary {
    grpc::ClientContext context;
    std::unique_ptr<grpc::GenericClientAsyncResponseReader> reader;
    grpc::ByteBuffer response;
    grpc::Status status;
  };
  struct Run {
    std::string request;
    std::shared_ptr<Unary> unary;
    std::unique_ptr<Timer> timer;
  };

  void* tag(Completions::Callback callback) {
    return status_.completions().tag(std::move(callback));
  }

  void open_stream(Stream* stream, const char* method, Task opened) {
    stream->stream = stub_.PrepareCall(&stream->context, method, status_.completions().queue());
    stream->stream->StartCall(tag([opened = std::move(opened)](bool) { opened(); }));
  }

  std::shared_ptr<Unary> call(const char* method, const std::string& request,
                              std::function<void(const Unary&)> done) {
    auto unary = std::make_shared<Unary>();
    unaries_.insert(unary);
    unary->reader = stub_.PrepareUnaryCall(&unary->context, method, to_buffer(request),
                                           status_.completions().queue());
    unary->reader->StartCall();
    unary->reader->Finish(&unary->response, &unary->status,
                          tag([this, unary, done = std::move(done)](bool) {
                            unaries_.erase(unary);
                            done(*unary);
                          }));
    return unary;
  }

  // A stream takes one write at a time. A failed write is reported by read_broker().
  void announce_next() {
    is_announcing_ = !announcements_.empty();
    if (!is_announcing_) return;
    broker_.stream->Write(to_buffer(announcements_.front()), tag([this](bool ok) {
                            if (ok) announce_next();
                          }));
    announcements_.pop_front();
  }

  void read_broker() {
    broker_.stream->Read(&broker_.message, tag([this](bool ok) {
      if (ok) return read_broker();
      events_.on_broken({ErrorCode::Unavailable, "its gRPC connection ended or is invalid"});
    }));
  }

  // Older versions of go-plugin lack this stream, so its end is not an error.
  void read_stdio() {
    stdio_.stream->Read(&stdio_.message, tag([this](bool ok) {
      wire::StdioData chunk;
      if (!ok) return;
      if (chunk.ParseFromString(from_buffer(stdio_.message))) {
        using Source = LogForwarder::Source;
        log_.feed(chunk.channel() == kStderrChannel ? Source::Stderr : Source::Stdout,
                  chunk.data());
      }
      read_stdio();
    }));
  }

  void execute(CallId id, std::size_t method, bool may_try_other) {
    Run& run = runs_.at(id);
    const auto done = [this, id, method, may_try_other](const Unary& unary) {
      if (!runs_.contains(id)) return;
      if (unary.status.ok()) method_ = method;
      if (unary.status.error_code() == grpc::StatusCode::UNIMPLEMENTED && may_try_other)
        return execute(id, 1 - method, false);
      on_executed(id, unary);
    };
    run.unary = call(kExecuteMethods.at(method), run.request, done);
  }

  void on_executed(CallId id, const Unary& unary) {
    wire::ExecuteResponse response;
    if (unary.status.ok() && response.ParseFromString(from_buffer(unary.response))) {
      return finish(
          id, Reply{std::move(*response.mutable_output()), std::move(*response.mutable_error())});
    }
    const Error error{ErrorCode::Io, unary.status.ok()
                                         ? "its response is not a valid message"
                                         : "gRPC status " +
                                               std::to_string(unary.status.error_code()) + ": " +
                                               unary.status.error_message()};
    if (unary.status.error_code() != grpc::StatusCode::UNAVAILABLE) return finish(id, fail(error));
    Run& run = runs_.at(id);
    run.timer = loop_.make_timer();
    run.timer->start(kExitStatusWait, [this, id, error] { finish(id, fail(error)); });
  }

  void finish(CallId id, Result<Reply> reply) {
    runs_.erase(id);
    events_.on_reply(id, std::move(reply));
    status_.close(id);
  }

  net::Loop& loop_;
  LogForwarder& log_;
  const SessionEvents events_;
  grpc::GenericStub stub_;
  Stream broker_;
  Stream stdio_;
  std::set<std::shared_ptr<Unary>> unaries_;
  std::map<CallId, Run> runs_;
  std::deque<std::string> announcements_;
  bool is_announcing_ = true;  // Also while the stream is being opened.
  std::uint32_t last_service_id_ = 0;
  std::size_t method_ = 0;
  StatusServer status_;  // Last: it waits for the operations that write to the members above.
};

}  // namespace

std::unique_ptr<Session> make_executor_session(SessionParts parts) {
  return std::make_unique<ExecutorSession>(std::move(parts));
}

}  // namespace dkron::plugin
