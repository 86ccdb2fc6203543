#include "extensions/executor/kubernetes/kube_access.h"

#include <sys/mman.h>
#include <filesystem>

#include <algorithm>
#include <cerrno>

#include "extensions/discovery/k8s.h"
#include "lib/base/log.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/cloud/cloud.h"
#include "lib/codec/document.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kKubeFileLimitBytes = std::size_t{4} * 1024 * 1024;

const codec::Node& kubeconfig_field(const codec::Node& map, std::string_view key) {
  static const codec::Node kMissing;
  const auto found = std::ranges::find(map.children, key, &codec::Node::key);
  return found == map.children.end() ? kMissing : *found;
}

// A kubeconfig has lists such as "clusters", of a name and a "cluster".
const codec::Node* find_kubeconfig_entry(const codec::Node& root, const std::string& kind,
                                         const std::string& name) {
  for (const codec::Node& entry : kubeconfig_field(root, kind + "s").children) {
    if (kubeconfig_field(entry, "name").text == name) return &kubeconfig_field(entry, kind);
  }
  return nullptr;
}

// The path of the PEM text that `key` names or KEY-data holds; empty if there is none.
Result<std::string> kubeconfig_pem(const codec::Node& map, const std::string& key,
                                   const Path& directory, KubeAccess* access) {
  const std::string& encoded = kubeconfig_field(map, key + "-data").text;
  const std::string& path = kubeconfig_field(map, key).text;
  if (encoded.empty()) return path.empty() ? path : (directory / path).string();
  const auto text = decode_base64(encoded);
  if (!text) return invalid(key + "-data is not Base64");
  const UniqueFd& file = access->files.emplace_back(::memfd_create("kubeconfig", MFD_CLOEXEC));
  if (!file.is_open()) return fail_errno("memfd_create", errno);
  DK_TRY(write_all(file.get(), *text, key));
  return "/proc/self/fd/" + std::to_string(file.get());
}

Result<void> add_kube_token(const Path& file, KubeAccess* access) {
  DK_ASSIGN(const auto token, read_file(file, kKubeFileLimitBytes));
  access->options.headers = {{"Authorization", "Bearer " + std::string(go::trim_space(token))}};
  return {};
}

Result<void> read_kube_user(const codec::Node& user, const Path& directory, KubeAccess* access) {
  for (const char* key : {"exec", "auth-provider", "username", "as"}) {
    if (kubeconfig_field(user, key).kind != codec::ValueKind::Null)
      return invalid(std::string(key).append(" is not supported; use a token or a certificate"));
  }
  const auto certificate = kubeconfig_pem(user, "client-certificate", directory, access);
  DK_ASSIGN(const auto key,
            certificate ? kubeconfig_pem(user, "client-key", directory, access) : certificate);
  access->options.certificate_file = *certificate;
  access->options.key_file = key;
  if (const std::string& file = kubeconfig_field(user, "tokenFile").text; !file.empty())
    return add_kube_token(directory / file, access);
  if (const std::string& token = kubeconfig_field(user, "token").text; !token.empty())
    access->options.headers = {{"Authorization", "Bearer " + token}};
  return {};
}

Result<KubeAccess> read_kubeconfig(const Path& path, std::string name) {
  DK_ASSIGN(const auto documents,
            read_file(path, kKubeFileLimitBytes).and_then([](const std::string& text) {
              return codec::read_documents(codec::Format::Yaml, text);
            }));
  if (documents.roots.empty()) return invalid("it is empty");
  const codec::Node& root = documents.roots.front();
  if (name.empty()) name = kubeconfig_field(root, "current-context").text;
  const codec::Node* context = find_kubeconfig_entry(root, "context", name);
  if (context == nullptr) return invalid("it has no context " + go::quote(name));
  const codec::Node* cluster =
      find_kubeconfig_entry(root, "cluster", kubeconfig_field(*context, "cluster").text);
  const codec::Node* user =
      find_kubeconfig_entry(root, "user", kubeconfig_field(*context, "user").text);
  if (cluster == nullptr || user == nullptr)
    return invalid("the cluster or user of the context " + go::quote(name) + " is missing");
  for (const char* key : {"tls-server-name", "proxy-url"}) {
    if (!kubeconfig_field(*cluster, key).text.empty())
      return invalid(std::string(key).append(" is not supported"));
  }
  KubeAccess access;
  access.context = name;
  access.default_namespace = kubeconfig_field(*context, "namespace").text;
  access.options.url = kubeconfig_field(*cluster, "server").text;
  while (access.options.url.ends_with('/')) access.options.url.pop_back();
  access.options.verify_peer =
      kubeconfig_field(*cluster, "insecure-skip-tls-verify").text != "true";
  access.options.uses_proxy = true;
  DK_ASSIGN(const auto authority,
            kubeconfig_pem(*cluster, "certificate-authority", path.parent_path(), &access));
  access.options.ca_file = authority;
  DK_TRY(read_kube_user(*user, path.parent_path(), &access));
  return access;
}

Result<KubeAccess> read_service_account(const discovery::KubernetesAccess& pod) {
  KubeAccess access;
  access.options.url = pod.base_url;
  access.options.ca_file = (pod.service_account / "ca.crt").string();
  const auto name = read_file(pod.service_account / "namespace", kKubeFileLimitBytes);
  if (name) access.default_namespace = go::trim_space(*name);
  DK_TRY(add_kube_token(pod.service_account / "token", &access));
  return access;
}

// Empty if the service account applies.
std::string kubeconfig_path() {
  std::string path = cloud::process_environment("KUBECONFIG");
  if (!path.empty() || discovery::in_cluster_access()) return path;
  return cloud::process_environment("HOME") + "/.kube/config";
}

}  // namespace

Result<KubeAccess> load_kube_access(const std::string& context) {
  const std::string path = kubeconfig_path();
  if (path.empty() && !context.empty())
    return invalid("context needs a kubeconfig, but this node uses its service account");
  auto access = path.empty() ? discovery::in_cluster_access().and_then(read_service_account)
                             : read_kubeconfig(path, context);
  if (!access) {
    return invalid("cannot use " +
                   (path.empty() ? "the service account" : "the kubeconfig " + path) + ": " +
                   access.error().message);
  }
  if (access->default_namespace.empty()) access->default_namespace = "default";
  return access;
}

bool has_kube_access() {
  const auto access = load_kube_access("");
  std::error_code ignored;
  if (!access && std::filesystem::exists(kubeconfig_path(), ignored))
    log::info("kubernetes: This node cannot run Jobs", {{"error", access.error()}});
  return access.has_value();
}

}  // namespace dkron::executor
