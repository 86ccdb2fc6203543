#include "tools/cli/contexts.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <cstdlib>

#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kContextLimitBytes = std::size_t{64} * 1024;
constexpr std::size_t kContextNameLimit = 64;
constexpr const char* kCurrentContextFile = "current";

Result<Path> contexts_directory() {
  const Path directory = user_directory("XDG_CONFIG_HOME", ".config");
  if (directory.empty()) return invalid("contexts require HOME or XDG_CONFIG_HOME to be set");
  return directory / "contexts";
}

// A home directory that cannot be searched, as under sudo, has no contexts.
std::string saved_context_name() {
  const auto directory = contexts_directory();
  if (!directory) return "";
  const auto text = read_file(*directory / kCurrentContextFile, kContextLimitBytes);
  return text ? std::string(go::trim_space(*text)) : "";
}

std::unexpected<Error> no_such_context(const std::string& name) {
  return fail(ErrorCode::NotFound, "there is no context " + name + "; see `dkron context list`",
              ErrorDetail::UnknownContext);
}

}  // namespace

bool ClusterContext::covers(const std::string& others) const {
  const auto own = split_api_addresses(addresses);
  return std::ranges::all_of(split_api_addresses(others), [&own](const std::string& url) {
    return std::ranges::contains(own, url);
  });
}

Result<Path> context_file(const std::string& name) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  if (name.empty() || name.size() > kContextNameLimit || !std::ranges::all_of(name, is_allowed))
    return invalid("a context's name must have 1 to 64 letters, digits, dots, - or _");
  DK_ASSIGN(const Path directory, contexts_directory());
  return directory / (name + ".json");
}

Result<Path> context_ca_file(const std::string& name) {
  DK_ASSIGN(Path file, context_file(name));
  return file.replace_extension(".pem");
}

std::string current_context_name() {
  const char* name = std::getenv("DKRON_CONTEXT");
  return name != nullptr && *name != '\0' ? name : saved_context_name();
}

std::vector<std::string> context_names() {
  std::vector<std::string> names;
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(contexts_directory().value_or(Path()), error)) {
    if (entry.path().extension() == ".json") names.push_back(entry.path().stem());
  }
  std::ranges::sort(names);
  return names;
}

Result<ClusterContext> read_context(const std::string& name) {
  DK_ASSIGN(const Path file, context_file(name));
  const auto text = read_file(file, kContextLimitBytes);
  if (!text)
    return text.error().code == ErrorCode::NotFound ? no_such_context(name) : fail(text.error());
  const auto value = parse(*text);
  const json::object* fields = value ? value->if_object() : nullptr;
  if (fields == nullptr || text_of(*fields, "api_addr").empty()) {
    return fail(
        ErrorCode::Corrupt,
        file.string() + " is damaged; repair it, or run `dkron context delete " + name + "`");
  }
  return ClusterContext{name, text_of(*fields, "api_addr"), text_of(*fields, "trusted_ca_file"),
                        text_of(*fields, "token"), text_of(*fields, "backup")};
}

Result<void> save_context(const ClusterContext& context) {
  DK_ASSIGN(const Path file, context_file(context.name));
  json::object fields{{"api_addr", context.addresses},
                      {"trusted_ca_file", context.trusted_file},
                      {"token", context.token}};
  if (!context.backup.empty()) fields["backup"] = context.backup;
  const std::string text = json::serialize(fields);
  if (text.size() >= kContextLimitBytes) return invalid("the context is larger than 64 KiB");
  if (!parse(text)) return invalid("a context's addresses and paths must be valid UTF-8");
  DK_TRY(make_directories(file.parent_path()));
  return write_file_durably(file, text + "\n");
}

Result<void> use_context(const std::string& name) {
  DK_TRY(read_context(name));
  DK_ASSIGN(const Path directory, contexts_directory());
  return write_file_durably(directory / kCurrentContextFile, name + "\n");
}

Result<void> delete_context(const std::string& name) {
  DK_ASSIGN(const Path file, context_file(name));
  DK_ASSIGN(const Path authority, context_ca_file(name));
  std::vector<Path> files{file, authority};
  if (saved_context_name() == name) files.push_back(file.parent_path() / kCurrentContextFile);
  bool was_found = false;
  for (const Path& path : files) {
    std::error_code error;
    if (std::filesystem::remove(path, error)) was_found = true;
    if (error) return fail_errno("cannot remove " + path.string(), error.value());
  }
  if (!was_found) return no_such_context(name);
  return {};
}

}  // namespace dkron::cli
