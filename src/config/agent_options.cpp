// The table of spec cli 3.1 and 5: names, types and defaults are the reference's, the words are
// ours.
#include <array>
#include <string>

#include "base/host_name.h"
#include "config/option.h"

namespace dkron::config {
namespace {

constexpr bool kFlag = true;
constexpr bool kFileOnly = false;
constexpr bool kAvailable = true;
constexpr bool kLater = false;  // is_available: accepted when empty, refused when set.
constexpr std::string_view kSynced = "the log is synced on every change";

constexpr std::array kOptions = {
    Option{"advertise-addr", Type::String, "",
           "Address told to other nodes; by default the bind address.\n"
           "Address templates such as {{ GetPrivateIP }} are understood."},
    Option{"advertise-rpc-port", Type::Int, "",
           "RPC port told to other nodes; by default rpc-port"},
    Option{"agent-run-max-retries", Type::Int, "",
           "Further attempts to reach the node of a run before the run ends as lost;\n"
           "by default as many as fit into lost-run-timeout"},
    Option{"agent-run-retry-initial-interval", Type::Duration, "500ms",
           "Pause before the second attempt; doubled before each further one"},
    Option{"agent-run-retry-max-interval", Type::Duration, "10s", "Longest of these pauses"},
    Option{"auto-tls", Type::Bool, "",
           "Accepted for compatibility; certificates are not generated"},
    Option{"bind-addr", Type::String, "{{ GetPrivateIP }}:8946",
           "Address for gossip, and host of the RPC listener.\n"
           "Address templates are understood."},
    Option{"bootstrap-expect", Type::Int, "",
           "Number of servers that form the cluster at its first start.\n"
           "1: this server becomes a cluster of its own when its data directory is empty."},
    Option{"cert-file", Type::String, "",
           "Certificate of this node (PEM), for other nodes and for the API.\n"
           "With key-file and trusted-ca-file it turns TLS on."},
    Option{"check-config", Type::Bool, "",
           "Only tell whether the settings are valid, and what they mean"},
    Option{"client-cert-auth", Type::Bool, "",
           "Demand certificates of clients, signed by trusted-ca-file"},
    Option{"client-crl-file", Type::String, "", "Revocation list for certificates of clients"},
    Option{"config", Type::String, "", "Configuration file (.yaml, .yml, .toml, .json, .env)"},
    Option{"cronitor-endpoint", Type::String, "", "Base URL of Cronitor for notifications"},
    Option{"data-dir", Type::String, "dkron.data", "Directory for the server's data"},
    Option{"datacenter", Type::String, "dc1", "Name of this node's data centre"},
    Option{"dead-server-timeout", Type::Duration, "24h",
           "How long a server may be gone before the leader takes its vote away; 0 = never"},
    Option{"disable-http-tls", Type::Bool, "", "Serve the API and the web UI without TLS"},
    Option{"disable-usage-stats", Type::Bool, "",
           "Accepted for compatibility; nothing is ever sent"},
    Option{"dog-statsd-addr", Type::String, "", "DogStatsD host:port that gets the metrics"},
    Option{"dog-statsd-tags", Type::Strings, "", "Tags of all those metrics, as key:value"},
    Option{"drain-timeout", Type::Duration, "30s",
           "How long a stopping node waits for its runs; 0 = for ever"},
    Option{"enable-prometheus", Type::Bool, "", "Serve Prometheus metrics at /metrics"},
    Option{"encrypt", Type::String, "",
           "Gossip key: 16, 24 or 32 bytes in Base64 (see dkron keygen)"},
    Option{"fast", Type::Bool, "",
           "Accepted for compatibility; the log is always synced on every change", kFlag,
           kAvailable, kSynced},
    Option{"federation-mode", Type::String, "active", "Only active is there"},
    Option{"http-addr", Type::String, ":8080",
           "Address of the HTTP API and the web UI (servers only).\n"
           "Address templates are understood."},
    Option{"join", Type::Strings, "",
           "Addresses to join once at start, when there is no retry-join; may be repeated"},
    Option{"key-file", Type::String, "", "Private key of cert-file (PEM)"},
    Option{"log-format", Type::String, "text", "Form of the log: text (logfmt) or json"},
    Option{"log-level", Type::String, "info", "Log level (debug|info|warn|error|fatal|panic)"},
    Option{"lost-run-timeout", Type::Duration, "60s",
           "How long a run's node may be gone before the run ends as lost"},
    Option{"mail-from", Type::String, "", "Sender address of notification mails"},
    Option{"mail-host", Type::String, "", "Mail server for notifications"},
    Option{"mail-password", Type::String, "", "Password at the mail server"},
    Option{"mail-payload", Type::String, "", "Template of the mail's body"},
    Option{"mail-port", Type::Uint16, "", "Port of the mail server"},
    Option{"mail-subject-prefix", Type::String, "[Dkron]", "Beginning of the mail's subject"},
    Option{"mail-username", Type::String, "", "User at the mail server"},
    Option{"max-cluster-version", Type::Int, "",
           "Highest cluster version that this node advertises. On a server, it keeps the\n"
           "cluster version from rising, so that a rollback stays possible; 0 = no limit"},
    Option{"node-name", Type::String, "",
           "Name of this node, unique in the cluster; by default the host name"},
    Option{
        "otel-endpoint", Type::String, "",
        "OTLP/gRPC endpoint that gets traces, as host:port with TLS, or http://host:port without"},
    Option{"output-keep", Type::Duration, "168h",
           "How long a node keeps outputs that are longer than their records; 0 = not at all"},
    Option{"output-keep-size", Type::Int, "1024",
           "Megabytes that they may take of its disk; the oldest go first"},
    Option{"password", Type::String, "", "Password for the API and the web UI", kFlag, kLater},
    Option{"pre-webhook-endpoint", Type::String, "", "URL called when a run starts"},
    Option{"pre-webhook-headers", Type::Strings, "", "Headers of that call as Name:value"},
    Option{"pre-webhook-payload", Type::String, "", "Template of that call's body"},
    Option{"profile", Type::String, "lan", "Gossip timing: lan, wan or local"},
    Option{"raft-duration", Type::Int, "1",
           "Accepted for compatibility; the log is always synced on every change", kFlag,
           kAvailable, kSynced},
    Option{"raft-multiplier", Type::Int, "1",
           "Scales Raft's timeouts, 1 to 10 (election 500 ms, heartbeat 100 ms);\n"
           "0 means the default"},
    Option{"region", Type::String, "global", "Region of this node"},
    Option{"retry-interval", Type::String, "30s", "Pause between attempts to join"},
    Option{"retry-join", Type::Strings, "",
           "Addresses to join, tried until one answers; may be repeated.\n"
           "Templates, names, and discovery (aws, azure, gce, k8s, mdns,\n"
           "srv, dns, exec), which is quoted in a shell as here:\n"
           "--retry-join='\"provider=k8s label_selector=\"\"app=dkron\"\"\"'"},
    Option{"retry-max", Type::Int, "", "Most attempts to join; 0 = without end"},
    Option{"rpc-port", Type::Int, "6868", "Port of gRPC and Raft; 0 = any"},
    Option{"serf-reconnect-timeout", Type::String, "24h",
           "How long a failed member is tried before it is forgotten"},
    Option{"server", Type::Bool, "", "Be a server: keep the state, schedule, serve the API"},
    Option{"shell-env-allow", Type::Strings, "",
           "Variables of this process that shell jobs see, as names or patterns with * and ?;\n"
           "by default all but DKRON_* and PLUGIN_*"},
    Option{"shell-words", Type::String, "4.1",
           "What \\n and \\t mean in commands without a shell: a line break and a tab (4.1)\n"
           "or the letters (4.0)"},
    Option{"snapshot-command", Type::String, "",
           "Command that gets the path of each saved snapshot as its last argument"},
    Option{"snapshot-dir", Type::String, "",
           "Where the leader saves snapshots; by default snapshots in data-dir"},
    Option{"snapshot-interval", Type::Duration, "0s",
           "How often the leader saves a snapshot of the state; 0 = never"},
    Option{"snapshot-keep", Type::Int, "7", "How many saved snapshots are kept"},
    Option{"statsd-addr", Type::String, "", "StatsD host:port that gets the metrics"},
    Option{"tag", Type::Strings, "", "Tag of this node as key=value; may be repeated"},
    Option{"trusted-ca-file", Type::String, "",
           "Certificates (PEM) that those of other nodes must be signed by"},
    Option{"ui", Type::Bool, "true", "Serve the web UI"},
    Option{"username", Type::String, "", "User of the API and the web UI", kFlag, kLater},
    Option{"webhook-endpoint", Type::String, "", "URL called when a run is done"},
    Option{"webhook-headers", Type::Strings, "", "Headers of that call as Name:value"},
    Option{"webhook-payload", Type::String, "", "Template of that call's body"},
    Option{"webhook-secret", Type::String, "", "Key of the calls' signature (X-Hub-Signature-256)"},
    Option{"webhook-url", Type::String, "", "Older name of webhook-endpoint"},
    Option{"acl.enabled", Type::Bool, "", "Access control lists", kFileOnly, kLater},
    Option{"bootstrap", Type::Bool, "", "Become a cluster of one when there is no state",
           kFileOnly},
    Option{"devmode", Type::Bool, "", "Allow a loopback address to be advertised", kFileOnly},
    Option{"reconcileinterval", Type::Duration, "60s", "How often members and peers are compared",
           kFileOnly, kAvailable, "members and peers are compared whenever one of them changes"},
};

using Options = std::array<Option, kOptions.size()>;

// The name of the machine is the default of one of them.
Options make_options() {
  static const std::string name = host_name();
  Options options = kOptions;
  for (Option& option : options) {
    if (option.name == "node-name") option.standard = name;
  }
  return options;
}

}  // namespace

std::span<const Option> agent_options() {
  static const Options options = make_options();
  return options;
}

}  // namespace dkron::config
