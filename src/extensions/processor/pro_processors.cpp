#include "extensions/processor/pro_processors.h"

#include <fmt/format.h>

#include "lib/base/checksum.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::processor {

void Entries::set(config::ProcessorFiles files) {
  const std::lock_guard lock(mutex_);
  files_ = std::move(files);
}

Result<config::ProcessorEntry> Entries::find(std::string_view processor, const Settings& settings,
                                             std::string_view key) const {
  constexpr std::size_t kQuotedNameBytes = 64;
  const std::string file_name = fmt::format("dkron-processor-{}.yml", processor);
  const std::string_view name = setting(settings, key);
  if (name.empty()) return invalid(fmt::format("`{}` must name an entry of {}", key, file_name));
  const std::lock_guard lock(mutex_);
  const auto file = files_.find(std::string(processor));
  if (file == files_.end()) return invalid("this server has no file " + file_name);
  if (!file->second.fault.empty()) return invalid(file_name + ": " + file->second.fault);
  const auto entry = file->second.entries.find(ascii_lower(name));
  if (entry != file->second.entries.end()) return entry->second;
  return invalid(file_name + " has no usable entry " + go::quote(name.substr(0, kQuotedNameBytes)));
}

bool AlertProcessor::wants(const model::Execution& execution, const Settings& settings) const {
  return !execution.success || setting(settings, "only") == "success" ||
         go::parse_bool(setting(settings, "onSuccess")).value_or(false);
}

std::vector<std::string> AlertProcessor::warnings(const Settings& settings) const {
  const std::string_view value = setting(settings, "onSuccess");
  if (value.empty() || go::parse_bool(value)) return {};
  return {must_be(settings, "onSuccess", "true or false")};
}

std::string attempt_key(const model::Execution& execution) {
  const std::string run =
      fmt::format("{} {} {}", execution.job_name, execution.group, execution.attempt);
  return fmt::format("{}-{:016x}", execution.id(), checksum64(run));
}

}  // namespace dkron::processor
