#include "extensions/executor/rabbitmq/rabbitmq_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "extensions/executor/config_text.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http.h"

namespace dkron::executor {
namespace {

constexpr std::uint16_t kAmqpPort = 5672;
constexpr std::uint16_t kAmqpsPort = 5671;

Result<void> read_rabbit_query(RabbitServer* server) {
  Config query;
  std::vector<std::string> mechanisms;
  for (const auto& parameter : net::parse_query(server->url.query)) {
    query.emplace(parameter.name, parameter.value);
    if (parameter.name == "auth_mechanism") mechanisms.push_back(ascii_lower(parameter.value));
  }
  const auto usable = std::ranges::find_if(
      mechanisms, [](const std::string& name) { return name == "plain" || name == "external"; });
  if (usable == mechanisms.end() && !mechanisms.empty())
    return invalid("url: auth_mechanism: use plain or external");
  server->uses_external_auth = usable != mechanisms.end() && *usable == "external";

  const auto heartbeat = read_number(query, "heartbeat", std::numeric_limits<std::uint16_t>::max());
  const auto channels =
      read_number(query, "channel_max", std::numeric_limits<std::uint16_t>::max());
  const auto limit = read_number(query, "connection_timeout", std::numeric_limits<int>::max());
  for (const auto* number : {&heartbeat, &channels, &limit}) {
    if (!*number) return invalid(std::string("url: ").append(number->error().message));
  }
  server->heartbeat_seconds = static_cast<int>(heartbeat->value_or(0));
  server->channel_limit = static_cast<int>(channels->value_or(0));
  if (limit->value_or(0) > 0) server->connect_limit = milliseconds(**limit);
  server->ca_file = find_value(query, "cacertfile");
  server->certificate_file = find_value(query, "certfile");
  server->key_file = find_value(query, "keyfile");
  server->server_name = find_value(query, "server_name_indication");
  return {};
}

Result<void> read_rabbit_tls(const Config& config, RabbitServer* server) {
  for (const auto& [key, field] : {std::pair("tls.ca_file", &server->ca_file),
                                   std::pair("tls.cert_file", &server->certificate_file),
                                   std::pair("tls.key_file", &server->key_file),
                                   std::pair("tls.server_name", &server->server_name)}) {
    const std::string_view value = find_value(config, key);
    if (value.empty()) continue;
    // An example stands in for a secret URL when the job is checked, and it has this scheme.
    if (server->url.scheme != "amqps")
      return invalid(std::string(key).append(" needs TLS; begin the url with amqps://"));
    *field = value;
  }
  server->skips_verification = read_flag(config, "tls.insecure_skip_verify");
  if (server->url.scheme == "amqps" && server->certificate_file.empty() != server->key_file.empty())
    return invalid("set both the client certificate and its key, or neither");
  return {};
}

Result<std::string> read_rabbit_body(const RunContext& context, std::vector<std::string>* hidden) {
  const Config& config = context.config;
  const std::string_view text = find_value(config, "message.body");
  // Dkron 4 documents the second name, but reads only the first.
  const std::string key =
      config.contains("message.base64Body") ? "message.base64Body" : "message.base64";
  const std::string_view encoded = find_value(config, key);
  if (!text.empty() && !encoded.empty())
    return invalid("RabbitMQ message.body and " + key + " are both set");
  // Dkron differs: an empty message.base64Body makes it send an empty message instead of the text.
  if (encoded.empty()) return message_body(context, text);
  const auto decoded = decode_base64(encoded);
  if (!decoded) return fail(decoded.error());
  if (context.secrets.config.contains(key)) hidden->push_back(*decoded);
  return message_body(context, *decoded);
}

Result<void> read_rabbit_properties(const RunContext& context, RabbitMessage* message) {
  const Config& config = context.config;
  const std::string_view mode = find_value(config, "message.delivery_mode");
  const auto mode_number = read_number(config, "message.delivery_mode", 255);
  if (!mode_number) {
    return invalid(fmt::format(
        "strconv.ParseUint: parsing {}: {}; set message.delivery_mode to 1 or 2",
        go::quote(mode.substr(0, 64)),
        std::ranges::all_of(mode, go::is_digit) ? "value out of range" : "invalid syntax"));
  }
  const auto priority = read_number(config, "message.priority", 255);
  if (!priority) return fail(priority.error());
  const auto expiration =
      read_number(config, "message.expiration", std::numeric_limits<std::uint32_t>::max());
  if (!expiration) return fail(expiration.error());
  message->delivery_mode = static_cast<std::uint8_t>(mode_number->value_or(2));
  message->priority = static_cast<std::uint8_t>(priority->value_or(0));
  if (*expiration) message->expiration = std::to_string(**expiration);
  message->content_type = find_value(config, "message.content_type");
  if (message->content_type.empty()) message->content_type = "text/plain";
  message->id = find_value(config, "message.messageId");
  if (message->id.empty()) message->id = deduplication_key(context);
  message->correlation_id = find_value(config, "message.correlation_id");
  return {};
}

}  // namespace

Result<RabbitServer> read_rabbit_server(const RunContext& context,
                                        std::vector<std::string>* hidden) {
  if (context.config.empty()) return invalid("RabbitMQ config is empty");
  const std::string_view text = find_value(context.config, "url");
  if (text.empty()) return invalid("RabbitMQ url is empty");
  if (text.contains(' ')) return invalid("URI must not contain whitespace");
  auto url = parse_broker_url(text);
  if (!url) return fail(url.error());
  if (url->scheme != "amqp" && url->scheme != "amqps")
    return invalid("AMQP scheme must be either 'amqp://' or 'amqps://'");
  if (url->password && context.secrets.config.contains("url")) hidden->push_back(*url->password);
  if (url->port == 0) url->port = url->scheme == "amqps" ? kAmqpsPort : kAmqpPort;
  if (!url->user) url->user = "guest";
  if (!url->password) url->password = "guest";
  if (url->path.empty()) url->path = "/";
  if (url->path.size() > kShortTextBytes)
    return invalid(fmt::format("url: the virtual host is longer than {} bytes", kShortTextBytes));
  RabbitServer server;
  server.url = std::move(*url);
  server.confirms = read_flag(context.config, "confirm", true);
  if (auto read = read_rabbit_query(&server); !read) return fail(read.error());
  if (auto read = read_rabbit_tls(context.config, &server); !read) return fail(read.error());
  return server;
}

Result<RabbitMessage> read_rabbit_message(const RunContext& context,
                                          std::vector<std::string>* hidden) {
  const Config& config = context.config;
  for (const char* key : {"queue.name", "exchange", "routing_key", "message.content_type",
                          "message.messageId", "message.correlation_id"}) {
    if (find_value(config, key).size() > kShortTextBytes)
      return invalid(fmt::format("{} is longer than {} bytes", key, kShortTextBytes));
  }
  RabbitMessage message;
  const std::string_view queue = find_value(config, "queue.name");
  const std::string_view routing_key = find_value(config, "routing_key");
  const bool declares =
      config.contains("queue.create") && go::parse_bool(config.at("queue.create")).value_or(true);
  if (queue.empty() && (declares || routing_key.empty()))
    return invalid("RabbitMQ queue name is empty");
  if (declares) {
    auto arguments = read_fields(context, "queue.arguments", hidden);
    if (!arguments) return fail(arguments.error());
    message.queue = RabbitQueue{std::string(queue), read_flag(config, "queue.durable"),
                                read_flag(config, "queue.auto_delete"),
                                read_flag(config, "queue.exclusive"), std::move(*arguments)};
  }
  message.routing_key = routing_key.empty() ? queue : routing_key;
  // The management UI shows the default exchange under this name, and Dkron 4's example uses it.
  if (find_value(config, "exchange") != "amq.default")
    message.exchange = find_value(config, "exchange");
  message.is_mandatory = read_flag(config, "confirm", true) && read_flag(config, "mandatory", true);
  auto body = read_rabbit_body(context, hidden);
  if (!body) return fail(body.error());
  message.body = std::move(*body);
  auto headers = read_fields(context, "message.headers", hidden);
  if (!headers) return fail(headers.error());
  message.headers = std::move(*headers);
  if (auto read = read_rabbit_properties(context, &message); !read) return fail(read.error());
  return message;
}

}  // namespace dkron::executor
