#include "tools/cli/saved_token.h"

#include "domain/auth/token.h"
#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

Result<Path> saved_token_path(const std::string& base_url) {
  const Path directory = user_directory("XDG_CONFIG_HOME", ".config");
  if (!directory.empty())
    return directory / "tokens" / net::encode_query(without_credentials(base_url));
  return fail(ErrorCode::NotFound, "cannot save the token; set HOME or XDG_CONFIG_HOME");
}

}  // namespace

// A home directory that cannot be searched, as under sudo, must not stop other commands.
Result<std::string> find_saved_token(const std::string& base_url) {
  const auto path = saved_token_path(base_url);
  std::error_code ignored;
  if (base_url.empty() || !path || !std::filesystem::exists(*path, ignored)) return std::string();
  return read_file(*path, auth::Credentials::kLimitBytes).transform([](const std::string& text) {
    return std::string(go::trim_space(text));
  });
}

Result<void> save_token(const std::string& base_url, const std::string& secret) {
  const auto path = saved_token_path(base_url);
  if (!path) return fail(path.error());
  if (auto made = make_directories(path->parent_path()); !made) return made;
  return write_file_durably(*path, secret + "\n");
}

Result<void> erase_saved_token(const std::string& base_url) {
  const auto path = saved_token_path(base_url);
  std::error_code error;
  if (path) std::filesystem::remove(*path, error);
  if (error) return fail_errno("cannot remove " + path->string(), error.value());
  return {};
}

}  // namespace dkron::cli
