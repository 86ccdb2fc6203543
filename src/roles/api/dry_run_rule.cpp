#include "roles/api/dry_run_rule.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/lists.h"
#include "lib/codec/source_text.h"

namespace dkron::api {
namespace {

constexpr std::size_t kDryRunBodyLimitBytes = std::size_t{1024} * 1024;
// Text with more mentions counts as asking, whatever their values are.
constexpr int kDryRunMentionsLimit = 16;

// In ascending order of what a route must support.
enum class DryRunWish : std::uint8_t {
  None,
  Plain,  // Only `"dry_run": true`, in a JSON object.
  Other,
};

// Also dryRun, dry-run, and names with one wrong letter, except for `day_run` and `try_run`.
bool is_dry_run_name(std::string_view name) {
  constexpr std::string_view kLetters = "dryrun";
  if (name.size() + 1 < kLetters.size() || name.size() > 2 * kLetters.size()) return false;
  std::string letters = ascii_lower(name);
  std::erase_if(letters, [](char c) { return c < 'a' || c > 'z'; });
  if (letters == "dayrun" || letters == "tryrun") return false;
  return (letters.starts_with("dry") || letters.ends_with("run")) &&
         edit_distance(letters, kLetters) <= 1;
}

// Any other value asks for a dry run, because a doubt must not end in a write.
bool declines_dry_run(std::string_view value) {
  constexpr std::array<std::string_view, 9> kWords{"false", "f",   "0",    "0.0", "no",
                                                   "n",     "off", "none", "null"};
  return std::ranges::contains(kWords, ascii_lower(value));
}

// It reads the target as it was sent, because the server drops malformed parameters.
bool query_asks_for_dry_run(const std::string& target) {
  const std::size_t mark = target.find('?');
  if (mark == std::string::npos) return false;
  std::string query = target.substr(mark + 1);
  std::ranges::replace_if(query, [](char c) { return c == ';' || c == '?'; }, '&');
  return std::ranges::any_of(split_at(query, '&'), [](std::string_view pair) {
    const auto name = net::parse_query(pair.substr(0, pair.find('=')));
    if (name.empty() || !is_dry_run_name(name.front().name)) return false;
    const auto whole = net::parse_query(pair);
    return whole.empty() || !declines_dry_run(whole.front().value);
  });
}

DryRunWish find_wish_in_object(const codec::JsonValue& object) {
  DK_ASSERT(object.is(codec::ValueKind::Map));
  DryRunWish wish = DryRunWish::None;
  bool is_declined = false;
  for (const auto [key, value] : object) {
    const std::string name = key.text();
    if (!is_dry_run_name(name)) continue;
    const std::string text = value.text();
    if (text.empty() || text == "{}" || text == "[]" || declines_dry_run(text)) {
      is_declined = true;
      continue;
    }
    const bool is_plain = ascii_lower(name) == "dry_run" && value.raw() == "true";
    wish = std::max(wish, is_plain ? DryRunWish::Plain : DryRunWish::Other);
  }
  return is_declined && wish == DryRunWish::Plain ? DryRunWish::Other : wish;
}

// The group of `mention` is the value. Its matches must be short, because RE2 finds groups slowly.
bool has_dry_run_mention(std::string_view text, const RE2& mention) {
  re2::StringPiece rest(text.data(), text.size());
  std::string value;
  for (int count = 1; RE2::FindAndConsume(&rest, mention, &value); ++count) {
    if (count > kDryRunMentionsLimit || !declines_dry_run(value)) return true;
  }
  return false;
}

bool multipart_asks_for_dry_run(std::string_view text) {
  static const RE2 kPart(R"((?i)\ncontent-disposition:[^\n]{0,32}; ?name="?dry[-_]?run\b)"
                         R"((?:"?\r?\n\r?\n(\w{0,8}))?)",
                         RE2::Latin1);
  return has_dry_run_mention(text, kPart);
}

// A form, YAML or malformed JSON. The name must be where a field begins, because webhooks that
// start a job send text in which it can be an ordinary word.
bool text_asks_for_dry_run(std::string_view text) {
  static const RE2 kField(R"((?i)(?:^|[&{,;\n])[\s"'\\]{0,32}dry(?:[-_]|%5f|%2d)?run[\s"'\\]{0,8})"
                          R"((?:[=:][ "'\\]{0,8}(\w{0,8})|&|$|true))",
                          RE2::Latin1);
  return has_dry_run_mention(text, kField) || multipart_asks_for_dry_run(text);
}

// What no handler reads as options. In JSON, only the fields of the outermost objects can ask.
bool rest_asks_for_dry_run(std::string_view text) {
  const auto asks = [](const codec::JsonValue& value) {
    return value.is(codec::ValueKind::Map) && find_wish_in_object(value) != DryRunWish::None;
  };
  for (std::size_t end = 0;;) {
    const std::string_view rest = text.substr(end);
    const auto next = codec::read_json_value(text, &end);
    if (!next || !*next) return text_asks_for_dry_run(rest);
    const codec::JsonValue& value = **next;
    if (asks(value)) return true;
    if (value.is(codec::ValueKind::Map)) continue;
    if (!value.is(codec::ValueKind::List)) return text_asks_for_dry_run(rest);
    for (const auto entry : value) {
      if (asks(entry.value)) return true;
    }
  }
}

// Whether "run" ends a name that is_dry_run_name() may accept, unlike in `missed_runs`.
bool has_misspelled_dry_run(std::string_view lower) {
  constexpr std::size_t kPrefixBytes = 9;
  for (auto at = lower.find("run"); at != lower.npos; at = lower.find("run", at + 1)) {
    const std::string_view prefix = lower.substr(0, at).substr(at - std::min(at, kPrefixBytes));
    const auto is_in_prefix = [prefix](char letter) { return prefix.find(letter) != prefix.npos; };
    if (std::ranges::count_if(std::string_view("dry"), is_in_prefix) >= 2) return true;
  }
  return false;
}

// It spares most writes a second parse. An escape or UTF-16 can hide the letters.
bool may_mention_dry_run(std::string_view body) {
  if (body.size() > kDryRunBodyLimitBytes) return false;
  const std::string lower = ascii_lower(body);
  constexpr std::array<std::string_view, 3> kSigns{"dry", "\\u00", {"\0", 1}};
  const auto is_in_body = [&lower](auto sign) { return lower.find(sign) != lower.npos; };
  return std::ranges::any_of(kSigns, is_in_body) || has_misspelled_dry_run(lower);
}

DryRunWish find_wish_in_body(std::string_view body, DryRunRule::Options options) {
  if (options == DryRunRule::Options::InNoBody) return DryRunWish::None;
  const auto source = codec::SourceText::decode(body);
  std::string_view text = source ? source->view() : body;
  DryRunWish wish = DryRunWish::None;
  std::size_t end = 0;
  if (const auto first = codec::read_json_value(text, &end);
      first && *first && (*first)->is(codec::ValueKind::Map)) {
    wish = find_wish_in_object(**first);
    text.remove_prefix(end);
  }
  const bool is_asked = options == DryRunRule::Options::InAnyBody && rest_asks_for_dry_run(text);
  return is_asked ? DryRunWish::Other : wish;
}

// As the handlers read it, with Exchange::flag().
bool has_dry_run_flag(const net::Request& request) {
  const net::QueryParameter* given = request.find_query("dry_run");
  return given != nullptr && given->value != "false" && given->value != "0";
}

std::unexpected<Error> refuse_dry_run(std::string_view asker, DryRunRule::Place place) {
  const char* advice = "This request has no dry run";
  if (place == DryRunRule::Place::Query) advice = "Give dry_run=true once, in the query";
  if (place == DryRunRule::Place::Body) advice = "Give \"dry_run\": true once, in the JSON body";
  if (place == DryRunRule::Place::Always) advice = "This request is always one, and takes no body";
  return invalid("the " + std::string(asker) + " asks for a dry run, so nothing was done. " +
                 advice);
}

}  // namespace

Result<void> check_dry_run(std::string_view pattern, const net::Request& request) {
  DK_ASSERT(request.method != net::Method::Get);
  using Place = DryRunRule::Place;
  const bool is_in_query = query_asks_for_dry_run(request.target);
  const bool may_be_in_body = may_mention_dry_run(request.body);
  if (!is_in_query && !may_be_in_body) return {};
  const DryRunRule rule = find_dry_run_rule(request.method, pattern);
  const bool follows_query =
      rule.place == Place::Always || (rule.place == Place::Query && has_dry_run_flag(request));
  if (is_in_query && !follows_query) return refuse_dry_run("query", rule.place);
  const DryRunWish followed = rule.place == Place::Body ? DryRunWish::Plain : DryRunWish::None;
  if (may_be_in_body && find_wish_in_body(request.body, rule.options) > followed)
    return refuse_dry_run("body", rule.place);
  return {};
}

Result<void> check_no_dry_run_field(const codec::JsonValue& object) {
  if (!object.is(codec::ValueKind::Map) || find_wish_in_object(object) == DryRunWish::None)
    return {};
  return refuse_dry_run("body", DryRunRule::Place::Nowhere);
}

Result<void> check_no_dry_run_part(std::string_view multipart_body) {
  if (!multipart_asks_for_dry_run(multipart_body)) return {};
  return refuse_dry_run("form", DryRunRule::Place::Nowhere);
}

}  // namespace dkron::api
