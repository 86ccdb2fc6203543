#include "roles/api/request_body.h"

#include <algorithm>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json.h"

namespace dkron::api {
namespace {

constexpr std::size_t kUnreadFieldsLimit = 128;
constexpr std::size_t kUnreadNameLimitBytes = 32;
constexpr std::size_t kUnreadTextLimitBytes = 4'096;
// Shorter names are one letter away from unrelated words.
constexpr std::size_t kShortestMisspelledName = 5;
constexpr const char* kIgnoredBodyText = "the request body is ignored: this request takes none";

struct UnreadField {
  std::string name;  // In lower case.
  codec::JsonValue value;
};

bool resembles_field(std::string_view name, std::string_view known) {
  return name == known ||
         (known.size() >= kShortestMisspelledName && edit_distance(name, known) == 1);
}

// A form or malformed JSON can ask for something too. No handler reads this text, so even a mention
// of a dry run that check_dry_run() lets pass is refused.
Result<UnreadBody> check_unread_text(const BodyRule& rule, std::string_view body) {
  for (const std::string& name : rule.refused) {
    if (body == name + "=" + rule.target) return UnreadBody{.warnings = {kIgnoredBodyText}};
  }
  std::string text = ascii_lower(body.substr(0, kUnreadTextLimitBytes));
  std::ranges::replace_if(text, [](char c) { return (c < 'a' || c > 'z') && c != '_'; }, ' ');
  for (const std::string_view word : go::fields(text)) {
    if (word == "dry_run" || std::ranges::contains(rule.switches, word) ||
        std::ranges::contains(rule.refused, word)) {
      return invalid("the body mentions " + go::quote(word) +
                     ", but is not a JSON object of up to 128 fields, so nothing was done");
    }
  }
  return UnreadBody{.warnings = {kIgnoredBodyText}};
}

Result<void> take_body_switch(const UnreadField& field, const net::Request& request,
                              UnreadBody* body) {
  const auto is_on = go::parse_bool(field.value.text());
  if (!is_on) return invalid(field.name + " must be true or false");
  const auto contradicts = [&](const net::QueryParameter& other) {
    return other.name == field.name && (other.value != "false" && other.value != "0") != *is_on;
  };
  if (std::ranges::any_of(request.query, contradicts) ||
      std::ranges::any_of(body->parameters, contradicts))
    return invalid(field.name + " is given twice with different values");
  if (request.find_query(field.name) == nullptr)
    body->parameters.push_back({field.name, *is_on ? "true" : "false", true});
  return {};
}

Result<void> check_may_ignore(const BodyRule& rule, const UnreadField& field,
                              const net::Request& request) {
  const std::string value = field.value.text();
  const net::QueryParameter* given = request.find_query(field.name);
  if (value.empty() || value == "{}" || value == "[]" ||
      (given != nullptr && given->value == value))
    return {};
  for (const std::string& name : rule.switches) {
    if (resembles_field(field.name, name))
      return invalid("unknown field " + go::quote(field.name) + "; did you mean " +
                     go::quote(name) + "?");
  }
  // No handler reads this body, so a word that check_dry_run() takes for data can only be a typo.
  const bool is_typo = field.name != "dry_run" && resembles_field(field.name, "dry_run") &&
                       go::parse_bool(value).value_or(true);
  const bool is_refused = std::ranges::contains(rule.refused, field.name) && value != rule.target;
  if (!is_typo && !is_refused) return {};
  return invalid("this request does not take " + go::quote(field.name) +
                 " in its body, so nothing was done. Its only options are its query parameters");
}

}  // namespace

Result<UnreadBody> check_unread_body(const BodyRule& rule, const net::Request& request) {
  DK_ASSERT(!rule.is_read);
  std::size_t offset = 0;
  const auto parsed = codec::read_json_value(request.body, &offset);
  if (!parsed || (*parsed && offset < request.body.size()))
    return check_unread_text(rule, request.body);
  const codec::JsonValue object = parsed->value_or(codec::JsonValue("null"));
  if (object.is(codec::ValueKind::Null)) return UnreadBody{};
  if (!object.is(codec::ValueKind::Map)) return check_unread_text(rule, request.body);
  std::vector<UnreadField> fields;
  for (const auto [key, value] : object) {
    if (fields.size() == kUnreadFieldsLimit) return check_unread_text(rule, request.body);
    fields.push_back({ascii_lower(key.text().substr(0, kUnreadNameLimitBytes)), value});
  }
  // The fields of a job describe it, and ask for nothing.
  const auto is_of_job = [](const UnreadField& field) {
    return field.name == "schedule" || field.name == "executor_config";
  };
  const auto is_request = [&rule](const UnreadField& field) {
    return field.name != "disabled" && std::ranges::contains(rule.switches, field.name);
  };
  if (std::ranges::any_of(fields, is_of_job) && std::ranges::none_of(fields, is_request))
    return UnreadBody{.warnings = {kIgnoredBodyText}};

  UnreadBody body;
  std::vector<std::string> ignored;
  for (const UnreadField& field : fields) {
    if (field.value.is(codec::ValueKind::Null)) continue;
    if (std::ranges::contains(rule.switches, field.name)) {
      DK_TRY(take_body_switch(field, request, &body));
    } else {
      DK_TRY(check_may_ignore(rule, field, request));
      ignored.push_back(go::quote(field.name));
    }
  }
  if (!ignored.empty())
    body.warnings.push_back("these fields of the request body are ignored: " + joined(ignored));
  return body;
}

}  // namespace dkron::api
