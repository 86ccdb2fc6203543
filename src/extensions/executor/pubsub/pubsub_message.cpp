#include "extensions/executor/pubsub/pubsub_message.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <boost/json.hpp>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/config_text.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

constexpr const char* kPubSubRunAttribute = "dkron-run-id";
constexpr std::size_t kPubSubAttributeLimit = 100;
constexpr std::size_t kPubSubNameLimitBytes = 256;
constexpr std::size_t kPubSubValueLimitBytes = 1'024;  // Also of the ordering key.
constexpr std::size_t kPubSubRequestLimitBytes = 10'000'000;

// As in Dkron 4, null counts as an empty object or an empty string.
Result<boost::json::object> parse_pubsub_attributes(std::string_view text) {
  if (text.empty()) return boost::json::object();
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(text, error);
  if (error) return invalid("invalid attributes JSON: " + error.message());
  if (parsed.is_null()) return boost::json::object();
  const auto wrong_shape = [] {
    return invalid("invalid attributes JSON: use an object whose values are strings");
  };
  if (!parsed.is_object()) return wrong_shape();
  for (auto& attribute : parsed.get_object()) {
    if (attribute.value().is_null()) attribute.value() = "";
    if (!attribute.value().is_string()) return wrong_shape();
  }
  return std::move(parsed.get_object());
}

Result<void> check_pubsub_attributes(const boost::json::object& attributes) {
  if (attributes.size() > kPubSubAttributeLimit)
    return invalid(fmt::format("attributes: use at most {}", kPubSubAttributeLimit));
  for (const auto& attribute : attributes) {
    const std::string name = ascii_lower(std::string_view(attribute.key()));
    if (name.empty() || name.size() > kPubSubNameLimitBytes)
      return invalid(fmt::format("attributes: use names of 1 to {} bytes", kPubSubNameLimitBytes));
    // Google's client libraries pass trace contexts in attributes with the longer prefix.
    if (name.starts_with("goog") && !name.starts_with("googclient_"))
      return invalid("attributes: names that begin with goog are reserved; rename the attribute");
    if (attribute.value().get_string().size() > kPubSubValueLimitBytes) {
      return invalid(
          fmt::format("attributes: use values of at most {} bytes", kPubSubValueLimitBytes));
    }
  }
  return {};
}

bool has_room_for_run_id(const boost::json::object& attributes) {
  return attributes.size() < kPubSubAttributeLimit || attributes.contains(kPubSubRunAttribute);
}

Result<boost::json::object> make_pubsub_message(const RunContext& context,
                                                std::vector<std::string>* hidden) {
  const std::string_view encoded = find_value(context.config, "data");
  const std::string_view attribute_text = find_value(context.config, "attributes");
  const bool has_payload = context.inputs != nullptr && context.inputs->payload;
  if (encoded.empty() && attribute_text.empty() && !has_payload)
    return invalid("at least one of these fields should be set 'attributes, data'");
  auto attributes = parse_pubsub_attributes(attribute_text);
  if (!attributes) return fail(attributes.error());
  const auto data = decode_base64(encoded);
  if (!data) return invalid("invalid encoded data: " + data.error().message);
  if (auto fit = check_pubsub_attributes(*attributes); !fit) return fail(fit.error());
  const std::string_view ordering_key = find_value(context.config, "orderingKey");
  if (ordering_key.size() > kPubSubValueLimitBytes)
    return invalid(fmt::format("orderingKey: use at most {} bytes", kPubSubValueLimitBytes));

  if (context.secrets.config.contains("attributes")) {
    for (const auto& attribute : *attributes) {
      const std::string_view value = attribute.value().get_string();
      if (value.size() >= process::kShortestMaskedLineBytes) hidden->emplace_back(value);
    }
  }
  // This keeps a value that the job has set.
  if (has_room_for_run_id(*attributes))
    attributes->emplace(kPubSubRunAttribute, deduplication_key(context));
  boost::json::object message;
  message["data"] = encode_base64(message_body(context, *data));
  message["attributes"] = std::move(*attributes);
  if (!ordering_key.empty()) message["orderingKey"] = ordering_key;
  return message;
}

// Both become segments of the request's path.
Result<void> check_pubsub_names(const PubSubMessage& message) {
  static const re2::RE2 project_id("[A-Za-z0-9][-A-Za-z0-9_.:]{0,254}");
  static const re2::RE2 topic_id("[A-Za-z][-A-Za-z0-9_.~+%]{2,254}");
  if (!re2::RE2::FullMatch(message.project, project_id))
    return invalid("project: use the project's ID or number, such as my-project");
  if (re2::RE2::FullMatch(message.topic, topic_id) && !message.topic.starts_with("goog")) return {};
  return invalid(
      "topic: use the topic's ID without a path: 3 to 255 letters, digits or -_.~+%, beginning "
      "with a letter but not with goog");
}

}  // namespace

Result<PubSubMessage> read_pubsub_message(const RunContext& context,
                                          std::vector<std::string>* hidden) {
  PubSubMessage message;
  message.project = find_value(context.config, "project");
  if (message.project.empty()) return invalid("missing project");
  message.topic = find_value(context.config, "topic");
  if (message.topic.empty()) return invalid("missing topic");
  auto content = make_pubsub_message(context, hidden);
  if (!content) return invalid("convert config to pubsub message: " + content.error().message);
  if (auto named = check_pubsub_names(message); !named) return fail(named.error());
  boost::json::object request;
  request["messages"].emplace_array().emplace_back(std::move(*content));
  message.request = boost::json::serialize(request);
  if (message.request.size() <= kPubSubRequestLimitBytes) return message;
  return invalid("the message is larger than 10 MB in Base64; send less data");
}

std::vector<std::string> pubsub_message_warnings(const Config& config) {
  const auto attributes = parse_pubsub_attributes(find_value(config, "attributes"));
  if (!attributes || has_room_for_run_id(*attributes)) return {};
  return {fmt::format("attributes leaves no room for {}; use fewer than {} to send it",
                      kPubSubRunAttribute, kPubSubAttributeLimit)};
}

}  // namespace dkron::executor
