#include "domain/config/processor_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string_view>

#include "domain/config/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

struct EntryKeys {
  std::string_view processor;
  std::string_view required;  // Separated by spaces.
  std::string_view others;
};
constexpr std::array kEntryKeys{
    EntryKeys{"elasticsearch", "", "url index index_date_format username password api_key ca_file"},
    EntryKeys{"email", "host from", "port username password subjectprefix"},
    EntryKeys{"slack", "webhook_url", "bot_name"}};

std::optional<Path> find_processor_file(const std::vector<Path>& directories,
                                        std::string_view processor) {
  for (const Path& directory : directories) {
    for (const char* extension : {"json", "toml", "yaml", "yml"}) {
      Path path = directory / fmt::format("dkron-processor-{}.{}", processor, extension);
      std::error_code error;
      if (std::filesystem::exists(path, error)) return path;
    }
  }
  return std::nullopt;
}

// Only a whole value of the form ${NAME} is a reference.
std::optional<std::string> referenced_variable(const std::string& value) {
  if (!value.starts_with("${") || !value.ends_with('}')) return std::nullopt;
  return value.substr(2, value.size() - 3);
}

Result<std::string> with_variable(const std::string& value) {
  const auto name = referenced_variable(value);
  if (!name) return value;
  const char* variable = std::getenv(name->c_str());
  if (variable == nullptr) return invalid("names an environment variable that is not set");
  return std::string(variable);
}

Result<ProcessorEntry> read_processor_entry(const EntryKeys& keys, const FileValue& value,
                                            std::vector<std::string>* warnings) {
  if (!value.problem.empty()) return invalid(value.problem);
  if (value.kind != FileValue::Kind::Mapping) return invalid("it must be a mapping");
  const auto required = go::fields(keys.required);
  const auto others = go::fields(keys.others);
  ProcessorEntry entry;
  for (const auto& [written, text] : value.map) {
    const std::string key = ascii_lower(written);
    if (std::ranges::count(required, key) + std::ranges::count(others, key) == 0) {
      warnings->push_back(
          fmt::format("{}: ignoring the unknown key {}", value.place, go::quote(written)));
      continue;
    }
    const auto resolved = with_variable(text);
    if (!resolved) return invalid(fmt::format("{} {}", key, resolved.error().message));
    if (!resolved->empty()) entry[key] = *resolved;
  }
  for (const std::string_view key : required) {
    if (!entry.contains(std::string(key))) return invalid(fmt::format("{} is missing", key));
  }
  if (const auto port = entry.find("port"); port != entry.end()) {
    const auto number = go::parse_int(port->second).value_or(0);
    if (number < 1 || number > 65'535) return invalid("port must be a number from 1 to 65535");
  }
  return entry;
}

bool has_written_credential(const FileValue& value) {
  return std::ranges::any_of(value.map, [](const auto& pair) {
    const std::string key = ascii_lower(pair.first);
    return (key == "password" || key == "api_key" || key == "webhook_url") &&
           !pair.second.empty() && !pair.second.starts_with("${");
  });
}

ProcessorFile read_processor_file(const EntryKeys& keys, const Path& path,
                                  std::vector<std::string>* warnings) {
  const auto read = read_config_file(path);
  if (!read) {
    warnings->push_back(fmt::format("the {} processor cannot use its file: {}", keys.processor,
                                    read.error().message));
    return {.fault = "the file cannot be read; see the server's log"};
  }
  warnings->insert(warnings->end(), read->warnings.begin(), read->warnings.end());
  ProcessorFile file;
  bool has_credential = false;
  for (const auto& [name, value] : read->values) {
    has_credential = has_credential || has_written_credential(value);
    for (const auto& [key, text] : value.map) {
      if (auto variable = referenced_variable(text)) file.variables.push_back(std::move(*variable));
    }
    if (auto entry = read_processor_entry(keys, value, warnings)) {
      file.entries[name] = std::move(*entry);
    } else {
      warnings->push_back(fmt::format("{}: ignoring the entry {}: {}", value.place, go::quote(name),
                                      entry.error().message));
    }
  }
  std::error_code error;
  const auto mode = std::filesystem::status(path, error).permissions();
  if (has_credential && (mode & std::filesystem::perms::others_read) != std::filesystem::perms{})
    warnings->push_back(path.string() + " has credentials and can be read by every user");
  return file;
}

}  // namespace

ProcessorFiles read_processor_files(const std::optional<Path>& given_file, const Path& home,
                                    const Path& working_directory,
                                    std::vector<std::string>* warnings) {
  const std::vector<Path> directories = given_file ? std::vector{given_file->parent_path()}
                                                   : config_directories(home, working_directory);
  ProcessorFiles files;
  for (const EntryKeys& keys : kEntryKeys) {
    if (const auto path = find_processor_file(directories, keys.processor))
      files[std::string(keys.processor)] = read_processor_file(keys, *path, warnings);
  }
  return files;
}

}  // namespace dkron::config
