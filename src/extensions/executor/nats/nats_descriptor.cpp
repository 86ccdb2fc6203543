// The settings of the nats executor.
#include <algorithm>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/nats/nats_client.h"

namespace dkron::executor {
namespace {

constexpr std::uint16_t kNatsPort = 4222;
constexpr TlsSettings kNatsTls{.keeps_system_cas = true};

std::vector<Setting> nats_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"url", "URL", Text, Required,
       "The servers, such as nats://host:4222 or tls://host:4222, separated by commas.", "", false,
       "servers server"},
      {"subject", "Subject", Text, Required, "The subject to publish to.", "", false, "topic"},
      {"message", "Message", MultilineText, Common, "The message's payload.", "", false,
       "body data payload"},
      {"jetstream", "JetStream", Boolean, Common, "Wait until a stream has stored the message.",
       "false"},
      {"request", "Wait for a reply", Boolean, Rare,
       "Send a request, and add the first reply to the output.", "false"},
      {"headers", "Headers", Text, Rare, R"(Message headers as JSON, such as {"Source": "cron"}.)"},
      {"userName", "User name", Text, Rare, "The user name. It overrides one in the URL.", "",
       false, "user"},
      {"password", "Password", Text, Rare, "The user's password.", "", true},
      {"token", "Authentication token", Text, Rare, "A token, instead of a user name.", "", true},
      file_setting("credsFile", "Credentials file", "A file with a user's JWT and NKey seed."),
      {"nkey", "Public NKey", Text, Rare, "The public key that belongs to nkeyFile."},
      file_setting("nkeyFile", "NKey seed file", "A file with a user's NKey seed."),
  };
}

Result<NatsServers> read_nats_servers(const RunContext& context, std::vector<std::string>* hidden) {
  const Config& config = context.config;
  const auto items = read_servers(config, "url");
  if (!items) return fail(items.error());
  NatsServers servers;
  for (const std::string& item : *items) {
    auto url = parse_broker_url(item);
    if (!url) return fail(url.error());
    if (!url->scheme.empty() && url->scheme != "nats" && url->scheme != "tls" &&
        url->scheme != "tcp")
      return invalid("url: use nats:// or tls://; WebSocket is not supported");
    if (url->port == 0) url->port = kNatsPort;
    if (url->user && context.secrets.config.contains("url"))
      hidden->push_back(url->password.value_or(*url->user));
    servers.urls.push_back(std::move(*url));
  }
  servers.user = find_value(config, "userName");
  servers.password = find_value(config, "password");
  servers.token = find_value(config, "token");
  servers.credentials_file = find_value(config, "credsFile");
  servers.nkey = find_value(config, "nkey");
  servers.nkey_file = find_value(config, "nkeyFile");
  servers.ca_file = find_value(config, "tlsCAFile");
  servers.certificate_file = find_value(config, "tlsCertFile");
  servers.key_file = find_value(config, "tlsKeyFile");
  servers.skips_verification = read_flag(config, "tlsInsecureSkipVerify");
  int methods = 0;
  for (const char* key : {"userName", "token", "credsFile", "nkeyFile"})
    methods += find_value(config, key).empty() ? 0 : 1;
  if (methods > 1) return invalid("set only one of userName, token, credsFile and nkeyFile");
  if (auto paired = check_pair(config, "nkey", "nkeyFile"); !paired) return fail(paired.error());
  if (auto paired = check_pair(config, "tlsCertFile", "tlsKeyFile"); !paired)
    return fail(paired.error());
  return servers;
}

// The protocol is made of lines, so a blank or a line break would change the command.
Result<NatsMessage> read_nats_message(const RunContext& context, std::vector<std::string>* hidden) {
  const Config& config = context.config;
  const auto ends_word = [](unsigned char c) { return c <= ' '; };
  const auto ends_line = [](char c) { return c == '\r' || c == '\n' || c == '\0'; };
  NatsMessage message;
  message.subject = find_value(config, "subject");
  if (message.subject.empty()) return invalid("subject is empty");
  if (std::ranges::any_of(message.subject, ends_word))
    return invalid("subject must not contain blanks or control characters");
  if (read_flag(config, "jetstream")) message.mode = NatsMessage::Mode::JetStream;
  if (read_flag(config, "request")) {
    if (read_flag(config, "jetstream")) return invalid("set either jetstream or request, not both");
    message.mode = NatsMessage::Mode::Request;
  }
  auto headers = read_fields(context, "headers", hidden);
  if (!headers) return fail(headers.error());
  message.headers = std::move(*headers);
  for (const BrokerField& header : message.headers) {
    if (std::ranges::any_of(header.name, ends_word) || header.name.contains(':') ||
        std::ranges::any_of(header.text, ends_line)) {
      return invalid("headers: names must not contain blanks or colons, nor values line breaks");
    }
  }
  message.body = message_body(context, find_value(config, "message"));
  message.id = deduplication_key(context);
  return message;
}

Result<BlockingWork> plan_nats(const RunContext& context) {
  BlockingWork work;
  auto servers = read_nats_servers(context, &work.hidden);
  if (!servers) return fail(servers.error());
  auto message = read_nats_message(context, &work.hidden);
  if (!message) return fail(message.error());
  work.destination = join_settings(
      context.config, {"url", "userName", "password", "token", "credsFile", "nkey", "nkeyFile",
                       "tlsCAFile", "tlsCertFile", "tlsKeyFile", "tlsInsecureSkipVerify"});
  // A slow subscriber must not hold up other jobs that use the same server.
  if (message->mode == NatsMessage::Mode::Request) work.destination += message->subject;
  work.connect = [own = std::move(*servers)](BlockingCall& call) {
    return connect_to_nats(call, own);
  };
  work.perform = [own = std::move(*message)](BlockingCall& call, BlockingConnection& connection) {
    return publish_to_nats(call, connection, own);
  };
  return work;
}

std::vector<std::string> nats_warnings(const Config& config) {
  if (find_value(config, "password").empty() || !find_value(config, "userName").empty()) return {};
  return {"password is ignored without userName; set both"};
}

}  // namespace

Descriptor nats_descriptor(TaskLoop& loop) {
  return make_broker_descriptor(loop,
                                {.name = "nats",
                                 .make = {},
                                 .settings = with_tls_settings(kNatsTls, nats_settings()),
                                 .secret_examples = {{"headers", "{}"},
                                                     {"message", "text"},
                                                     {"password", "secret"},
                                                     {"token", "secret"},
                                                     {"url", "nats://example.com"},
                                                     {"userName", "user"}},
                                 .warnings = nats_warnings},
                                "10s", plan_nats);
}

}  // namespace dkron::executor
