#include "agent/node_credentials.h"

#include "agent/directories/rescue_directory.h"
#include "lib/base/text/lists.h"
#include "lib/cloud/cloud.h"

namespace dkron::agent {

std::vector<node::CredentialFile> list_credential_files(const config::Config& config,
                                                        const Path& config_file) {
  // The CA's certificate is not among them: it is public, and jobs use it to verify servers.
  std::vector<node::CredentialFile> files{
      {config.tls.key, "TLS key"},
      {config.tls.certificate, "TLS certificate"},
      {config.http_key, "TLS key"},
      {config.credentials.manual.key, "TLS key"},
      {config.credentials.ca_key_file, "CA key"},
      {config.credentials.directory, "credentials directory"},
      {config.credentials.join_token_file, "join token"},
      {config.credentials.preshared_tokens_file, "join tokens"},
      {config.config_dir / "recovery-kit", "recovery kit"},
      {config.secrets_key_file, "secrets key"},
      {config_file, "configuration file"},
      {"/etc/default/dkron", "configuration file"},
      {config.data_dir, "data directory"},
      {config.snapshots.directory, "snapshot directory"},
      {config.security.audit_file, "audit file"},
      {"/var/run/secrets/kubernetes.io/serviceaccount/token", "service account token"},
      {"/var/run/docker.sock", "container engine socket"}};
  for (const Path& path : rescue_paths(config)) files.push_back({path, "rescue directory"});
  for (const char* variable :
       {"KUBECONFIG", "GOOGLE_APPLICATION_CREDENTIALS", "CLOUDSDK_CONFIG",
        "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "DOCKER_CONFIG", "DOCKER_CERT_PATH"}) {
    for (const std::string& path : split_nonempty(cloud::process_environment(variable), ':'))
      files.push_back({path, variable});
  }
  if (const std::string host = cloud::process_environment("DOCKER_HOST");
      host.starts_with("unix://"))
    files.push_back({host.substr(host.find("//") + 2), "container engine socket"});
  if (const Path home = cloud::process_environment("HOME"); !home.empty()) {
    for (const std::string name : {".aws", ".config/gcloud", ".docker", ".kube", ".ssh"})
      files.push_back({home / name, "~/" + name});
  }
  return files;
}

}  // namespace dkron::agent
