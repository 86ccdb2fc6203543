// The table of spec cli 3.1 and 5: names, types and defaults are the reference's, the words are
// ours.
#include <array>
#include <string>

#include "domain/config/option.h"
#include "lib/base/host_name.h"

namespace dkron::config {
namespace {

constexpr bool kFlag = true;
constexpr bool kFileOnly = false;
constexpr std::string_view kSynced = "the log is synced on every change";

constexpr std::array kOptions = {
    Option{"acl-enabled", Type::Bool, "",
           "Require a token for the API, the web UI and RPC clients.\n"
           "Create the first one with `dkron acl bootstrap`."},
    Option{"advertise-addr", Type::String, "",
           "Address to advertise to other nodes. Defaults to the bind address.\n"
           "Accepts address templates such as {{ GetPrivateIP }}."},
    Option{"advertise-rpc-port", Type::Int, "",
           "RPC port to advertise to other nodes. Defaults to rpc-port."},
    Option{"agent-run-max-retries", Type::Int, "",
           "Maximum number of dispatch retries before an attempt is recorded as lost.\n"
           "By default, retries continue until lost-run-timeout."},
    Option{"agent-run-retry-initial-interval", Type::Duration, "500ms",
           "Backoff before the first dispatch retry. It doubles after each retry."},
    Option{"agent-run-retry-max-interval", Type::Duration, "10s",
           "Maximum backoff between dispatch retries"},
    Option{"allow-insecure-cluster", Type::Bool, "",
           "Start on the network without authentication, or with an RPC or gossip port\n"
           "that bypasses it. Anyone who can reach the node can then run commands."},
    Option{"audit-enabled", Type::Bool, "true",
           "Record writes, manual runs, logins and denials in the audit log"},
    Option{"audit-file", Type::String, "",
           "File to which this server also appends its audit records, as JSON lines"},
    Option{"auto-tls", Type::Bool, "", "Not supported. The node refuses to start if this is set."},
    Option{"bind-addr", Type::String, "{{ GetPrivateIP }}:8946",
           "Address to listen on for gossip.\n"
           "The RPC listener uses the same host. Accepts address templates.\n"
           "Without authentication, the default host is 127.0.0.1."},
    Option{"bootstrap-expect", Type::Int, "",
           "Number of servers to wait for before bootstrapping a new cluster.\n"
           "With 1, a server with an empty data directory bootstraps a single-server\n"
           "cluster, unless retry-join finds an existing one within 5 seconds."},
    Option{"ca-key-file", Type::String, "",
           "Key of the CA in trusted-ca-file, which a server imports into credentials-dir"},
    Option{"catch-up-rate", Type::Int, "",
           "Most late runs that the leader launches per second after a failover, an outage\n"
           "or a pause, up to 1000000. 0 means as many as the cluster can run."},
    Option{"cert-file", Type::String, "",
           "Certificate (PEM) that this node presents to other nodes and API clients.\n"
           "Set it together with key-file and trusted-ca-file to enable TLS."},
    Option{"cert-lifetime", Type::Duration, "0s",
           "Lifetime of the certificates that this server issues. Nodes renew at half of it.\n"
           "0 keeps the current one, which is at first 2160h (90 days)."},
    Option{"check-config", Type::Bool, "", "Validate and summarize the configuration, then exit"},
    Option{"client-cert-auth", Type::Bool, "",
           "Require clients to present a certificate signed by a CA in trusted-ca-file"},
    Option{"client-crl-file", Type::String, "",
           "Revocation lists for the certificates of clients and nodes. Requires\n"
           "client-cert-auth, or TLS with authentication."},
    Option{"cluster-name", Type::String, "",
           "Name of the cluster in alerts. The default is made from the cluster's ID."},
    Option{"config", Type::String, "", "Configuration file (.yaml, .yml, .toml, .json, .env)"},
    Option{"cors-allowed-origins", Type::Strings, "",
           "Origin of web pages that may call the API, such as https://app.example.com.\n"
           "The default, \"self\", allows only the web UI, and \"*\" allows all. Can be repeated."},
    Option{"credentials-dir", Type::String, "",
           "Writable directory for the certificates and keys that the cluster manages.\n"
           "With a join token, the default is credentials in data-dir."},
    Option{"cronitor-endpoint", Type::String, "", "Cronitor telemetry URL to report runs to"},
    Option{"data-dir", Type::String, "dkron.data", "Directory in which the node stores its data"},
    Option{"datacenter", Type::String, "dc1", "Datacenter of this node, published as the tag dc"},
    Option{"dead-server-timeout", Type::Duration, "24h",
           "How long an unreachable server stays in the Raft configuration.\n"
           "With 0, it is removed only when a new server takes its address."},
    Option{"disable-http-tls", Type::Bool, "", "Serve the API and the web UI without TLS"},
    Option{"disable-usage-stats", Type::Bool, "",
           "Has no effect, because dkron sends no usage statistics"},
    Option{"discovery-timeout", Type::Duration, "10s",
           "Time limit for finding the addresses of one join or retry-join entry"},
    Option{"docker-allow-privileged", Type::Bool, "",
           "Let jobs of the docker executor run privileged containers on this node"},
    Option{"dog-statsd-addr", Type::String, "",
           "Address (host:port or unix:///path) of a DogStatsD server to send metrics to"},
    Option{"dog-statsd-tags", Type::Strings, "",
           "Tag to add to all DogStatsD metrics, as key:value. Can be repeated."},
    Option{"drain-timeout", Type::Duration, "30s",
           "How long a stopping node waits for its running jobs. 0 means no limit."},
    Option{"drill-interval", Type::Duration, "0s",
           "How often a drill proves that the backup restores. 0 turns it off."},
    Option{"enable-prometheus", Type::Bool, "", "Serve Prometheus metrics at /metrics"},
    Option{"encrypt", Type::String, "",
           "Gossip encryption key: 16, 24 or 32 bytes, encoded in Base64.\n"
           "Generate one with dkron keygen."},
    Option{"executors-allow", Type::Strings, "",
           "Executors whose jobs this node runs, such as http, shell or the name of\n"
           "a plugin, or none, or all. The default is all, but http on a secured server."},
    Option{"fast", Type::Bool, "",
           "Has no effect, because every change to the Raft log is synced to disk", kFlag, kSynced},
    Option{"federation-mode", Type::String, "active",
           "With \"passive\", a server joins the cluster of another region as a standby."},
    Option{"heartbeat-url", Type::String, "",
           "URL to call every minute while the cluster is healthy and scheduling"},
    Option{"http-addr", Type::String, ":8080",
           "Address on which a server serves the HTTP API and the web UI.\n"
           "Accepts address templates. Without authentication, the default host is 127.0.0.1."},
    Option{"http-allowed-hosts", Type::Strings, "",
           "Host name by which clients may reach the API, against DNS rebinding.\n"
           "IP addresses and localhost are always allowed. Can be repeated.\n"
           "Without authentication, the default is the node's own names."},
    Option{"http-cert-file", Type::String, "",
           "Certificate (PEM) for the API port, instead of the node's own"},
    Option{"http-key-file", Type::String, "", "Private key (PEM) for http-cert-file"},
    Option{"initial-job-dir", Type::String, "",
           "Default of job-dir for a new node. A node whose data directory was first used\n"
           "without this setting ignores it. For images that also upgrade existing nodes."},
    Option{"job-dir", Type::String, "",
           "Working directory and HOME of shell jobs, outside data-dir and credentials-dir.\n"
           "A new data directory gets its own path with the suffix -jobs. With \"\", jobs\n"
           "inherit those of the node."},
    Option{"join", Type::Strings, "",
           "Address of a node to join at startup, without retrying.\n"
           "Can be repeated. Ignored if retry-join is set."},
    Option{"join-token", Type::String, "",
           "Token from dkron join-token create, for a node that has not joined yet"},
    Option{"join-token-file", Type::String, "",
           "File with the join token. The node waits until it exists."},
    Option{"jwt-audience", Type::String, "", "Audience that the JWTs of jwt-issuer must name"},
    Option{"jwt-ca-file", Type::String, "",
           "CA certificates (PEM) used to verify jwt-issuer. Defaults to the system's."},
    Option{"jwt-groups-claim", Type::String, "groups",
           "Claim that jwt-policy-groups is matched against, such as sub.\n"
           "A nested claim is written as a JSON pointer."},
    Option{"jwt-issuer", Type::String, "",
           "URL of the issuer whose JWTs are accepted as bearer tokens, such as a\n"
           "CI system. By default, the ID tokens of oidc-issuer are accepted."},
    Option{"jwt-policy-groups", Type::Strings, "",
           "POLICY:GROUP gives the policy to the JWTs of that group. Can be repeated."},
    Option{"key-file", Type::String, "", "Private key (PEM) for cert-file"},
    Option{"leader-priority", Type::Int, "",
           "From 0 to 100. The leadership moves to the current voter with the highest."},
    Option{"leave-exit-status", Type::Int, "",
           "Exit status after `dkron leave`, so that a supervisor can tell a leave from a stop"},
    Option{"log-format", Type::String, "text", "Log format: text (logfmt) or json"},
    Option{"log-level", Type::String, "info",
           "Log level: trace, debug, info, warn, error, fatal or panic"},
    Option{"lost-run-timeout", Type::Duration, "60s",
           "How long a node can be unreachable before its attempts are recorded as lost"},
    Option{"mail-from", Type::String, "", "Sender address of notification emails"},
    Option{"mail-host", Type::String, "", "Host name of the SMTP server for notification emails"},
    Option{"mail-password", Type::String, "", "Password for the SMTP server"},
    Option{"mail-payload", Type::String, "", "Template for the body of notification emails"},
    Option{"mail-port", Type::Uint16, "", "Port of the SMTP server"},
    Option{"mail-subject-prefix", Type::String, "[Dkron]",
           "Prefix for the subject of notification emails"},
    Option{"mail-username", Type::String, "", "Username for the SMTP server"},
    Option{"max-cluster-version", Type::Int, "",
           "Highest cluster version that this node advertises.\n"
           "On a server, this caps the cluster version so that a rollback stays possible.\n"
           "0 means no limit."},
    Option{"max-running-jobs", Type::Int, "",
           "Most jobs that run on this node at once, up to 1000000. Further runs go to\n"
           "another matching node, or wait. 0 means no limit."},
    Option{"metrics-one-off-series", Type::Int, "10000",
           "Most series in a server's metrics that name a one-off job, up to 100000000.\n"
           "The counts of further jobs are summed."},
    Option{"metrics-recurring-jobs", Type::Bool, "true",
           "Give each recurring job its own series in a server's metrics.\n"
           "If false, their counts are summed."},
    Option{"node-name", Type::String, "",
           "Name of this node, which must be unique in the cluster.\n"
           "Defaults to the name in a server's data directory, or else the host name."},
    Option{"notify-digest", Type::Duration, "0s",
           "Collect alerts for this long, up to 1h, and send them as one message"},
    Option{"notify-findings", Type::Strings, "",
           "Where to send health findings: a URL, an email address, or true for\n"
           "webhook-endpoint. Can be repeated."},
    Option{"oidc-ca-file", Type::String, "",
           "CA certificates (PEM) used to verify oidc-issuer. Defaults to the system's."},
    Option{"oidc-client-id", Type::String, "", "Client ID registered with oidc-issuer"},
    Option{"oidc-client-secret", Type::String, "",
           "Client secret registered with oidc-issuer. Empty for a public client."},
    Option{"oidc-groups-claim", Type::String, "groups",
           "Claim of the ID token that lists the user's groups.\n"
           "A nested claim is written as a JSON pointer, such as /realm_access/roles."},
    Option{"oidc-issuer", Type::String, "",
           "URL of the OpenID Connect provider for single sign-on. Requires acl-enabled."},
    Option{"oidc-name-claim", Type::String, "email",
           "Claim that names the user in the audit log. If it is absent, sub is used."},
    Option{"oidc-policy-groups", Type::Strings, "",
           "POLICY:GROUP gives the policy to the members of the group. Can be repeated."},
    Option{"oidc-redirect-url", Type::String, "",
           "Address at which browsers reach /v1/auth/oidc/callback"},
    Option{"oidc-scopes", Type::String, "openid profile email",
           "Scopes to request from oidc-issuer, separated by spaces"},
    Option{"otel-endpoint", Type::String, "",
           "OTLP/gRPC endpoint to send traces to.\n"
           "Use host:port for TLS, or http://host:port for an unencrypted connection."},
    Option{"output-keep", Type::Duration, "168h",
           "How long a node keeps job output that is too long for the execution record.\n"
           "0 keeps none."},
    Option{"output-keep-size", Type::Int, "1024",
           "Disk space for the output kept by output-keep, in megabytes.\n"
           "The oldest output is deleted first."},
    Option{"password", Type::String, "", "Password for HTTP basic authentication"},
    Option{"plugin-dir", Type::String, "",
           "Directory with executor and processor plugins.\n"
           "It is searched in addition to plugins/ next to the configuration file, and the\n"
           "directory of the dkron program."},
    Option{"pre-webhook-endpoint", Type::String, "",
           "URL of the webhook to call when an attempt starts"},
    Option{"pre-webhook-headers", Type::Strings, "",
           "Header for pre-webhook requests, as Name:value. Can be repeated."},
    Option{"pre-webhook-payload", Type::String, "",
           "Template for the body of pre-webhook requests"},
    Option{"preshared-join-tokens-file", Type::String, "",
           "File with join tokens that this server always accepts, one per line,\n"
           "each followed by its tags as KEY=VALUE"},
    Option{"profile", Type::String, "lan", "Gossip timing profile: lan, wan or local"},
    Option{"raft-duration", Type::Int, "1",
           "Has no effect, because every change to the Raft log is synced to disk", kFlag, kSynced},
    Option{"raft-multiplier", Type::Int, "1",
           "Factor from 1 to 10 that scales the Raft timing.\n"
           "At 1, the election timeout is 500 ms and the heartbeat interval is 100 ms.\n"
           "0 selects the default."},
    Option{"region", Type::String, "global",
           "Region of this node. Jobs run only on nodes in the active region."},
    Option{"require-auth", Type::Bool, "",
           "Refuse to start without authentication even on loopback, unless\n"
           "allow-insecure-cluster is set. The packaged service and the image set this."},
    Option{"rescue-dir", Type::String, "",
           "Directory in which a server saves its state if data-dir is removed or unmounted.\n"
           "The default is /var/lib/dkron-rescue/server for the systemd service, and otherwise\n"
           "/var/tmp/dkron-rescue-UID."},
    Option{"retry-interval", Type::String, "30s",
           "Maximum time between attempts to join the retry-join addresses"},
    Option{"retry-join", Type::Strings, "",
           "Address of a node to join, retrying until a join succeeds. Can be repeated.\n"
           "Accepts host names, address templates and discovery providers (aws, azure,\n"
           "gce, k8s, mdns, srv, dns, exec). In a shell, quote a provider like this:\n"
           "--retry-join='\"provider=k8s label_selector=\"\"app=dkron\"\"\"'"},
    Option{"retry-max", Type::Int, "",
           "Maximum number of retry-join attempts before exiting. 0 means no limit."},
    Option{"rpc-port", Type::Int, "6868",
           "Port to listen on for gRPC and Raft. 0 selects a free port."},
    Option{"secrets-key-file", Type::String, "",
           "File with the keys that encrypt secrets, one per line. The first one encrypts.\n"
           "Only servers need it. Generate a key with dkron keygen."},
    Option{"serf-reconnect-timeout", Type::String, "24h",
           "How long to try reconnecting to a failed member before forgetting it"},
    Option{"server", Type::Bool, "",
           "Run as a server.\n"
           "A server stores the cluster state, serves the API and can become the leader."},
    Option{"session-ttl", Type::Duration, "8h",
           "How long a login with single sign-on or a password lasts"},
    Option{"shell-env-allow", Type::Strings, "",
           "Environment variables that shell jobs inherit.\n"
           "Accepts names, and patterns with * and ?. By default, jobs inherit all except\n"
           "DKRON_*, PLUGIN_* and the node's own credentials."},
    Option{"shell-env-pass", Type::Strings, "",
           "Environment variables that shell jobs inherit in addition, such as the node's\n"
           "AWS keys. Accepts names, and patterns with * and ?."},
    Option{"shell-words", Type::String, "4.1",
           "How to parse \\n and \\t in commands that run without a shell.\n"
           "4.1 reads them as a newline and a tab, and 4.0 as the letters n and t."},
    Option{"snapshot-command", Type::String, "",
           "Command to run after each automatic snapshot.\n"
           "It receives the path of the snapshot as its last argument."},
    Option{"snapshot-continuous", Type::Bool, "",
           "Also send every change to snapshot-dir, so that any moment can be restored"},
    Option{"snapshot-dir", Type::String, "",
           "Directory or s3://BUCKET/PREFIX for automatic snapshots.\n"
           "Defaults to snapshots/ in data-dir."},
    Option{"snapshot-interval", Type::Duration, "0s",
           "How often the leader saves an automatic snapshot. 0 disables them."},
    Option{"snapshot-keep", Type::Int, "7", "Number of automatic snapshots to keep"},
    Option{"snapshot-retention", Type::Duration, "168h",
           "How far back the continuous backup reaches, from 10s to 840h"},
    Option{"statsd-addr", Type::String, "",
           "Address (host:port) of a StatsD server to send metrics to"},
    Option{"tag", Type::Strings, "", "Tag of this node, as key=value. Can be repeated."},
    Option{"trusted-ca-file", Type::String, "",
           "CA certificates (PEM) used to verify other nodes and clients"},
    Option{"ui", Type::Bool, "true", "Serve the web UI"},
    Option{"ui-url", Type::String, "",
           "URL at which people reach this cluster, for links in notifications"},
    Option{"username", Type::String, "",
           "Require HTTP basic authentication with this user name, for the API and the web UI"},
    Option{"webhook-endpoint", Type::String, "",
           "URL of the webhook to call for job events, such as a finished run"},
    Option{"webhook-headers", Type::Strings, "",
           "Header for webhook requests, as Name:value. Can be repeated."},
    Option{"webhook-notify-on", Type::String, "always",
           "Results that call the webhook: always, success, failure or change"},
    Option{"webhook-payload", Type::String, "", "Template for the body of webhook requests"},
    Option{"webhook-secret", Type::String, "",
           "Secret used to sign webhook requests (Standard Webhooks and X-Hub-Signature-256)"},
    Option{"webhook-url", Type::String, "", "Deprecated name of webhook-endpoint"},
    Option{"witness", Type::Bool, "",
           "Run as a server that votes and stores the log, but runs no jobs, has neither\n"
           "the secrets key nor the CA's key, and passes the leadership on"},
    Option{"acl.enabled", Type::Bool, "", "The same as acl-enabled", kFileOnly},
    Option{"bootstrap", Type::Bool, "",
           "Bootstrap a single-server cluster if the data directory is empty", kFileOnly},
    Option{"devmode", Type::Bool, "", "Allow advertising a loopback address", kFileOnly},
    Option{"reconcileinterval", Type::Duration, "60s",
           "Has no effect, because the Raft configuration is reconciled on every change", kFileOnly,
           "the Raft configuration is reconciled on every change"},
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
