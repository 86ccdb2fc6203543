// The session with a processor plugin: net/rpc over yamux.
//
// The host opens the streams for control, standard output and standard error, in this order. It
// then asks for the processor and receives a number. It writes that number to a fourth stream (32
// bits, little endian), and once the plugin has echoed it, that stream carries the calls.
#include <sys/socket.h>

#include <utility>

#include "extensions/plugin/net_rpc.h"
#include "extensions/plugin/session.h"
#include "extensions/plugin/sockets.h"
#include "extensions/plugin/yamux.h"

namespace dkron::plugin {
namespace {

constexpr Duration kSendRetry = milliseconds(2);

class ProcessorSession final : public Session {
 public:
  explicit ProcessorSession(SessionParts parts)
      : log_(parts.log),
        events_(std::move(parts.events)),
        send_timer_(parts.loop.make_timer()),
        socket_(parts.loop, std::move(parts.connection), [this](int fd) { return receive(fd); }) {
    send(control_id_, control_.dispense(0));
  }

  Result<void> start(CallId id, const Request& request) override {
    send(calls_id_, calls_.process(id, request.execution, request.config));
    return {};
  }
  void abandon(CallId) override {}
  void ping() override { send(control_id_, control_.control(++sequence_, "Control.Ping")); }
  void quit() override { send(control_id_, control_.control(++sequence_, "Control.Quit")); }

 private:
  void send(std::uint32_t stream_id, std::string_view bytes) {
    yamux_.write(stream_id, bytes);
    flush();
  }

  // A closed socket is noticed by receive().
  void flush() {
    std::string& output = yamux_.output();
    if (output.empty()) return;
    const ssize_t sent = ::send(socket_.fd(), output.data(), output.size(), MSG_NOSIGNAL);
    if (sent > 0) output.erase(0, static_cast<std::size_t>(sent));
    if (!output.empty()) send_timer_->start(kSendRetry, [this] { flush(); });
  }

  bool receive(int fd) {
    const auto bytes = read_some(fd);
    const Result<void> fed =
        bytes ? yamux_.feed(*bytes, std::bind_front(&ProcessorSession::on_data, this))
              : fail(ErrorCode::Unavailable, "it closed the connection");
    flush();
    if (!fed) events_.on_broken(fed.error());
    return fed.has_value();
  }

  Result<void> on_data(std::uint32_t stream_id, std::string_view bytes) {
    if (stream_id == control_id_) return on_control(bytes);
    if (stream_id == calls_id_) return on_calls(bytes);
    using Source = LogForwarder::Source;
    if (stream_id == stdout_id_) log_.feed(Source::Stdout, bytes);
    if (stream_id == stderr_id_) log_.feed(Source::Stderr, bytes);
    return {};
  }

  Result<void> on_control(std::string_view bytes) {
    const auto responses = control_.feed(bytes);
    if (!responses) return fail(responses.error());
    for (const NetRpc::Response& response : *responses) {
      if (calls_id_ != 0) {
        if (awaited_echo_.empty()) events_.on_alive();
        continue;
      }
      if (!response.error.empty()) return invalid("it does not serve a processor");
      for (int shift = 0; shift < 32; shift += 8)
        awaited_echo_ += static_cast<char>(response.reply.number >> shift);
      calls_id_ = yamux_.open();
      yamux_.write(calls_id_, awaited_echo_);
    }
    return {};
  }

  Result<void> on_calls(std::string_view bytes) {
    if (!awaited_echo_.empty()) {
      const std::string_view echo = bytes.substr(0, awaited_echo_.size());
      if (!awaited_echo_.starts_with(echo)) return invalid("it confirmed the wrong stream");
      awaited_echo_.erase(0, echo.size());
      bytes.remove_prefix(echo.size());
      if (awaited_echo_.empty()) events_.on_alive();
    }
    auto responses = calls_.feed(bytes);
    if (!responses) return fail(responses.error());
    for (NetRpc::Response& response : *responses) {
      events_.on_reply(response.sequence,
                       Reply{response.reply["Output"].text, std::move(response.error)});
    }
    return {};
  }

  LogForwarder& log_;
  const SessionEvents events_;
  Yamux yamux_;
  const std::uint32_t control_id_ = yamux_.open();
  const std::uint32_t stdout_id_ = yamux_.open();
  const std::uint32_t stderr_id_ = yamux_.open();
  std::uint32_t calls_id_ = 0;
  NetRpc control_;
  NetRpc calls_;
  std::uint64_t sequence_ = 0;
  std::string awaited_echo_;
  std::unique_ptr<Timer> send_timer_;
  ReadWatch socket_;
};

}  // namespace

std::unique_ptr<Session> make_processor_session(SessionParts parts) {
  return std::make_unique<ProcessorSession>(std::move(parts));
}

}  // namespace dkron::plugin
