#include "domain/config/fallback.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/config/option.h"

namespace dkron::config {
namespace {

// The top-level keys of all settings. The keys of a group are valid only together.
std::vector<List> groups_of_keys() {
  const List tls{"cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "client-crl-file"};
  std::vector<List> groups{tls, {"tags"}};
  for (const Option& option : agent_options()) {
    const List key{std::string(option.name.substr(0, option.name.find('.')))};
    if (std::ranges::count(tls, key[0]) + std::ranges::count(groups, key) == 0)
      groups.push_back(key);
  }
  return groups;
}

// Returns the first of the keys that `from` has, or null.
const std::string* copy_keys(const List& keys, const FileValues& from, FileValues* to) {
  const std::string* first = nullptr;
  for (const std::string& key : keys) {
    to->erase(key);
    const auto found = from.find(key);
    if (found == from.end()) continue;
    to->insert(*found);
    if (first == nullptr) first = &key;
  }
  return first;
}

}  // namespace

std::optional<FileValues> without_new_errors(const ConfigFile& file, const ValuesCheck& check,
                                             std::vector<std::string>* warnings) {
  if (!file.previous_reading) return std::nullopt;
  const std::vector<List> groups = groups_of_keys();
  FileValues accepted;
  for (const List& keys : groups) copy_keys(keys, *file.previous_reading, &accepted);
  if (!check(accepted)) return std::nullopt;
  for (const List& keys : groups) {
    const std::string* key = copy_keys(keys, file.values, &accepted);
    const auto checked = key == nullptr ? Result<void>() : check(accepted);
    if (checked) continue;
    copy_keys(keys, *file.previous_reading, &accepted);
    const std::string& error = checked.error().message;
    warnings->push_back(
        fmt::format("ignoring '{}'{} ({}), as earlier releases did, because it causes an error: {}",
                    *key, keys.size() > 1 ? " and the other TLS settings" : "",
                    file.values.at(*key).place, error.substr(error.rfind('\n') + 1)));
  }
  FileValues values = file.values;  // With the unknown keys, which get their own warnings.
  for (const List& keys : groups) copy_keys(keys, accepted, &values);
  return values;
}

}  // namespace dkron::config
