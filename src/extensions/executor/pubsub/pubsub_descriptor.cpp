// The settings of the gcppubsub executor.
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/pubsub/pubsub_client.h"
#include "extensions/executor/pubsub/pubsub_endpoint.h"

namespace dkron::executor {
namespace {

std::vector<Setting> pubsub_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"project", "Project", Text, Required, "The ID of the Google Cloud project.", "", false,
       "project_id projectId"},
      {"topic", "Topic", Text, Required, "The topic's ID, without its path."},
      {"data", "Data in Base64", Text, Common,
       "The message's data, encoded in Base64. Set this, attributes or both.", "", false,
       "message body payload"},
      {"attributes", "Attributes", Text, Common,
       R"(The message's attributes as JSON with string values, such as {"source": "cron"}.)", "",
       false, "headers"},
      {"orderingKey", "Ordering key", Text, Rare,
       "A subscription with message ordering receives the messages of one key in order."},
      file_setting("credentialsFile", "Credentials file",
                   "A file on the node with a service account key or a user's credentials. The "
                   "default is the node's Application Default Credentials."),
      {"endpoint", "Endpoint", Text, Rare,
       "The API's address, such as us-east1-pubsub.googleapis.com. A host outside googleapis.com "
       "gets no credentials unless the node's environment names it."},
  };
}

// The node that saves a job does not know the environment of the node that runs it.
Result<PubSubEndpoint> read_job_endpoint(const Config& config) {
  return choose_pubsub_endpoint(find_value(config, "endpoint"),
                                [](const char*) { return std::string(); });
}

Result<BlockingWork> plan_pubsub(const RunContext& context,
                                 const std::shared_ptr<PubSubTokens>& tokens) {
  const Config& config = context.config;
  BlockingWork work;
  auto message = read_pubsub_message(context, &work.hidden);
  if (!message) return fail(message.error());
  if (const auto endpoint = read_job_endpoint(config); !endpoint) return fail(endpoint.error());
  PubSubSettings settings{message->project, std::string(find_value(config, "endpoint")),
                          std::string(find_value(config, "credentialsFile")), tokens};
  // Quotas are per project, so the retries of one project must not hold up another.
  work.destination = join_settings(config, {"project", "endpoint", "credentialsFile"});
  work.connect = [own = std::move(settings)](BlockingCall&) { return open_pubsub_client(own); };
  work.perform = [own = std::move(*message)](BlockingCall& call, BlockingConnection& client) {
    return publish_to_pubsub(call, client, own);
  };
  return work;
}

std::vector<std::string> pubsub_warnings(const Config& config) {
  std::vector<std::string> warnings = pubsub_message_warnings(config);
  const auto endpoint = read_job_endpoint(config);
  if (endpoint && endpoint->kind == PubSubEndpoint::Kind::JobOnly)
    warnings.push_back(explain_untrusted_pubsub_endpoint());
  return warnings;
}

}  // namespace

Descriptor pubsub_descriptor(TaskLoop& loop) {
  return make_broker_descriptor(
      loop,
      {.name = "gcppubsub",
       .make = {},
       .settings = pubsub_settings(),
       .secret_examples = {{"attributes", "{}"}, {"data", "dGV4dA=="}},
       .warnings = pubsub_warnings},
      "15s", [tokens = std::make_shared<PubSubTokens>()](const RunContext& context) {
        return plan_pubsub(context, tokens);
      });
}

}  // namespace dkron::executor
