// A producer serves one run at a time. Its errors therefore belong to that run, and the message of
// a run that ends early is dropped with the producer instead of being delivered later.
#include "extensions/executor/kafka/kafka_producer.h"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "extensions/executor/config_text.h"

namespace dkron::executor {
namespace {

constexpr int kKafkaPollMs = 50;  // How often a waiting thread checks whether its run has ended.
// The time for the brokers to come back, or for another address of their names to be tried.
constexpr milliseconds kKafkaReconnectLimit{3000};
// How long before the run's timeout a message that is still queued is withdrawn.
constexpr milliseconds kKafkaWithdrawalMargin{1000};
constexpr int kKafkaNamedBrokerLimit = 8;

using KafkaMetadata =
    std::unique_ptr<const rd_kafka_metadata_t, decltype(&rd_kafka_metadata_destroy)>;

class KafkaProducer final : public BlockingConnection {
 public:
  ~KafkaProducer() override {
    if (handle_ == nullptr) return;
    drop_message();
    rd_kafka_destroy(handle_);
  }

  Result<void> open(const Config& properties) {
    std::array<char, 512> error{};
    std::unique_ptr<rd_kafka_conf_t, decltype(&rd_kafka_conf_destroy)> conf(rd_kafka_conf_new(),
                                                                            rd_kafka_conf_destroy);
    for (const auto& [name, value] : properties) {
      if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), error.data(), error.size()) !=
          RD_KAFKA_CONF_OK) {
        return invalid(fmt::format("kafka: {}", error.data()));
      }
    }
    mechanism_ = find_value(properties, "sasl.mechanisms");
    rd_kafka_conf_set_opaque(conf.get(), this);
    rd_kafka_conf_set_log_cb(conf.get(), nullptr);
    rd_kafka_conf_set_error_cb(conf.get(), on_error);
    rd_kafka_conf_set_dr_msg_cb(conf.get(), on_delivery);
    handle_ = rd_kafka_new(RD_KAFKA_PRODUCER, conf.get(), error.data(), error.size());
    if (handle_ == nullptr) return invalid(fmt::format("kafka: {}", error.data()));
    std::ignore = conf.release();  // The handle owns it.
    return {};
  }

  bool is_open() override {
    rd_kafka_poll(handle_, 0);
    return !are_brokers_down_ && fatal_error_.empty();
  }

  bool responds(milliseconds limit) override { return fetch_metadata(limit) != nullptr; }

  Result<void> produce(BlockingCall& call, const KafkaMessage& message) {
    delivery_.reset();
    last_error_.clear();
    if (auto queued = enqueue(message); !queued) return queued;
    call.set_stage(kConfirmationStage);
    if (auto reported = wait_for_delivery(call); !reported) {
      // The report about the dropped message says whether it was ever sent.
      drop_message();
      return failure(reported.error());
    }
    if (delivery_->error == RD_KAFKA_RESP_ERR__PURGE_QUEUE) return time_out(call);
    if (delivery_->error != RD_KAFKA_RESP_ERR_NO_ERROR)
      return failure({ErrorCode::Unavailable, describe(delivery_->error)});
    call.write(
        fmt::format("Result: successfully produced the message on Kafka broker\n"
                    "Topic: {}, partition: {}, offset: {}\n",
                    message.topic, delivery_->partition, delivery_->offset));
    return {};
  }

 private:
  struct Delivery {
    rd_kafka_resp_err_t error;
    bool may_be_stored;
    std::int32_t partition;
    std::int64_t offset;
  };

  Result<void> enqueue(const KafkaMessage& message) {
    // Unlike producing by name, this looks up a new topic at once rather than within a second.
    const std::unique_ptr<rd_kafka_topic_t, decltype(&rd_kafka_topic_destroy)> topic(
        rd_kafka_topic_new(handle_, message.topic.c_str(), nullptr), rd_kafka_topic_destroy);
    if (topic == nullptr) return invalid(describe(rd_kafka_last_error()));
    std::vector<rd_kafka_vu_t> parts;
    const auto add = [&parts](rd_kafka_vtype_t type) -> auto& {
      parts.emplace_back().vtype = type;
      return parts.back().u;
    };
    add(RD_KAFKA_VTYPE_RKT).rkt = topic.get();
    add(RD_KAFKA_VTYPE_MSGFLAGS).i = RD_KAFKA_MSG_F_COPY;
    add(RD_KAFKA_VTYPE_VALUE).mem = {const_cast<char*>(message.value.data()), message.value.size()};
    if (message.key)
      add(RD_KAFKA_VTYPE_KEY).mem = {const_cast<char*>(message.key->data()), message.key->size()};
    if (message.partition)
      add(RD_KAFKA_VTYPE_PARTITION).i32 = static_cast<std::int32_t>(*message.partition);
    // Before 2.12, the library frees single headers (VTYPE_HEADER) twice if it refuses the message.
    std::unique_ptr<rd_kafka_headers_t, decltype(&rd_kafka_headers_destroy)> headers(
        rd_kafka_headers_new(message.headers.size()), rd_kafka_headers_destroy);
    for (const BrokerField& header : message.headers) {
      rd_kafka_header_add(headers.get(), header.name.c_str(), -1, header.text.data(),
                          static_cast<ssize_t>(header.text.size()));
    }
    add(RD_KAFKA_VTYPE_HEADERS).headers = headers.get();
    rd_kafka_error_t* error = rd_kafka_produceva(handle_, parts.data(), parts.size());
    if (error == nullptr) {
      std::ignore = headers.release();  // The message owns them.
      return {};
    }
    const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    rd_kafka_error_destroy(error);
    return invalid(describe(code));
  }

  Result<void> wait_for_delivery(BlockingCall& call) {
    const milliseconds margin = std::min(kKafkaWithdrawalMargin, call.remaining() / 4);
    while (!delivery_) {
      if (!last_error_.empty()) {
        call.set_stage(fmt::format(
            "waiting for the confirmation ({}); the message may have been published", last_error_));
      }
      // Only the report about a withdrawn message proves that it was never sent.
      if (call.remaining() <= margin)
        rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
      if (call.is_abandoned()) return fail(ErrorCode::Canceled, "the run has ended");
      if (!fatal_error_.empty()) return fail(ErrorCode::Unavailable, "kafka: " + fatal_error_);
      const bool is_unreachable = std::exchange(are_brokers_down_, false) &&
                                  !responds(std::min(kKafkaReconnectLimit, call.remaining() / 2));
      rd_kafka_poll(handle_, is_unreachable ? 0 : kKafkaPollMs);
      if (is_unreachable && !delivery_) {
        return fail(ErrorCode::Unavailable,
                    "kafka: client has run out of available brokers to talk to: " +
                        (last_error_.empty() ? "the connection was closed" : last_error_));
      }
    }
    return {};
  }

  // Lets the timeout end a run whose message was withdrawn, and says what the message waited for.
  Result<void> time_out(BlockingCall& call) {
    if (!delivery_->may_be_stored) {
      const std::string stage = "connecting" +
                                (last_error_.empty() ? "" : " (" + last_error_ + ")") +
                                "; the message was not sent";
      call.set_stage(stage);
      call.set_stage(stage + describe_brokers(call.remaining() / 2));
    }
    call.wait_for(call.remaining());
    return failure({ErrorCode::Timeout, "kafka: timed out"});
  }

  std::string describe_brokers(milliseconds limit) {
    const KafkaMetadata metadata = fetch_metadata(limit);
    if (metadata == nullptr) return "";
    std::string text = "; check that this node can reach the advertised addresses:";
    for (int i = 0; i < std::min(metadata->broker_cnt, kKafkaNamedBrokerLimit); ++i)
      text += fmt::format(" {}:{}", metadata->brokers[i].host, metadata->brokers[i].port);
    return text;
  }

  // Null if no broker responds.
  KafkaMetadata fetch_metadata(milliseconds limit) {
    const rd_kafka_metadata_t* metadata = nullptr;
    const rd_kafka_resp_err_t error =
        rd_kafka_metadata(handle_, 0, nullptr, &metadata, static_cast<int>(limit.count()));
    return {error == RD_KAFKA_RESP_ERR_NO_ERROR ? metadata : nullptr, rd_kafka_metadata_destroy};
  }

  void drop_message() {
    rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    rd_kafka_poll(handle_, 0);
  }

  Result<void> failure(const Error& error) const {
    return !delivery_ || delivery_->may_be_stored ? fail_unconfirmed(error) : fail(error);
  }

  static std::string describe(rd_kafka_resp_err_t error) {
    if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
        error == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC ||
        error == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) {
      return "kafka server: Request was for a topic or partition that does not exist on this "
             "broker";
    }
    std::string_view text = rd_kafka_err2str(error);  // "Broker: ..." or "Local: ...".
    if (const std::size_t colon = text.find(": "); colon != std::string_view::npos)
      text.remove_prefix(colon + 2);
    return fmt::format("{}: {}", error > 0 ? "kafka server" : "kafka", text);
  }

  // The callbacks run inside rd_kafka_poll().
  static void on_error(rd_kafka_t*, int error, const char* reason, void* opaque) noexcept {
    auto& self = *static_cast<KafkaProducer*>(opaque);
    if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
      self.are_brokers_down_ = true;
    } else if (error == RD_KAFKA_RESP_ERR__AUTHENTICATION) {
      self.fatal_error_ = explain_kafka_login(reason, self.mechanism_, kafka_library_version());
    } else if (error == RD_KAFKA_RESP_ERR__FATAL) {
      self.fatal_error_ = reason;
    } else {
      self.last_error_ = reason;
    }
  }

  static void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) noexcept {
    static_cast<KafkaProducer*>(opaque)->delivery_ = Delivery{
        message->err, rd_kafka_message_status(message) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED,
        message->partition, message->offset};
  }

  rd_kafka_t* handle_ = nullptr;
  std::string mechanism_;
  std::optional<Delivery> delivery_;
  bool are_brokers_down_ = false;
  std::string last_error_;
  std::string fatal_error_;
};

}  // namespace

int kafka_library_version() {
  return rd_kafka_version() >> 8;
}

std::string explain_kafka_login(std::string_view reason, std::string_view mechanism,
                                int library_version) {
  const bool may_be_nonce = library_version < 0x020601 && mechanism.starts_with("SCRAM") &&
                            reason.contains("SASL authentication error");
  if (!may_be_nonce) return std::string(reason);
  return fmt::format(
      "{}; the password may be correct: this node has librdkafka {}.{}.{}, whose SCRAM nonce Kafka "
      "4 refuses. Use dkron's image, .tar.gz or .rpm, or install librdkafka 2.6.1 or later",
      reason, library_version >> 16, library_version >> 8 & 0xff, library_version & 0xff);
}

ConnectResult open_kafka_producer(const Config& properties) {
  auto producer = std::make_unique<KafkaProducer>();
  if (auto opened = producer->open(properties); !opened) return fail(std::move(opened.error()));
  return producer;
}

Result<void> produce_to_kafka(BlockingCall& call, BlockingConnection& producer,
                              const KafkaMessage& message) {
  return static_cast<KafkaProducer&>(producer).produce(call, message);
}

}  // namespace dkron::executor
