// A connection has one channel, with at most one unconfirmed message. Most calls of the library
// have no time limit; they end when the adapter shuts the socket down.
#include "extensions/executor/rabbitmq/rabbitmq_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "extensions/executor/rabbitmq/rabbitmq_socket.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

constexpr amqp_channel_t kRabbitChannel = 1;
constexpr milliseconds kRabbitCloseLimit{500};

timeval to_amqp_time(milliseconds time) {
  return {time.count() / 1000, time.count() % 1000 * 1000};
}

amqp_bytes_t to_amqp_bytes(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

std::string_view from_amqp_bytes(amqp_bytes_t bytes) {
  return {static_cast<const char*>(bytes.bytes), bytes.len};
}

// It points into the fields.
class AmqpTable {
 public:
  explicit AmqpTable(const std::vector<BrokerField>& fields) {
    for (const BrokerField& field : fields) {
      amqp_table_entry_t& entry = entries_.emplace_back();
      entry.key = to_amqp_bytes(field.name);
      if (const auto* whole = std::get_if<std::int64_t>(&field.value)) {
        entry.value.kind = AMQP_FIELD_KIND_I64;
        entry.value.value.i64 = *whole;
      } else if (const auto* real = std::get_if<double>(&field.value)) {
        entry.value.kind = AMQP_FIELD_KIND_F64;
        entry.value.value.f64 = *real;
      } else if (const auto* flag = std::get_if<bool>(&field.value)) {
        entry.value.kind = AMQP_FIELD_KIND_BOOLEAN;
        entry.value.value.boolean = *flag ? 1 : 0;
      } else {
        entry.value.kind = AMQP_FIELD_KIND_UTF8;
        entry.value.value.bytes = to_amqp_bytes(field.text);
      }
    }
  }
  amqp_table_t get() { return {static_cast<int>(entries_.size()), entries_.data()}; }

 private:
  std::vector<amqp_table_entry_t> entries_;
};

amqp_basic_properties_t to_amqp_properties(const RabbitMessage& message, amqp_table_t headers) {
  amqp_basic_properties_t properties{};
  const auto set_text = [&properties](amqp_flags_t flag, amqp_bytes_t* field,
                                      std::string_view text) {
    *field = to_amqp_bytes(text);
    if (!text.empty()) properties._flags |= flag;
  };
  set_text(AMQP_BASIC_CONTENT_TYPE_FLAG, &properties.content_type, message.content_type);
  set_text(AMQP_BASIC_MESSAGE_ID_FLAG, &properties.message_id, message.id);
  set_text(AMQP_BASIC_CORRELATION_ID_FLAG, &properties.correlation_id, message.correlation_id);
  set_text(AMQP_BASIC_EXPIRATION_FLAG, &properties.expiration, message.expiration);
  properties.delivery_mode = message.delivery_mode;
  if (message.delivery_mode != 0) properties._flags |= AMQP_BASIC_DELIVERY_MODE_FLAG;
  properties.priority = message.priority;
  if (message.priority != 0) properties._flags |= AMQP_BASIC_PRIORITY_FLAG;
  properties.headers = headers;
  if (headers.num_entries != 0) properties._flags |= AMQP_BASIC_HEADERS_FLAG;
  return properties;
}

// In the words of Dkron 4's client library.
std::unexpected<Error> amqp_exception(int code, std::string_view reason) {
  return fail(ErrorCode::Unavailable,
              fmt::format("Exception ({}) Reason: {}", code, go::quote(reason)));
}

class RabbitConnection final : public BlockingConnection {
 public:
  ~RabbitConnection() override {
    if (state_ == nullptr) return;
    if (can_close_) {
      timeval limit = to_amqp_time(kRabbitCloseLimit);
      amqp_set_rpc_timeout(state_, &limit);
      amqp_connection_close(state_, AMQP_REPLY_SUCCESS);
    }
    amqp_destroy_connection(state_);
  }

  Result<void> open(BlockingCall& call, const RabbitServer& server) {
    state_ = amqp_new_connection();
    if (state_ == nullptr) return library_failure(AMQP_STATUS_NO_MEMORY);
    timeval limit = to_amqp_time(std::min(server.connect_limit, call.remaining()));
    if (auto opened = open_rabbit_socket(state_, server, limit); !opened) return opened;
    call.watch_socket(amqp_get_sockfd(state_));
    amqp_set_handshake_timeout(state_, &limit);
    if (auto accepted = log_in(server); !accepted) return accepted;
    can_close_ = true;
    amqp_channel_open(state_, kRabbitChannel);
    if (auto opened = check(amqp_get_rpc_reply(state_)); !opened) return opened;
    confirms_ = server.confirms;
    if (!confirms_) return {};
    amqp_confirm_select(state_, kRabbitChannel);
    return check(amqp_get_rpc_reply(state_));
  }

  // The server sends nothing to an idle connection but heartbeats, which the library consumes, and
  // the notice that it closes.
  bool is_open() override {
    amqp_frame_t frame;
    timeval now{};
    can_close_ = amqp_simple_wait_frame_noblock(state_, &frame, &now) == AMQP_STATUS_TIMEOUT;
    return can_close_;
  }

  bool responds(milliseconds limit) override {
    timeval time = to_amqp_time(limit);
    amqp_set_rpc_timeout(state_, &time);
    const bool has_responded = round_trip().has_value();
    amqp_set_rpc_timeout(state_, nullptr);
    return has_responded;
  }

  Result<void> publish(BlockingCall& call, const RabbitMessage& message) {
    call.watch_socket(amqp_get_sockfd(state_));
    amqp_maybe_release_buffers(state_);
    if (message.queue) {
      call.set_stage("declaring the queue");
      if (auto declared = declare(*message.queue); !declared) return declared;
    }
    call.set_stage(kConfirmationStage);
    if (auto sent = send(message); !sent) {
      if (is_lost_) return fail_unconfirmed(sent.error());
      return sent;
    }
    call.write("Result: message published\n");
    return {};
  }

 private:
  Result<void> send(const RabbitMessage& message) {
    AmqpTable headers(message.headers);
    const amqp_basic_properties_t properties = to_amqp_properties(message, headers.get());
    const int status = amqp_basic_publish(
        state_, kRabbitChannel, to_amqp_bytes(message.exchange), to_amqp_bytes(message.routing_key),
        message.is_mandatory ? 1 : 0, 0, &properties, to_amqp_bytes(message.body));
    if (status != AMQP_STATUS_OK) return library_failure(status);
    // Without confirms, the round trip keeps this message's error from hitting the next run.
    return confirms_ ? wait_for_confirm() : round_trip();
  }

  Result<void> log_in(const RabbitServer& server) {
    const BrokerUrl& url = server.url;
    // With EXTERNAL, the library reads only the first of the two strings, as the identity.
    const amqp_rpc_reply_t reply =
        amqp_login(state_, url.path.c_str(), server.channel_limit, AMQP_DEFAULT_FRAME_SIZE,
                   server.heartbeat_seconds,
                   server.uses_external_auth ? AMQP_SASL_METHOD_EXTERNAL : AMQP_SASL_METHOD_PLAIN,
                   url.user->c_str(), url.password->c_str());
    if (reply.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION ||
        reply.reply.id != AMQP_CONNECTION_CLOSE_METHOD) {
      return check(reply);
    }
    const auto* close = static_cast<const amqp_connection_close_t*>(reply.reply.decoded);
    if (close->reply_code == AMQP_ACCESS_REFUSED)
      return amqp_exception(AMQP_ACCESS_REFUSED, "username or password not allowed");
    return check(reply);
  }

  Result<void> declare(const RabbitQueue& queue) {
    AmqpTable arguments(queue.arguments);
    amqp_queue_declare(state_, kRabbitChannel, to_amqp_bytes(queue.name), 0,
                       queue.is_durable ? 1 : 0, queue.is_exclusive ? 1 : 0,
                       queue.is_auto_delete ? 1 : 0, arguments.get());
    return check(amqp_get_rpc_reply(state_));
  }

  // A prefetch limit has no effect on a channel that does not consume.
  Result<void> round_trip() {
    amqp_basic_qos(state_, kRabbitChannel, 0, 0, 0);
    return check(amqp_get_rpc_reply(state_));
  }

  // An unroutable message is returned first and then acknowledged.
  Result<void> wait_for_confirm() {
    for (;;) {
      amqp_frame_t frame;
      if (const int status = amqp_simple_wait_frame(state_, &frame); status != AMQP_STATUS_OK)
        return library_failure(status);
      if (frame.frame_type != AMQP_FRAME_METHOD) continue;
      const amqp_method_t& method = frame.payload.method;
      if (method.id == AMQP_BASIC_ACK_METHOD) return {};
      return server_failure(method);
    }
  }

  Result<void> check(const amqp_rpc_reply_t& reply) {
    if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
    if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION) return server_failure(reply.reply);
    return library_failure(reply.library_error);
  }

  Result<void> library_failure(int status) {
    can_close_ = false;
    is_lost_ = true;
    return fail(ErrorCode::Unavailable,
                fmt::format("rabbitmq: the connection failed: {}", amqp_error_string2(status)));
  }

  Result<void> server_failure(const amqp_method_t& method) {
    if (method.id == AMQP_CONNECTION_CLOSE_METHOD) {
      is_lost_ = true;
      const auto* close = static_cast<const amqp_connection_close_t*>(method.decoded);
      return amqp_exception(close->reply_code, from_amqp_bytes(close->reply_text));
    }
    if (method.id == AMQP_CHANNEL_CLOSE_METHOD) {
      const auto* close = static_cast<const amqp_channel_close_t*>(method.decoded);
      return amqp_exception(close->reply_code, from_amqp_bytes(close->reply_text));
    }
    if (method.id == AMQP_BASIC_RETURN_METHOD) {
      const auto* returned = static_cast<const amqp_basic_return_t*>(method.decoded);
      return fail(ErrorCode::NotFound, fmt::format("message returned: {} {}", returned->reply_code,
                                                   from_amqp_bytes(returned->reply_text)));
    }
    if (method.id == AMQP_BASIC_NACK_METHOD)
      return fail(ErrorCode::Unavailable, "message rejected by the server; the queue may be full");
    return fail(ErrorCode::Corrupt, fmt::format("rabbitmq: unexpected method {:#x}", method.id));
  }

  amqp_connection_state_t state_ = nullptr;
  bool confirms_ = false;
  bool can_close_ = false;  // Whether the server would respond to an orderly close.
  bool is_lost_ = false;    // The connection has failed, or the server has closed it.
};

}  // namespace

ConnectResult connect_to_rabbitmq(BlockingCall& call, const RabbitServer& server) {
  auto connection = std::make_unique<RabbitConnection>();
  if (auto opened = connection->open(call, server); !opened) return fail(std::move(opened.error()));
  return connection;
}

Result<void> publish_to_rabbitmq(BlockingCall& call, BlockingConnection& connection,
                                 const RabbitMessage& message) {
  return static_cast<RabbitConnection&>(connection).publish(call, message);
}

}  // namespace dkron::executor
