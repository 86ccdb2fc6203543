// The settings of the rabbitmq executor.
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/rabbitmq/rabbitmq_client.h"

namespace dkron::executor {
namespace {

constexpr TlsSettings kRabbitTls{"tls.ca_file", "tls.cert_file", "tls.key_file",
                                 "tls.insecure_skip_verify"};

std::vector<Setting> rabbitmq_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"url", "URL", Text, Required,
       "The server, as amqp://user:password@host:5672/vhost, or with amqps for TLS.", "", false,
       "uri", Setting::Files::UrlQuery},
      {"queue.name", "Queue name", Text, Required,
       "The queue, which is also the routing key unless routing_key is set.", "", false, "queue"},
      {"message.body", "Message", MultilineText, Common, "The message as text.", "", false,
       "message body text payload"},
      {"exchange", "Exchange", Text, Common,
       "The exchange to publish to. The default exchange routes by queue name."},
      {"routing_key", "Routing key", Text, Rare, "The routing key, instead of the queue's name."},
      {"queue.create", "Declare the queue", Text, Rare,
       "Set this to true to create the queue if it is missing. Any value but false counts as "
       "true."},
      {"queue.durable", "Durable queue", Boolean, Rare,
       "Declare a queue that survives a restart of the server.", "false"},
      {"queue.auto_delete", "Auto-delete queue", Boolean, Rare,
       "Declare a queue that is deleted when its last consumer leaves.", "false"},
      {"queue.exclusive", "Exclusive queue", Boolean, Rare,
       "Declare a queue that is deleted when the run ends.", "false"},
      {"queue.arguments", "Queue arguments", Text, Rare,
       R"(The declared queue's arguments as JSON, such as {"x-queue-type": "quorum"}.)"},
      {"message.base64Body", "Message in Base64", Text, Rare, "The message, encoded in Base64."},
      {"message.base64", "Message in Base64 (alias)", Text, Rare,
       "Another name for message.base64Body."},
      {"message.content_type", "Content type", Text, Rare, "The message's MIME type.",
       "text/plain"},
      {"message.delivery_mode", "Delivery mode", Integer, Rare,
       "2 makes the message persistent. With 0 or 1, it is transient.", "2"},
      {"message.messageId", "Message ID", Text, Rare,
       "The message's ID. The default is the value of DKRON_RUN_ID."},
      {"message.correlation_id", "Correlation ID", Text, Rare, "The message's correlation ID."},
      {"message.headers", "Headers", Text, Rare,
       R"(Message headers as JSON, such as {"source": "cron"}.)"},
      {"message.priority", "Message priority", Integer, Rare, "A priority from 0 to 255."},
      {"message.expiration", "Message expiration", Integer, Rare,
       "The message's time to live, in milliseconds."},
      {"confirm", "Publisher confirms", Boolean, Rare,
       "Wait until the server has taken responsibility for the message.", "true"},
      {"mandatory", "Require a queue", Boolean, Rare,
       "Fail if the message reaches no queue. This needs publisher confirms.", "true"},
      {"tls.server_name", "TLS server name", Text, Rare,
       "The name in the server's certificate, if it is not the URL's host."},
  };
}

Result<BlockingWork> plan_rabbitmq(const RunContext& context) {
  BlockingWork work;
  auto server = read_rabbit_server(context, &work.hidden);
  if (!server) return fail(server.error());
  auto message = read_rabbit_message(context, &work.hidden);
  if (!message) return fail(message.error());
  work.destination = join_settings(
      context.config, {"url", "confirm", "tls.ca_file", "tls.cert_file", "tls.key_file",
                       "tls.server_name", "tls.insecure_skip_verify"});
  // An exclusive queue is locked for as long as its connection exists.
  work.keeps_connection = !message->queue || !message->queue->is_exclusive;
  work.connect = [own = std::move(*server)](BlockingCall& call) {
    return connect_to_rabbitmq(call, own);
  };
  work.perform = [own = std::move(*message)](BlockingCall& call, BlockingConnection& connection) {
    return publish_to_rabbitmq(call, connection, own);
  };
  return work;
}

std::vector<std::string> rabbitmq_warnings(const Config& config) {
  if (config.contains("queue.create") || find_value(config, "queue.arguments").empty()) return {};
  return {"queue.arguments is ignored unless the job declares the queue; set queue.create to true"};
}

}  // namespace

Descriptor rabbitmq_descriptor(TaskLoop& loop) {
  return make_broker_descriptor(loop,
                                {.name = "rabbitmq",
                                 .make = {},
                                 .settings = with_tls_settings(kRabbitTls, rabbitmq_settings()),
                                 .secret_examples = {{"message.base64", "AAAA"},
                                                     {"message.base64Body", "AAAA"},
                                                     {"message.body", "text"},
                                                     {"message.headers", "{}"},
                                                     {"url", "amqps://example.com"}},
                                 .warnings = rabbitmq_warnings},
                                "30s", plan_rabbitmq);
}

}  // namespace dkron::executor
