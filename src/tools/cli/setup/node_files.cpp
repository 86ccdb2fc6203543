#include "tools/cli/setup/node_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdio>

#include "agent/addresses.h"
#include "agent/start_checks.h"
#include "domain/config/file.h"
#include "domain/config/s3_location.h"
#include "lib/base/paths.h"
#include "lib/base/scratch.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_issuer.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

// The SHA-256 of packaging/dkron.yml, which test_init.py checks, and of those of earlier releases.
constexpr std::array<std::string_view, 3> kPackagedConfigHashes{
    "c1a6d2dd4f3feb6466238db33d495cde7f969612ee844585ee1e9bb0a7c92743",
    "986f717ae6aa6417ee6977a4ace65c7b825df340e021fddfed42a26d18948de9",
    "53423c4a1477c04f35b2aa4ad01edd061699c4025fe3d5f8dd64a66da341c1e4"};

Result<Path> chosen_directory(const Flags& flags, const std::string& flag, const Path& standard) {
  const Path given = flags.has(flag) ? Path(given_value(flags, flag)) : standard;
  if (given.empty()) return usage_error("set --" + flag + " to a directory");
  std::error_code error;
  const Path path = std::filesystem::absolute(given, error);
  if (error) return fail_errno(given.string(), error.value());
  return (path / "").lexically_normal().parent_path();
}

bool can_create_directory(Path path) {
  while (!is_present(path) && path.has_relative_path()) path = path.parent_path();
  return ::access(path.c_str(), W_OK) == 0;
}

Result<Path> choose_job_dir(const Flags& flags, const NodeFiles& files) {
  const Path standard = files.user.is_service() ? kSystemJobDir : files.data_dir.string() + "-jobs";
  DK_ASSIGN(Path jobs, chosen_directory(flags, "job-dir", standard));
  for (const Path& kept : {files.data_dir, files.credentials_dir()}) {
    if (is_inside_directory(jobs, kept) || is_inside_directory(kept, jobs))
      return usage_error("--job-dir must neither contain nor be inside " + kept.string());
  }
  return flags.has("job-dir") || can_create_directory(jobs) ? jobs : Path();
}

std::string yaml_scalar(const std::string& value) {
  constexpr const char* kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
  const bool is_path = value.starts_with('/') && value.find_first_not_of(kPlain) == value.npos;
  return is_path ? value : json::serialize(json::value(value));
}

// A node advertises a loopback address only if it is told to.
std::string loopback_to_advertise(const Flags& flags) {
  const auto bind = config::split_host_port(
      config::render_address(given_value(flags, "bind-addr")).value_or(""), 0);
  if (flags.has("advertise-addr") || !bind || !agent::is_loopback_host(bind->host)) return "";
  return given_value(flags, "bind-addr");
}

Result<void> check_config_text(const std::string& text) {
  DK_ASSIGN(const auto loaded, load_config_text(text));
  DK_ASSIGN(const auto addresses, agent::resolve_addresses(loaded.config));
  DK_TRY(agent::check_tags_fit(loaded.config, addresses));
  // The credentials do not exist yet, so only the listeners are checked.
  config::Config listeners;
  listeners.server = loaded.config.server;
  listeners.security.allows_insecure_cluster = true;
  listeners.rpc_port = loaded.config.rpc_port;
  DK_ASSIGN(const auto scratch, Scratch::make());
  listeners.data_dir = scratch->path();
  std::vector<std::string> problems;
  DK_TRY(agent::check_start(listeners, addresses, &problems));
  if (!problems.empty()) return invalid(problems.front());
  for (const std::string& warning : addresses.warnings)
    std::fprintf(stderr, "warning: %s\n", warning.c_str());
  return {};
}

// A directory need not exist yet.
Result<void> check_backup_location(const std::string& location) {
  if (location.empty() || location.contains("://"))
    return config::parse_s3_url(location).transform([](const config::S3Location&) {});
  std::error_code ignored;
  Path existing = location;
  while (!std::filesystem::exists(existing, ignored) && existing.has_relative_path())
    existing = existing.parent_path();
  if (std::filesystem::is_directory(existing, ignored)) return {};
  return invalid("cannot use --backup: " + existing.string() + " is not a directory");
}

}  // namespace

std::vector<Option> setup_options(std::vector<Option> own) {
  own.insert(
      own.end(),
      {{"backup", Type::String, "",
        "For a server: directory or s3://BUCKET/PREFIX for the continuous backup and\n"
        "the snapshots, which weekly drills then prove"},
       {"config-dir", Type::String, "",
        "Directory for dkron.yml and the credentials.\n"
        "Defaults to /etc/dkron for root, and otherwise to ~/.dkron."},
       {"data-dir", Type::String, "",
        "Directory for the node's data.\n"
        "Defaults to /var/lib/dkron for root, and otherwise to ~/.local/share/dkron."},
       {"job-dir", Type::String, "",
        "Working directory and home of shell jobs. Defaults to /var/lib/dkron-jobs\n"
        "for the service, and otherwise to --data-dir with the suffix -jobs."},
       {"no-start", Type::Bool, "", "Do not start the systemd service"},
       {"node-name", Type::String, "", "Unique name of this node. Defaults to the host name."}});
  for (const Option& option : config::agent_options()) {
    if (std::ranges::contains(kCopiedSettings, option.name) || option.name == "http-allowed-hosts")
      own.push_back(option);
  }
  return own;
}

std::string backup_location(const Flags& flags) {
  const std::string location = given_value(flags, "backup");
  return location.empty() || location.contains("://") ? location : absolute_path(location).string();
}

std::string given_value(const Flags& flags, std::string_view name) {
  const auto found = flags.given.find(name);
  return found == flags.given.end() ? "" : found->second.back();
}

bool is_present(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

Path default_config_dir() {
  if (::geteuid() == 0) return kSystemConfigDir;
  const auto sources = process_settings();
  return !sources || sources->home.empty() ? Path() : sources->home / ".dkron";
}

Result<NodeFiles> NodeFiles::from(const Flags& flags) {
  if (flags.has("config")) return usage_error("use --config-dir instead of --config");
  const Path data =
      ::geteuid() == 0 ? Path(kSystemDataDir) : user_directory("XDG_DATA_HOME", ".local/share");
  NodeFiles files;
  DK_ASSIGN(files.config_dir, chosen_directory(flags, "config-dir", default_config_dir()));
  DK_ASSIGN(files.data_dir, chosen_directory(flags, "data-dir", data));
  if ((files.config_dir / "").string().starts_with((files.data_dir / "").string()))
    return usage_error(
        "--config-dir must be outside --data-dir, to keep the keys apart from the data");
  DK_ASSIGN(files.user, NodeUser::of(files.config_dir));
  DK_ASSIGN(files.job_dir, choose_job_dir(flags, files));
  return files;
}

bool NodeFiles::has_config() const {
  const auto text = read_file(config_file(), config::kFileLimitBytes);
  if (!text) return is_present(config_file());
  return !std::ranges::contains(kPackagedConfigHashes, net::sha256_hex(*text));
}

Result<UniqueFd> NodeFiles::lock() const {
  const bool is_new = !is_present(config_dir);
  DK_TRY(make_directories(config_dir));
  if (is_new) DK_TRY(user.share(config_dir));
  DK_ASSIGN(UniqueFd directory, open_file(config_dir, O_RDONLY | O_DIRECTORY));
  if (::flock(directory.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return fail(ErrorCode::Conflict, "another init or join is using " + config_dir.string());
  return directory;
}

Result<void> NodeFiles::make_node_directories() const {
  DK_TRY(user.make_directory(data_dir));
  for (const Path& directory : {config_dir, data_dir}) {
    if (::access(directory.c_str(), W_OK) != 0)
      return fail_errno("cannot write to " + directory.string(), errno);
  }
  DK_TRY(user.make_directory(credentials_dir()));
  if (!job_dir.empty()) return user.make_directory(job_dir);
  std::fprintf(stderr, "warning: cannot create a directory for jobs beside %s; set job-dir in %s\n",
               data_dir.c_str(), config_file().c_str());
  return {};
}

Result<void> NodeFiles::write_draft(const Path& draft, const std::string& text) const {
  DK_TRY(write_file_durably(draft, text));
  return user.share(draft);
}

Result<void> NodeFiles::install_draft(const Path& draft) const {
  if (::rename(draft.c_str(), config_file().c_str()) != 0)
    return fail_errno(config_file().string(), errno);
  return fsync_directory(config_dir);
}

std::string NodeFiles::start_command() const {
  if (user.is_service() && has_service()) return "systemctl enable --now dkron";
  return (user.is_service() ? "runuser -u " + user.name() + " -- " : "") + "dkron agent --config " +
         yaml_scalar(config_file());
}

Result<bool> NodeFiles::start(const Flags& flags) const {
  if (flags.is_on("no-start") || !user.is_service() || data_dir != kSystemDataDir ||
      !has_service()) {
    print_line("\nStart the node:\n  " + start_command());
    return false;
  }
  DK_TRY(start_service());
  print_line("\nStarted the dkron service.");
  return true;
}

std::string text_setting(const std::string& name, const std::string& value) {
  const bool is_number = name.ends_with("-port") || name == "leader-priority";
  return name + ": " + (is_number ? value : yaml_scalar(value)) + "\n";
}

std::string list_setting(const std::string& name, const std::vector<std::string>& values) {
  return values.empty() ? "" : name + ": [" + joined(values, ", ", yaml_scalar) + "]\n";
}

Result<std::string> make_config(const NodeFiles& files, const Flags& flags, const std::string& name,
                                bool is_server, bool is_witness) {
  if (name.empty() || name.size() > net::kCertificateNameLimitBytes ||
      escape_control_characters(name) != name)
    return usage_error("--node-name must have 1 to 200 bytes, and no control characters");
  if (given_value(flags, "federation-mode") == "passive" && !flags.has("region"))
    return usage_error("--federation-mode passive requires --region");
  const std::string backup = backup_location(flags);
  if (flags.has("backup") && (!is_server || is_witness))
    return usage_error("--backup is only for a server that is not a witness");
  if (flags.has("backup")) DK_TRY(check_backup_location(backup));
  using Names = config::ManagedCredentials;
  std::string text = "# Configuration of this node. `dkron agent --help` lists the settings.\n";
  const auto set = [&text](const std::string& key, const std::string& value) {
    if (!value.empty()) text += text_setting(key, value);
  };
  set("node-name", name);
  text += is_server ? "server: true\n" : "server: false\n";
  if (is_witness) text += "witness: true\n";
  set("data-dir", files.data_dir);
  set("job-dir", files.job_dir);
  set("advertise-addr", loopback_to_advertise(flags));
  for (const char* key : kCopiedSettings) set(key, given_value(flags, key));
  text += list_setting("http-allowed-hosts", list_values(flags, "http-allowed-hosts"));
  text += "acl-enabled: true\n\n# The node renews these files. The gossip key is there too.\n";
  const Path credentials = files.credentials_dir();
  set("credentials-dir", credentials);
  set("cert-file", credentials / Names::kCertificateFile);
  set("key-file", credentials / Names::kKeyFile);
  set("trusted-ca-file", credentials / Names::kTrustedFile);
  if (is_witness) {
    set("audit-file", files.data_dir / "audit.log");
  } else if (is_server) {
    set("secrets-key-file", credentials / Names::kSecretsKeyFile);
    set("cert-lifetime", given_value(flags, "cert-lifetime"));
    text += "\n";
    set("audit-file", files.data_dir / "audit.log");
    set("snapshot-dir", backup);
    text += backup.empty() ? "# Set snapshot-dir to keep the snapshots off this machine.\n"
                           : "snapshot-continuous: true\n";
    text +=
        "snapshot-interval: 1h\n"
        "drill-interval: 168h\n"
        "# A shell job on a server could read the cluster's keys.\n"
        "executors-allow: [http]\n";
  }
  DK_TRY(check_config_text(text));
  return text;
}

Result<config::Sources> local_node_settings(const Flags& flags) {
  DK_ASSIGN(auto sources, process_settings());
  sources.flags = flags;
  if (const Path standard = default_config_dir() / "dkron.yml";
      credentials_directory(sources).empty() && !has_config_file(flags) && is_present(standard))
    sources.flags.given["config"] = {standard};
  return sources;
}

Result<config::Loaded> load_config_text(const std::string& text) {
  DK_ASSIGN(const auto scratch, Scratch::make());
  DK_TRY(write_file(scratch->path() / "dkron.yml", text));
  return load_config_file(scratch->path() / "dkron.yml");
}

Result<config::Loaded> load_config_file(const Path& file) {
  config::Sources sources;
  sources.flags.given["config"] = {file};
  sources.working_directory = file.parent_path();
  return config::load(sources);
}

}  // namespace dkron::cli
