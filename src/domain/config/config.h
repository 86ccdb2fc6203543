// Config: how one node is set up, after flags, environment, file and defaults are merged (spec cli
// 4).
//
// A plain value. load() reads the file system and the machine's name, so it blocks; it belongs to
// the start.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "domain/config/flags.h"
#include "domain/config/login_settings.h"
#include "domain/config/option.h"
#include "domain/config/processor_files.h"
#include "domain/config/security_settings.h"
#include "domain/config/setting_change.h"
#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/log.h"
#include "lib/base/time.h"

namespace dkron::config {

// Certificates of this node and whom it trusts (spec cli 11). The three files are set together.
struct Tls {
  Path certificate;  // Empty: no TLS.
  Path key;
  Path trusted;
  Path revoked;                 // Empty: none.
  bool verify_clients = false;  // Mutual.
  bool for_http = true;         // The API and the web UI too.
  bool is_on() const { return !certificate.empty(); }
};

// See docs/internals/credentials.md.
struct ManagedCredentials {
  static constexpr const char* kCertificateFile = "node.pem";
  static constexpr const char* kKeyFile = "node-key.pem";
  static constexpr const char* kTrustedFile = "ca.pem";
  static constexpr const char* kRevokedFile = "revoked";
  static constexpr const char* kSecretsKeyFile = "secrets.key";

  Path directory;  // Empty: credentials are not managed.
  std::string join_token;
  Path join_token_file;
  Duration lifetime{0};  // 0: unchanged.
  Path preshared_tokens_file;
  // What an existing node adopts. Config::tls names the files in `directory` instead.
  Tls manual;
  Path ca_key_file;

  bool is_on() const { return !directory.empty(); }
};

// What the leader saves by itself.
struct Snapshots {
  Duration interval{0};  // 0: nothing.
  std::size_t keep = 0;
  Path directory;
  std::string command;  // Gets each file's path; empty: none.
  bool is_continuous = false;
  Duration retention{0};  // Of the continuous backup.
  Duration drill_interval{0};  // 0: no drills.
};

// What a node keeps of outputs that are longer than their records; see node::KeptOutputs.
struct KeptOutputs {
  std::uint64_t disk_bytes = 0;
  Duration age{0};
};

// An HTTP call that tells of runs; without a payload it is not made.
struct Webhook {
  std::string endpoint;
  std::string payload;  // A template, see notify/template.h.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string secret{};  // Of its signature; empty: none.
};

// Whom the leader tells of runs.
struct Notifications {
  std::string mail_host;  // Empty: nobody gets mail.
  int mail_port = 0;
  std::string mail_username;
  std::string mail_password;
  std::string mail_from;
  std::string mail_payload;
  std::string mail_subject_prefix;
  Webhook webhook;      // When a run is over.
  Webhook pre_webhook;  // When it begins.
  std::string cronitor_endpoint;
  std::string webhook_notify_on = "always";  // Or "success", "failure", "change".
  std::vector<std::string> findings{};       // URLs, email addresses, or kServersWebhook.
  std::string heartbeat_url{};
  Duration digest{0};       // 0: nothing is merged.
  std::string ui_url{};     // As set: the address above /ui, without a final slash.
  std::string cluster_name{};  // Empty: it is made from the cluster's ID.
  std::string local_url{};  // This server's own, for links without ui_url. Empty: it has no UI.

  static constexpr std::string_view kServersWebhook = "true";
};

// How shell jobs run; see executor::ShellOptions.
struct Shell {
  bool words_of_4_0 = false;
  std::vector<std::string> env_allow;
  std::vector<std::string> env_pass;
};

// How often the leader tries to reach the node of a run that it cannot have begun yet.
struct RunOffers {
  std::optional<int> retries;  // Behind the first attempt; nullopt: until Config::lost_run_limit.
  Duration first_pause = milliseconds(500);  // Doubled up to the longest.
  Duration longest_pause = seconds(10);
};

// Which jobs have series of their own in a server's metrics.
struct JobMetrics {
  std::size_t one_off_series = 10'000;
  bool has_recurring_jobs = true;
};

// Where metrics are sent, as host:port; empty: nowhere.
struct Statsd {
  std::string plain;
  std::string dog;
  std::vector<std::string> dog_tags;
};

// What the data directory says about the node. load() leaves it empty; see safe_defaults.h.
struct StoredNode {
  bool has_data = false;
  bool runs_only_http = false;    // The server was new when it got that default.
  std::string network_address{};  // One that the data names, and that is not on loopback.
};

struct Config {
  bool server = false;
  bool is_witness = false;  // A server that votes, but has no keys, runs no jobs and does not lead.
  std::uint32_t leader_priority = 0;
  std::string node_name;
  int bootstrap_expect = 0;
  bool bootstrap = false;
  bool devmode = false;
  Path data_dir;
  Path job_dir;          // Empty: none.
  Path initial_job_dir;  // Empty: none.
  Path rescue_dir;       // Empty: the default.
  StoredNode stored;
  // Nobody has set these, so their values depend on the data directory.
  bool has_default_job_dir = false;
  bool has_default_bind_addr = false;
  bool has_default_http_addr = false;
  bool has_default_executors = false;
  std::string datacenter;
  std::string region;
  bool is_passive = false;  // The server never bootstraps, and may join another region's cluster.
  std::map<std::string, std::string> tags;  // The user's; reserved ones are refused.

  std::string bind_addr;  // Templates are not yet rendered (address.h).
  std::string advertise_addr;
  std::string http_addr;
  int rpc_port = 0;
  int advertise_rpc_port = 0;  // 0: that of rpc_port, which 0 lets the system choose.
  std::string profile;
  std::string encrypt;
  Tls tls;
  Path http_certificate;  // Empty: the API uses `tls`.
  Path http_key;
  ManagedCredentials credentials;
  Security security;
  Login login;
  Path secrets_key_file;                                      // Empty: none.
  std::optional<std::vector<std::string>> allowed_executors;  // Not set: all.
  bool allows_privileged_containers = false;
  Path config_dir;                      // Of the configuration file, or /etc/dkron.
  Path plugin_dir;                      // Empty: none.
  std::vector<std::string> join;        // Tried once, when `retry_join` is empty.
  std::vector<std::string> retry_join;  // Tried until one answers.
  int retry_max = 0;                    // Attempts; 0: without end.
  Duration retry_interval{0};
  Duration discovery_timeout{0};
  Duration serf_reconnect_timeout{0};
  int raft_multiplier = 1;
  std::uint64_t max_cluster_version = 0;  // 0: the highest that this build supports.
  Duration dead_server_limit{0};          // 0: votes of dead servers are kept.
  Duration lost_run_limit{0};             // Their node may be gone for so long.
  RunOffers run_offers;
  std::uint32_t max_running_jobs = 0;  // 0: no limit.
  std::uint32_t catch_up_rate = 0;     // Per second; 0: no limit.

  Snapshots snapshots;
  KeptOutputs kept_outputs;
  Notifications notifications;
  ProcessorFiles processor_files;  // Only on servers.
  Shell shell;

  bool ui = true;
  bool enable_prometheus = false;
  JobMetrics job_metrics;
  Statsd statsd;
  std::string otel_endpoint;  // Empty: no traces. See rpc/trace_exporter.h.
  log::Level log_level = log::Level::Info;
  log::Format log_format = log::Format::Text;
  Duration drain_timeout{0};  // 0: without end.
  int leave_exit_status = 0;

  Duration election_timeout() const { return milliseconds(500) * raft_multiplier; }
  bool has_https() const { return !http_certificate.empty() || (tls.is_on() && tls.for_http); }
  bool encrypts_gossip() const { return !encrypt.empty() || credentials.is_on(); }
};

struct Sources {
  Flags flags;
  std::map<std::string, std::string> environment;  // Of the process.
  Path home;
  Path working_directory;
};

struct Loaded {
  Config config;
  std::optional<Path> file;           // The file in use.
  bool has_explicit_name = false;     // Otherwise node-name is the host name.
  bool has_explicit_data_dir = false;
  std::vector<std::string> warnings;  // Unknown keys, a log level that is none.
  std::vector<SettingChange> key_changes;  // Among them the misspelled keys, which stop a start.
  // Every option as it was given or by default, to find what a reload changes. Holds secrets.
  std::map<std::string, std::string> values;
};

// Errors are InvalidArgument with texts of spec cli 3 and 4, e.g. `config: Error unmarshalling
// config: ...`.
Result<Loaded> load(const Sources& sources);

// The settings of a command that calls a node: flags, environment, and the file of --config when it
// is given.
Result<std::map<std::string, std::string>> load_values(const Sources& sources,
                                                       std::span<const Option> options);

// The tags that dkron sets itself (spec cli 7).
bool is_reserved_tag(std::string_view key);

}  // namespace dkron::config
