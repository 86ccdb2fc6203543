// `dkron tls ...`: creates a certificate authority, and creates and revokes certificates.
#include <fcntl.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>

#include "lib/base/file.h"
#include "lib/base/host_name.h"
#include "lib/net/tls/certificate_issuer.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kAuthorityFileLimitBytes = std::size_t{1024} * 1024;
constexpr Option kTlsDirectory{"dir", Type::String, ".", "Directory for the new files"};
constexpr std::array kAuthorityOptions{
    kTlsDirectory, Option{"days", Type::Int, "3650", "Number of days that the CA is valid"}};
constexpr Option kAuthorityFile{"ca-file", Type::String, "",
                                "CA certificate. Defaults to dkron-ca.pem in --dir."};
constexpr Option kAuthorityKeyFile{"ca-key-file", Type::String, "",
                                   "CA key. Defaults to dkron-ca-key.pem in --dir."};
constexpr std::array kRevokeOptions{Option{"dir", Type::String, ".", "Directory of dkron-crl.pem"},
                                    kAuthorityFile, kAuthorityKeyFile};
constexpr std::array kCertificateOptions{
    kTlsDirectory,
    Option{"server", Type::Bool, "", "Create a certificate for a server"},
    Option{"agent", Type::Bool, "", "Create a certificate for an agent"},
    Option{"cli", Type::Bool, "", "Create a certificate for commands and other clients"},
    Option{"node-name", Type::String, "",
           "Name of the node or client. Defaults to this machine's host name."},
    Option{"ip", Type::Strings, "", "IP address at which clients reach the API. Can be repeated."},
    Option{"dns", Type::Strings, "", "DNS name at which clients reach the API. Can be repeated."},
    Option{"days", Type::Int, "365", "Number of days that the certificate is valid"},
    kAuthorityFile,
    kAuthorityKeyFile};

struct PairFiles {
  PairFiles(const Path& directory, const std::string& stem)
      : certificate((directory / (stem + ".pem")).lexically_normal()),
        key((directory / (stem + "-key.pem")).lexically_normal()) {}
  Path certificate;
  Path key;

  json::object to_json() const {
    return {{"cert_file", certificate.string()}, {"key_file", key.string()}};
  }
};

Result<void> create_new_file(const Path& path, const std::string& content, unsigned mode) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file.is_open() && errno == EEXIST) {
    return fail(ErrorCode::Conflict,
                path.string() + " already exists; move it away, or choose another --dir");
  }
  if (!file.is_open()) return fail_errno(path.string(), errno);
  auto written = write_all(file.get(), content, path);
  if (written && ::fsync(file.get()) != 0) written = fail_errno(path.string(), errno);
  if (!written) ::unlink(path.c_str());
  return written;
}

// Writes both files or neither.
Result<void> save_key_pair(const PairFiles& files, const net::KeyPair& pair) {
  if (files.key.has_parent_path()) {
    if (auto made = make_directories(files.key.parent_path()); !made) return made;
  }
  if (auto saved = create_new_file(files.key, pair.key, 0600); !saved) return saved;
  if (auto saved = create_new_file(files.certificate, pair.certificate, 0644); !saved) {
    ::unlink(files.key.c_str());
    return saved;
  }
  print_line("Created " + files.certificate.string() + " and " + files.key.string());
  return {};
}

Result<Reply> create_tls_authority(const Flags& flags) {
  const auto pair = net::create_authority(config::read_int(flags.get("days", kAuthorityOptions)));
  if (!pair) return fail(pair.error());
  const PairFiles files(flags.get("dir", kAuthorityOptions), "dkron-ca");
  if (auto saved = save_key_pair(files, *pair); !saved) return fail(saved.error());
  return Reply{
      .data = files.to_json(),
      .text =
          "Keep the key away from the nodes: whoever has it can create a server's certificate.\n"
          "Next, run `dkron tls cert create --server --node-name NAME` for each server."};
}

Result<net::CertificateRequest> read_certificate_request(const Flags& flags) {
  using Role = net::CertificateRole;
  std::vector<Role> roles;
  for (const Role role : {Role::Server, Role::Agent, Role::Cli}) {
    if (flags.has(to_string(role)) && config::read_bool(flags.get(to_string(role), {})))
      roles.push_back(role);
  }
  if (roles.size() != 1) return usage_error("set exactly one of --server, --agent and --cli");
  const std::string name = flags.has("node-name") ? flags.get("node-name", {}) : host_name();
  if (name.contains('/'))
    return usage_error("--node-name must not contain a slash, because it is part of a file name");
  return net::CertificateRequest{{roles.front(), name},
                                 config::read_int(flags.get("days", kCertificateOptions)),
                                 list_values(flags, "ip"),
                                 list_values(flags, "dns")};
}

Result<std::string> read_authority_file(const Path& path) {
  auto text = read_file(path, kAuthorityFileLimitBytes);
  if (!text && text.error().code == ErrorCode::NotFound)
    text.error().message += ". Run `dkron tls ca create`, or set --ca-file and --ca-key-file";
  return text;
}

PairFiles authority_files(const Flags& flags, const Path& directory) {
  PairFiles files(directory, "dkron-ca");
  if (flags.has("ca-file")) files.certificate = flags.get("ca-file", {});
  if (flags.has("ca-key-file")) files.key = flags.get("ca-key-file", {});
  return files;
}

Result<net::KeyPair> read_authority(const PairFiles& files) {
  const auto certificate = read_authority_file(files.certificate);
  const auto key = read_authority_file(files.key);
  if (!certificate || !key) return fail(certificate ? key.error() : certificate.error());
  return net::KeyPair{*certificate, *key};
}

void print_tls_settings(const net::CertificateHolder& holder, const PairFiles& files,
                        const Path& authority) {
  const bool is_node = holder.role != net::CertificateRole::Cli;
  const auto setting = [is_node](const char* key, const Path& file) {
    std::error_code ignored;
    const Path path =
        is_node ? "/etc/dkron" / file.filename() : std::filesystem::absolute(file, ignored);
    print_line(key + json::serialize(json::value(path.string())));
  };
  if (is_node) {
    print_line("Copy them and " + authority.string() +
               " to the node, install them with\n`sudo install -g dkron -m 640 FILE... "
               "/etc/dkron/`, and add these settings to dkron.yml:\n\n  node-name: " +
               json::serialize(json::value(holder.name)));
  } else {
    print_line("Save these settings in a file for --config, or pass them as flags:\n\n");
  }
  setting("  cert-file: ", files.certificate);
  setting("  key-file: ", files.key);
  setting("  trusted-ca-file: ", authority);
}

Result<Reply> create_tls_certificate(const Flags& flags) {
  const auto request = read_certificate_request(flags);
  if (!request) return fail(request.error());
  const Path directory = flags.get("dir", kCertificateOptions);
  const PairFiles authority = authority_files(flags, directory);
  const auto signer = read_authority(authority);
  if (!signer) return fail(signer.error());
  const auto pair = net::issue_certificate(*signer, *request);
  if (!pair) return fail(pair.error());
  const net::CertificateHolder& holder = request->holder;
  const PairFiles files(directory, std::string(to_string(holder.role)) + "-" + holder.name);
  if (auto saved = save_key_pair(files, *pair); !saved) return fail(saved.error());
  print_tls_settings(holder, files, authority.certificate);
  json::object created = files.to_json();
  created["trusted_ca_file"] = authority.certificate.string();
  return Reply{.data = std::move(created)};
}

Result<Reply> revoke_tls_certificate(const Flags& flags) {
  const Path directory = flags.get("dir", kRevokeOptions);
  const Path file = (directory / "dkron-crl.pem").lexically_normal();
  const auto signer = read_authority(authority_files(flags, directory));
  if (!signer) return fail(signer.error());
  const auto certificate = read_file(flags.positional.front(), kAuthorityFileLimitBytes);
  if (!certificate) return fail(certificate.error());
  const auto previous = read_file(file, kAuthorityFileLimitBytes);
  if (!previous && previous.error().code != ErrorCode::NotFound) return fail(previous.error());
  const auto list = net::revoke_certificate(*signer, previous.value_or(""), *certificate);
  if (!list) return fail(list.error());
  if (auto written = write_file_durably(file, *list, 0644); !written) return fail(written.error());
  return Reply{
      .data = json::object{{"crl_file", file.string()}},
      .text = "Added the certificate to " + file.string() +
              "\nCopy that file to every node, set client-crl-file to it, and restart the nodes."};
}

}  // namespace

Command tls_command() {
  Command authority{"create",
                    "Create a certificate authority",
                    "Creates dkron-ca.pem and dkron-ca-key.pem. Existing files are never replaced.",
                    "",
                    kAuthorityOptions,
                    create_tls_authority,
                    {}};
  authority.reads_config = false;
  Command certificate{
      "create",
      "Create a certificate for a server, an agent or a client",
      "Creates ROLE-NAME.pem and ROLE-NAME-key.pem, and prints the settings that use them.\n"
      "Existing files are never replaced.\n\n"
      "Nodes verify each other by role, so a certificate stays valid when an address changes.\n"
      "Browsers and other HTTP clients verify the address: a node's certificate is valid for\n"
      "localhost, 127.0.0.1 and ::1, and for the values of --ip and --dns.",
      "",
      kCertificateOptions,
      create_tls_certificate,
      {}};
  certificate.reads_config = false;
  certificate.target_flags = {"node-name"};
  certificate.argument_advice = "Name the node with --node-name";
  certificate.rules = {{"ip", FlagRule::Kind::Excludes, "cli"},
                       {"dns", FlagRule::Kind::Excludes, "cli"}};
  Command revoke{"revoke",
                 "Revoke a certificate",
                 "Adds the certificate in FILE to dkron-crl.pem, the file for client-crl-file.",
                 {"FILE", "the certificate's file is required"},
                 kRevokeOptions,
                 revoke_tls_certificate,
                 {}};
  revoke.reads_config = false;
  Command group{"tls", "Create certificates for mutual TLS", "", "", {}, nullptr, {}};
  group.description =
      "Creates certificates for mutual TLS. Run `dkron tls ca create` once, and then\n"
      "`dkron tls cert create` for each node.";
  group.commands = {
      {"ca", "Manage the certificate authority", "", "", {}, nullptr, {}, {authority}},
      {"cert", "Manage certificates", "", "", {}, nullptr, {}, {certificate, revoke}}};
  group.is_ours = true;
  return group;
}

}  // namespace dkron::cli
