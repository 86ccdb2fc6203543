#include "roles/node/credential_files.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <climits>
#include <deque>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "lib/base/text/go_text.h"
#include "lib/net/tls/certificate_role.h"

namespace dkron::node {
namespace {

constexpr int kFollowedLinksLimit = 40;  // The kernel follows no more.
// No executor reads a larger certificate.
constexpr std::size_t kCertificateFileLimitBytes = std::size_t{16} * 1024 * 1024;

using FileId = std::pair<dev_t, ino_t>;

std::optional<FileId> find_file_id(const Path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::nullopt;
  return FileId(status.st_dev, status.st_ino);
}

bool is_in_proc(const Path& directory) {
  struct statfs disk{};
  return ::statfs(directory.c_str(), &disk) == 0 && disk.f_type == PROC_SUPER_MAGIC;
}

// Follows links as the kernel does, but stops at /proc, where a link such as /proc/self/fd/9 may
// lead elsewhere a moment later. Nullopt if there is no such file.
std::optional<Path> follow_links(const Path& path) {
  std::error_code error;
  const Path absolute = std::filesystem::absolute(path, error);
  std::deque<Path> parts(absolute.begin(), absolute.end());
  Path reached;
  for (int links = 0; !parts.empty() && links <= kFollowedLinksLimit;) {
    const Path part = std::move(parts.front());
    parts.pop_front();
    if (part.empty() || part == ".") continue;
    const Path next = part == ".." ? reached.parent_path() : reached / part;
    const auto status = std::filesystem::symlink_status(next, error);
    if (error) return std::nullopt;
    if (std::filesystem::is_symlink(status)) {
      const Path target = std::filesystem::read_symlink(next, error);
      parts.insert(parts.begin(), target.begin(), target.end());
      ++links;
      continue;
    }
    reached = next;
    if (is_in_proc(reached)) return reached;
  }
  return parts.empty() && !reached.empty() ? std::optional(reached) : std::nullopt;
}

bool is_node_certificate(const Path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  const auto role = net::holder_of(read_file(path, kCertificateFileLimitBytes).value_or("")).role;
  return role == net::CertificateRole::Server || role == net::CertificateRole::Agent;
}

class CredentialIndex {
 public:
  explicit CredentialIndex(const std::vector<CredentialFile>& credentials) {
    for (const CredentialFile& credential : credentials) {
      std::error_code error;
      Path path = std::filesystem::canonical(credential.path, error);
      if (error) continue;
      if (const auto id = find_file_id(path)) nouns_.emplace(*id, credential.noun);
      while (path.has_relative_path()) {
        path = path.parent_path();
        if (const auto id = find_file_id(path)) nouns_below_.emplace(*id, credential.noun);
      }
    }
  }

  // What the path leads to; empty if a confined job may use it.
  std::string describe(const Path& named, bool is_mount) const {
    const auto path = follow_links(named);
    if (!path) return {};
    if (is_in_proc(*path)) return "/proc";
    for (Path at = *path; at.has_relative_path(); at = at.parent_path()) {
      if (const std::string* noun = find_noun(nouns_, at)) return "the node's " + *noun;
    }
    if (const std::string* noun = is_mount ? find_noun(nouns_below_, *path) : nullptr)
      return "a directory that contains the node's " + *noun;
    if (named.filename().string().starts_with("dkron-processor-") ||
        path->filename().string().starts_with("dkron-processor-"))
      return "the configuration file of a processor";
    return is_node_certificate(*path) ? "the certificate of a node" : "";
  }

 private:
  using Nouns = std::map<FileId, std::string>;
  static const std::string* find_noun(const Nouns& nouns, const Path& path) {
    const auto id = find_file_id(path);
    const auto found = id ? nouns.find(*id) : nouns.end();
    return found == nouns.end() ? nullptr : &found->second;
  }

  Nouns nouns_;
  Nouns nouns_below_;  // By the directories above the credentials.
};

// Libraries end a path at a NUL. Some also trim it, or remove `..` before they follow links.
std::set<std::string> spellings_of(std::string_view path) {
  path = path.substr(0, path.find('\0'));
  std::set<std::string> spellings{std::string(path), std::string(go::trim_space(path))};
  spellings.emplace(path.substr(std::min(path.find_first_not_of(" \t\n\v\f\r"), path.size())));
  spellings.insert(Path(path).lexically_normal().string());
  std::erase_if(spellings, [](const std::string& one) { return one.size() >= PATH_MAX; });
  return spellings;
}

}  // namespace

Result<void> check_confined_files(const std::vector<CredentialFile>& credentials,
                                  const std::vector<executor::NamedFile>& files) {
  const CredentialIndex index(credentials);
  for (const executor::NamedFile& file : files) {
    for (const std::string& path : spellings_of(file.path)) {
      const std::string found = index.describe(path, file.is_mount);
      if (found.empty()) continue;
      return fail(ErrorCode::Forbidden,
                  "the setting " + go::quote(file.setting) + " leads to " + found +
                      ", which a job that a confined token saved may not use. Give the job a file "
                      "of its own, or have an administrator remove its is_confined mark");
    }
  }
  return {};
}

}  // namespace dkron::node
