#include "domain/model/credentials/masks.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "domain/model/credentials/masked_text.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/codec/json.h"

namespace dkron::model {
namespace {

constexpr std::size_t kMaskedJsonDepthLimit = 32;

std::string mask_value(std::string_view name, std::string_view value) {
  if (value.empty()) return {};
  return names_credential(name) ? std::string(kCredentialMask) : mask_text(value, kCredentialMask);
}

// In `["--password", "x"]` and `{"name": "PASSWORD", "value": "x"}`, a value names the next one.
bool names_next_value(const codec::JsonEntry& entry) {
  if (!entry.value.is(codec::ValueKind::String)) return false;
  const std::string text = entry.value.text();
  const bool is_option = text.starts_with('-') && !text.contains('=');
  return (is_option || ascii_lower(entry.key.text()) == "name") && names_credential(text);
}

// `value` is a part of `text`. Appends the text up to its end, but only once it differs.
void mask_json(std::string_view text, const codec::JsonValue& value, bool is_credential,
               std::size_t* copied, std::string* masked) {
  using enum codec::ValueKind;
  if (value.is(List) || value.is(Map)) {
    bool is_named = false;
    for (const codec::JsonEntry entry : value) {
      mask_json(text, entry.value, is_credential || is_named || names_credential(entry.key.text()),
                copied, masked);
      is_named = names_next_value(entry);
    }
    return;
  }
  if (value.is(Null) || value.is(Boolean)) return;
  const std::string plain = value.text();
  const std::string shown = is_credential ? std::string(kCredentialMask) : mask_value("", plain);
  if (plain.empty() || shown == plain) return;
  const std::string list = JsonWriter::array().value(shown).take();
  masked->append(text.substr(*copied, value.offset_in(text) - *copied));
  masked->append(list, 1, list.size() - 2);
  *copied = value.offset_in(text) + value.raw().size();
}

// JSON stays JSON, with its layout.
std::optional<std::string> mask_if_json(std::string_view text) {
  const std::string_view trimmed = go::trim_space(text);
  if (!trimmed.starts_with('{') && !trimmed.starts_with('[')) return std::nullopt;
  std::size_t offset = 0;
  const auto root = codec::read_json_value(text, &offset, kMaskedJsonDepthLimit);
  if (!root || !*root || offset < text.size()) return std::nullopt;
  std::string masked;
  std::size_t copied = 0;
  mask_json(text, **root, false, &copied, &masked);
  return masked.append(text.substr(copied));
}

std::string mask_document(std::string_view text) {
  if (auto json = mask_if_json(text)) return std::move(*json);
  return mask_text(text, kCredentialMask);
}

// "A=1,B=2". A value can contain commas and spaces, so it ends only before the next name.
std::string mask_variables(std::string_view text) {
  static constexpr std::string_view kNameCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  const auto end_of_name = [text](std::size_t start) {
    const std::size_t end =
        text.find_first_not_of(kNameCharacters, text.find_first_not_of(" \"", start));
    return end != text.npos && text[end] == '=' ? end + 1 : text.npos;
  };
  std::string masked;
  for (std::size_t start = 0; start < text.size();) {
    std::size_t end = text.find_first_of(",\n", start);
    while (end != text.npos && end_of_name(end + 1) == text.npos)
      end = text.find_first_of(",\n", end + 1);
    end = std::min(end, text.size());
    const std::size_t value = end_of_name(start) <= end ? end_of_name(start) : start;
    const std::string_view name = text.substr(start, value - start);
    masked.append(name).append(mask_value(name, text.substr(value, end - value)));
    masked.append(text.substr(end, 1));
    start = end + 1;
  }
  return masked;
}

// The path of a webhook is its credential, whatever its form.
std::string mask_webhook(std::string_view url) {
  const std::size_t scheme = url.find("://");
  const std::size_t path = url.find('/', scheme == url.npos ? 0 : scheme + 3);
  if (path == url.npos || url.find('@', path) != url.npos)
    return mask_address(url, kCredentialMask);
  return mask_address(url.substr(0, path + 1), kCredentialMask).append(kCredentialMask);
}

// `owner` is the executor or the processor that has the setting.
std::string mask_setting(std::string_view owner, std::string_view name, std::string_view value) {
  if (value.empty()) return {};
  const std::string lower = ascii_lower(name);
  const bool is_message_key = (owner == "kafka" && (name == "key" || name == "nullKey")) ||
                              name == "routing_key" || name == "orderingKey";
  if (names_credential(name) && !is_message_key && !lower.ends_with("file"))
    return std::string(kCredentialMask);
  if (lower.contains("webhook")) return mask_webhook(value);
  if (lower.ends_with("url") || lower.ends_with("address"))
    return mask_address(value, kCredentialMask);
  if (auto json = mask_if_json(value)) return std::move(*json);
  return name == "env" ? mask_variables(value) : mask_text(value, kCredentialMask);
}

// Calls `visit(field, owner, name, value)` for each text of the job that can hold a credential.
template <class AnyJob, class Visit>
void visit_maskable(AnyJob& job, Visit visit) {
  if (job.executor_config) {
    for (auto& [name, value] : *job.executor_config)
      visit("executor_config", job.executor, name, value);
  }
  for (auto& [processor, settings] : job.processors) {
    for (auto& [name, value] : settings) visit("processors", processor, name, value);
  }
  if (job.metadata) {
    for (auto& [name, value] : *job.metadata) visit("metadata", "", name, value);
  }
  for (auto& [name, input] : job.inputs) {
    if (input.default_value) visit("inputs", "", name, *input.default_value);
    for (auto& option : input.options) visit("inputs", "", name, option);
  }
}

}  // namespace

bool mask_credentials(Job* job) {
  bool has_any = false;
  visit_maskable(*job, [&has_any](std::string_view, std::string_view owner, std::string_view name,
                                  std::string& value) {
    std::string masked = mask_setting(owner, name, value);
    has_any = has_any || masked != value;
    value = std::move(masked);
  });
  return has_any;
}

void mask_credentials(Execution* execution) {
  const std::string_view error =
      std::string_view(execution->output).substr(0, execution->output.find('\n'));
  if (!execution->success && error.contains("://"))
    execution->output.replace(0, error.size(), mask_text(error, kCredentialMask));
  if (execution->inputs == nullptr) return;
  RunInputs inputs = *execution->inputs;
  for (auto& [name, value] : inputs.env) value = kCredentialMask;
  bool is_named = false;
  for (std::string& argument : inputs.args) {
    const bool names_next =
        argument.starts_with('-') && !argument.contains('=') && names_credential(argument);
    argument = std::exchange(is_named, names_next) ? std::string(kCredentialMask)
                                                   : mask_document(argument);
  }
  if (inputs.payload) inputs.payload = mask_document(*inputs.payload);
  execution->inputs = std::make_shared<const RunInputs>(std::move(inputs));
}

Result<void> check_not_masked(const Job& job) {
  std::string found;
  visit_maskable(job, [&found](std::string_view field, std::string_view, std::string_view name,
                               const std::string& value) {
    if (found.empty() && value.contains(kCredentialMask))
      found.append(go::quote(name.substr(0, kNameLimitBytes))).append(" in ").append(field);
  });
  if (found.empty()) return {};
  return invalid(found + " contains " + std::string(kCredentialMask) +
                 " in place of a credential, because the job was read without the \"write\" "
                 "capability. Enter the real value, or export the job with a token that may write "
                 "it");
}

Result<void> check_not_masked(const RunInputs& inputs) {
  const auto is_masked = [](const std::string& text) { return text.contains(kCredentialMask); };
  if (std::ranges::none_of(inputs.env, is_masked, &StringMap::value_type::second) &&
      std::ranges::none_of(inputs.args, is_masked) &&
      !(inputs.payload && is_masked(*inputs.payload)))
    return {};
  return invalid("an input contains " + std::string(kCredentialMask) +
                 " in place of its value. Enter the real value, or replay the earlier run");
}

}  // namespace dkron::model
