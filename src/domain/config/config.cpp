#include "domain/config/config.h"

#include <algorithm>

#include "domain/config/address.h"
#include "domain/config/file.h"
#include "domain/config/keys.h"
#include "domain/config/merge.h"
#include "domain/config/mistakes.h"
#include "domain/config/readings.h"
#include "domain/config/s3_location.h"
#include "domain/config/sections/read_alerts.h"
#include "domain/config/sections/read_credentials.h"
#include "domain/config/sections/read_executors.h"
#include "domain/config/sections/read_login.h"
#include "domain/config/sections/read_security.h"
#include "domain/config/sections/read_witness.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"

namespace dkron::config {
namespace {

constexpr const char* kServiceFile = "/etc/dkron/dkron.yml";

const Option* find_option(std::string_view name) {
  for (const Option& option : agent_options()) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

std::optional<Map> tags_in_json(const std::string& json) {
  const auto parsed =
      parse_config("tags.json", JsonWriter::object().field("tags", RawJson{json}).take());
  if (!parsed) return std::nullopt;
  const FileValue& tags = parsed->values.at("tags");
  const bool is_flat_mapping =
      tags.kind == FileValue::Kind::Mapping && tags.problem.empty() && tags.list.empty();
  return is_flat_mapping ? std::optional(tags.map) : std::nullopt;
}

// The user's tags: those of `tag` when there are any, else those of the map (spec cli 7).
Result<Map> find_tags(const Sources& sources, const FileValues& file, const List& list) {
  Map tags;
  if (!list.empty()) {
    for (const std::string& tag : list) {
      const auto equals = tag.find('=');
      if (equals == std::string::npos || equals == 0) {
        return invalid("config: Error unmarshalling cli tags: invalid tag: '" + tag + "'");
      }
      tags[tag.substr(0, equals)] = tag.substr(equals + 1);
    }
    return tags;
  }
  if (const std::string* json = find_variable(sources, "tags")) {
    if (auto parsed = tags_in_json(*json)) return std::move(*parsed);
    return undecodable("tags", "DKRON_TAGS must be a JSON object");
  }
  const auto value = file.find("tags");
  if (value == file.end()) return tags;
  const FileValue& found = value->second;
  if (found.kind == FileValue::Kind::Sequence && !found.list.empty()) {
    return undecodable("tags[0]",
                       "expected type 'map[string]string', got unconvertible type 'string'");
  }
  if (auto parsed = tags_in_json(found.text)) return std::move(*parsed);
  if (!found.text.empty() || !found.list.empty() || !found.problem.empty())
    return undecodable("tags", "expected a mapping of names to strings (" + found.place + ")");
  return found.map;
}

// Published examples have a tag `dc`. Those that every node has anyway are replaced, as by the
// reference; any other would make others take this node for what it is not.
Result<Map> read_tags(const Sources& sources, const FileValues& file, const List& list,
                      std::vector<std::string>* warnings) {
  auto tags = find_tags(sources, file, list);
  if (!tags) return tags;
  for (const std::string_view key : {"dc", "region", "role", "version"}) {
    if (tags->erase(std::string(key)) > 0) {
      warnings->push_back("ignoring tag '" + std::string(key) +
                          "': it is reserved and set by dkron");
    }
  }
  std::erase_if(*tags, [warnings](const auto& tag) {
    if (!tag.first.starts_with("dkron:")) return false;
    warnings->push_back("ignoring tag '" + tag.first + "': the prefix dkron: is reserved");
    return true;
  });
  for (const auto& [key, value] : *tags) {
    if (is_reserved_tag(key))
      return invalid("config: tag '" + key + "' is reserved by dkron: use another name");
  }
  return tags;
}

Result<int> read_number(const Settings& settings, std::string_view name, std::int64_t least,
                        std::int64_t most) {
  const std::int64_t value = read_int(settings.at(name).back());
  if (value < least || value > most) {
    return invalid(std::string(name) + " cannot be " + std::to_string(value) +
                   ". Must be between " + std::to_string(least) + " and " + std::to_string(most));
  }
  return static_cast<int>(value);
}

Result<void> read_numbers(const Settings& settings, Config* config) {
  const auto leave_status = read_number(settings, "leave-exit-status", 0, 255);
  if (!leave_status) return fail(leave_status.error());
  config->leave_exit_status = *leave_status;
  const auto max_jobs = read_number(settings, "max-running-jobs", 0, 1'000'000);
  if (!max_jobs) return fail(max_jobs.error());
  config->max_running_jobs = static_cast<std::uint32_t>(*max_jobs);
  const auto series = read_number(settings, "metrics-one-off-series", 0, 100'000'000);
  if (!series) return fail(series.error());
  config->job_metrics.one_off_series = static_cast<std::size_t>(*series);
  const auto priority = read_number(settings, "leader-priority", 0, 100);
  if (!priority) return fail(priority.error());
  if (*priority != 0 && !config->server)
    return invalid("config: leader-priority applies only to servers; remove it, or set server");
  config->leader_priority = static_cast<std::uint32_t>(*priority);
  const auto catch_up_rate = read_number(settings, "catch-up-rate", 0, 1'000'000);
  if (!catch_up_rate) return fail(catch_up_rate.error());
  config->catch_up_rate = static_cast<std::uint32_t>(*catch_up_rate);
  auto expect = read_number(settings, "bootstrap-expect", 0, 99);
  auto rpc_port = read_number(settings, "rpc-port", 0, 65535);
  auto advertise = read_number(settings, "advertise-rpc-port", -1, 65535);
  const bool is_default = read_int(settings.at("raft-multiplier").back()) == 0;
  auto multiplier = is_default ? 1 : read_number(settings, "raft-multiplier", 1, 10);
  auto durability = read_number(settings, "raft-duration", -1, 1);
  auto retry_max = read_number(settings, "retry-max", 0, 1'000'000);
  auto snapshots = read_number(settings, "snapshot-keep", 1, 1'000'000);
  auto outputs = read_number(settings, "output-keep-size", 0, 1'000'000'000);
  auto max_version = read_number(settings, "max-cluster-version", 0, 255);
  for (const auto* number : {&max_version, &expect, &rpc_port, &advertise, &multiplier, &durability,
                             &retry_max, &snapshots, &outputs}) {
    if (!*number) return fail(number->error());
  }
  config->bootstrap_expect = config->is_passive ? 0 : *expect;
  config->rpc_port = *rpc_port;
  config->advertise_rpc_port = *advertise > 0 ? *advertise : *rpc_port;
  config->max_cluster_version = static_cast<std::uint64_t>(*max_version);
  config->raft_multiplier = *multiplier;
  config->retry_max = *retry_max;
  config->snapshots.keep = static_cast<std::size_t>(*snapshots);
  config->kept_outputs.disk_bytes = static_cast<std::uint64_t>(*outputs) * 1'000'000;
  return {};
}

// A level that is none is told when there is a log.
Result<void> read_logging(const Settings& settings, Config* config) {
  if (auto level = log::parse_level(settings.at("log-level").back())) {
    config->log_level = *level;
  }
  const std::string& format = settings.at("log-format").back();
  if (format != "text" && format != "json") {
    return undecodable("log-format", "must be text or json");
  }
  config->log_format = format == "json" ? log::Format::Json : log::Format::Text;
  return {};
}

Result<void> check_snapshot_directory(const std::string& text, const Snapshots& snapshots,
                                      std::vector<std::string>* warnings) {
  if (snapshots.drill_interval > Duration(0) && snapshots.interval == Duration(0) &&
      !snapshots.is_continuous)
    warnings->emplace_back("drills fail without snapshot-interval or snapshot-continuous");
  if (is_s3_url(text)) {
    const auto location = parse_s3_url(text);
    if (!location) return invalid("config: snapshot-dir: " + location.error().message);
    if (snapshots.interval == Duration(0) && !snapshots.is_continuous)
      warnings->emplace_back("nothing is saved to snapshot-dir without snapshot-interval");
  } else if (text.find(":/") != std::string::npos) {
    warnings->emplace_back(
        "snapshot-dir is used as a local directory; the only supported URL is s3://BUCKET/PREFIX");
  }
  return {};
}

Result<void> read_times(const Settings& settings, Config* config,
                        std::vector<std::string>* warnings) {
  const std::pair<std::string_view, Duration*> times[] = {
      {"retry-interval", &config->retry_interval},
      {"serf-reconnect-timeout", &config->serf_reconnect_timeout},
      {"discovery-timeout", &config->discovery_timeout},
      {"cert-lifetime", &config->credentials.lifetime},
      {"drain-timeout", &config->drain_timeout},
      {"dead-server-timeout", &config->dead_server_limit},
      {"lost-run-timeout", &config->lost_run_limit},
      {"agent-run-retry-initial-interval", &config->run_offers.first_pause},
      {"agent-run-retry-max-interval", &config->run_offers.longest_pause},
      {"snapshot-interval", &config->snapshots.interval},
      {"snapshot-retention", &config->snapshots.retention},
      {"drill-interval", &config->snapshots.drill_interval},
      {"output-keep", &config->kept_outputs.age}};
  for (const auto& [name, target] : times) {
    const std::string& text = settings.at(name).back();
    auto time = read_duration(text);
    if (!time) return undecodable(name, why_bad(Type::Duration, time.error()));
    if (*time < Duration(0)) return undecodable(name, "must not be negative");
    *target = *time;
    warn_of_missing_unit(name, text, warnings);
  }
  warn_of_missing_unit("session-ttl", settings.at("session-ttl").back(), warnings);
  if (config->snapshots.retention < seconds(10) || config->snapshots.retention > hours(840))
    return undecodable("snapshot-retention", "must be from 10s to 840h");
  if (const Duration drills = config->snapshots.drill_interval;
      drills != Duration(0) && (drills < seconds(1) || drills > hours(8760)))
    return undecodable("drill-interval", "must be 0, or from 1s to 8760h");
  if (config->discovery_timeout == Duration(0))
    return undecodable("discovery-timeout", "must be greater than 0");
  return {};
}

// Without a number of its own the time limit alone decides.
Result<void> read_run_retries(const Sources& sources, const FileValues& file,
                              const Settings& settings, RunOffers* offers) {
  constexpr std::string_view kName = "agent-run-max-retries";
  auto retries = read_number(settings, kName, 0, 1000);
  if (!retries) return fail(retries.error());
  const auto given = find_setting(sources, file, *find_option(kName));
  if (given && *given && !(*given)->back().empty()) offers->retries = *retries;
  return {};
}

// A list option's default is one empty text.
List read_list(const Settings& settings, std::string_view name) {
  const List& list = settings.at(name);
  return list.size() == 1 && list.front().empty() ? List() : list;
}

// "Name: value"; the value keeps its colons. Dkron differs: the original cuts it at the next one,
// and ends on an entry without any.
Result<void> read_webhook(const Settings& settings, const std::string& prefix, Webhook* hook) {
  hook->endpoint = settings.at(prefix + "webhook-endpoint").back();
  hook->payload = settings.at(prefix + "webhook-payload").back();
  hook->secret = settings.at("webhook-secret").back();
  for (const std::string& header : read_list(settings, prefix + "webhook-headers")) {
    if (header.empty()) continue;
    const auto colon = header.find(':');
    if (colon == std::string::npos || colon == 0)
      return undecodable(prefix + "webhook-headers",
                         "must be Name:value, not " + go::quote(header));
    hook->headers.emplace_back(header.substr(0, colon),
                               go::trim_space(std::string_view(header).substr(colon + 1)));
  }
  return {};
}

// mail-host may be host:port. Anything that does not parse as that stays as it is.
void split_mail_host(Notifications* mail, std::vector<std::string>* warnings) {
  const auto address = split_host_port(mail->mail_host, 0);
  if (!address || address->host.empty()) return;
  mail->mail_host = address->host;
  if (address->port == 0) return;
  if (mail->mail_port != 0 && mail->mail_port != address->port)
    warnings->emplace_back("ignoring 'mail-port', because 'mail-host' includes another port");
  mail->mail_port = address->port;
}

Result<void> read_notifications(const Settings& settings, Notifications* out) {
  const auto text = [&](std::string_view name) { return settings.at(name).back(); };
  auto port = read_number(settings, "mail-port", 0, 65535);
  if (!port) return fail(port.error());
  out->mail_port = *port;
  out->mail_host = text("mail-host");
  out->mail_username = text("mail-username");
  out->mail_password = text("mail-password");
  out->mail_from = text("mail-from");
  out->mail_payload = text("mail-payload");
  out->mail_subject_prefix = text("mail-subject-prefix");
  out->cronitor_endpoint = text("cronitor-endpoint");
  if (const std::string when = text("webhook-notify-on"); !when.empty()) {
    if (when != "always" && when != "success" && when != "failure" && when != "change")
      return undecodable("webhook-notify-on", "use always, success, failure or change");
    out->webhook_notify_on = when;
  }
  if (auto read = read_webhook(settings, "", &out->webhook); !read) return read;
  if (out->webhook.endpoint.empty()) out->webhook.endpoint = text("webhook-url");
  return read_webhook(settings, "pre-", &out->pre_webhook);
}

Result<void> read_shell(const Settings& settings, Shell* shell) {
  const std::string& words = settings.at("shell-words").back();
  if (words != "4.0" && words != "4.1") return undecodable("shell-words", "must be 4.0 or 4.1");
  shell->words_of_4_0 = words == "4.0";
  shell->env_allow = read_list(settings, "shell-env-allow");
  shell->env_pass = read_list(settings, "shell-env-pass");
  return {};
}

void note_defaults(const Sources& sources, const FileValues& file, Config* config) {
  const auto has_value = [&](std::string_view name) {
    const auto given = find_setting(sources, file, *find_option(name));
    return given && *given && !(*given)->empty() && !(*given)->back().empty();
  };
  config->has_default_bind_addr = !has_value("bind-addr");
  config->has_default_http_addr = !has_value("http-addr");
  config->has_default_executors = !has_value("executors-allow");
  // An empty value asks for no job directory.
  config->has_default_job_dir =
      !is_mentioned(sources, file, "job-dir") && !is_mentioned(sources, file, "initial-job-dir");
}

// What was set and has no effect. Nobody is kept from starting by it: each asks for less than there
// is.
std::vector<std::string> idle_settings(const Settings& settings) {
  std::vector<std::string> warnings;
  for (const Option& option : agent_options()) {
    if (option.idle_because.empty()) continue;
    const std::string& value = settings.at(option.name).back();
    const bool is_usual = option.type == Type::Bool ? !read_bool(value) : value == option.standard;
    if (!is_usual) {
      warnings.push_back("'" + std::string(option.name) +
                         "' has no effect: " + std::string(option.idle_because));
    }
  }
  return warnings;
}

std::vector<std::string> old_names(const Settings& settings) {
  if (settings.at("webhook-url").back().empty()) return {};
  return {"'webhook-url' is deprecated: use webhook-endpoint" +
          std::string(settings.at("webhook-endpoint").back().empty()
                          ? ""
                          : ", which is also set and takes precedence")};
}

// By the flag --config or, as every setting, by the environment.
std::optional<Path> given_file(const Sources& sources) {
  Path path;
  if (const auto flag = sources.flags.given.find("config"); flag != sources.flags.given.end()) {
    path = flag->second.back();
  } else if (const auto variable = sources.environment.find("DKRON_CONFIG");
             variable != sources.environment.end()) {
    path = variable->second;
  }
  if (path.empty()) return std::nullopt;
  return path.is_absolute() ? path : sources.working_directory / path;
}

// The original's chart names /etc/dkron/dkron.yaml, which few installations have. Anywhere else a
// missing file is a wrong path.
bool is_left_out(const Path& given) {
  std::error_code error;
  return given.parent_path() == "/etc/dkron" && !std::filesystem::exists(given, error);
}

std::optional<Path> choose_file(const Sources& sources) {
  if (auto given = given_file(sources)) return given;
  return find_config_file(sources.home, sources.working_directory);
}

// `loaded` has the file and the warnings about its text.
Result<Loaded> load_settings(const Sources& sources, const FileValues& file, Loaded loaded) {
  check_keys(sources, file, &loaded);
  auto settings = merge(sources, file, agent_options());
  if (!settings) return fail(settings.error());
  for (auto* const warnings : {&idle_settings, &old_names}) {
    for (std::string& warning : warnings(*settings)) loaded.warnings.push_back(std::move(warning));
  }
  auto tags = read_tags(sources, file, read_list(*settings, "tag"), &loaded.warnings);
  if (!tags) return fail(tags.error());

  for (const auto& [name, list] : *settings) {
    std::string& joined = loaded.values[std::string(name)];
    for (const std::string& item : list) joined += item + '\n';
  }
  loaded.values["tag"].clear();  // They may have come as a map.
  for (const auto& [name, value] : *tags) loaded.values["tag"] += name + "=" + value + "\n";
  Config& config = loaded.config;
  const auto text = [&](std::string_view name) { return settings->at(name).back(); };
  const auto flag = [&](std::string_view name) { return read_bool(settings->at(name).back()); };
  config.tags = std::move(*tags);
  config.is_witness = flag("witness");
  config.server = flag("server") || config.is_witness;
  config.bootstrap = flag("bootstrap");
  config.devmode = flag("devmode");
  config.ui = flag("ui");
  config.enable_prometheus = flag("enable-prometheus");
  config.job_metrics.has_recurring_jobs = flag("metrics-recurring-jobs");
  config.node_name = text("node-name");
  const auto name =
      find_setting(sources, file, *std::ranges::find(agent_options(), "node-name", &Option::name));
  loaded.has_explicit_name = name && name->has_value();
  config.data_dir = text("data-dir");
  config.job_dir = text("job-dir");
  config.initial_job_dir = text("initial-job-dir");
  config.rescue_dir = text("rescue-dir");
  const auto directory =
      find_setting(sources, file, *std::ranges::find(agent_options(), "data-dir", &Option::name));
  loaded.has_explicit_data_dir = directory && directory->has_value();
  config.snapshots.directory =
      text("snapshot-dir").empty() ? config.data_dir / "snapshots" : Path(text("snapshot-dir"));
  config.snapshots.is_continuous = flag("snapshot-continuous");
  config.snapshots.command = text("snapshot-command");
  config.datacenter = text("datacenter");
  config.region = text("region");
  config.bind_addr = text("bind-addr");
  config.advertise_addr = text("advertise-addr");
  config.http_addr = text("http-addr");
  config.profile = text("profile");
  config.encrypt = text("encrypt");
  config.statsd = {text("statsd-addr"), text("dog-statsd-addr"),
                   read_list(*settings, "dog-statsd-tags")};
  config.otel_endpoint = text("otel-endpoint");
  config.join = read_list(*settings, "join");
  config.retry_join = read_list(*settings, "retry-join");
  config.is_passive = text("federation-mode") == "passive";
  if (!config.is_passive && text("federation-mode") != "active")
    return invalid("config: 'federation-mode' must be \"active\" or \"passive\"");
  if (config.is_passive && (config.bootstrap || config.devmode))
    return invalid("config: a server with federation-mode passive cannot bootstrap a cluster");
  if (config.node_name.empty())
    return invalid("config: node-name is empty and the machine has no host name: set node-name");
  if (auto read = read_numbers(*settings, &config); !read) return fail(read.error());
  if (auto read = read_logging(*settings, &config); !read) return fail(read.error());
  if (auto read = read_times(*settings, &config, &loaded.warnings); !read)
    return fail(read.error());
  if (auto checked =
          check_snapshot_directory(text("snapshot-dir"), config.snapshots, &loaded.warnings);
      !checked)
    return fail(checked.error());
  if (auto read = read_run_retries(sources, file, *settings, &config.run_offers); !read)
    return fail(read.error());
  auto security = read_security(sources, file, *settings);
  if (!security) return fail(security.error());
  config.security = std::move(*security);
  // The unit names this file, so a check of it must come to the same result as the service.
  config.security.is_service = flag("require-auth") || given_file(sources) == Path(kServiceFile);
  note_defaults(sources, file, &config);
  if (auto read = read_credentials(*settings, &config); !read) return fail(read.error());
  auto login = read_login(*settings, config.security.acl_enabled);
  if (!login) return fail(login.error());
  config.login = std::move(*login);
  if (auto read = read_notifications(*settings, &config.notifications); !read)
    return fail(read.error());
  config.secrets_key_file = text("secrets-key-file");
  config.config_dir = loaded.file ? loaded.file->parent_path() : Path("/etc/dkron");
  config.plugin_dir = text("plugin-dir");
  auto executors = read_allowed_executors(sources, file);
  if (!executors) return fail(executors.error());
  config.allowed_executors = std::move(*executors);
  config.allows_privileged_containers = flag("docker-allow-privileged");
  if (auto read = read_shell(*settings, &config.shell); !read) return fail(read.error());
  if (auto read = restrict_witness(&config, &loaded.warnings); !read) return fail(read.error());
  split_mail_host(&config.notifications, &loaded.warnings);
  if (auto read = read_alerts(*settings, &config.notifications); !read) return fail(read.error());
  warn_of_incomplete_notifications(config.notifications, &loaded.warnings);
  warn_of_literal_values(*settings, &loaded.warnings);
  return loaded;
}

}  // namespace

bool is_reserved_tag(std::string_view key) {
  static constexpr std::string_view kReserved[] = {"role",   "dc",        "region", "version",
                                                   "server", "bootstrap", "expect", "rpc_addr",
                                                   "port",   "dkron_cv"};
  return std::find(std::begin(kReserved), std::end(kReserved), key) != std::end(kReserved);
}

Result<std::map<std::string, std::string>> load_values(const Sources& sources,
                                                       std::span<const Option> options) {
  FileValues file;
  if (const auto given = given_file(sources); given && !is_left_out(*given)) {
    auto values = read_config_file(*given);
    if (!values) return invalid("config: " + values.error().message);
    file = std::move(values->values);
  }
  auto settings = merge(sources, file, options);
  if (!settings) return fail(settings.error());
  std::map<std::string, std::string> texts;
  for (const auto& [name, list] : *settings) texts[std::string(name)] = list.back();
  return texts;
}

Result<Loaded> load(const Sources& sources) {
  Loaded start;
  start.file = choose_file(sources);
  if (start.file && is_left_out(*start.file)) {
    start.warnings.push_back("ignoring --config: " + start.file->string() + " does not exist");
    start.file.reset();
  }
  auto file = start.file ? read_config_file(*start.file) : ConfigFile();
  if (!file) return invalid("config: " + file.error().message);
  start.warnings.insert(start.warnings.end(), file->warnings.begin(), file->warnings.end());
  auto loaded = load_settings(sources, file->values, start);
  if (loaded && loaded->config.server) {
    loaded->config.processor_files = read_processor_files(
        given_file(sources), sources.home, sources.working_directory, &loaded->warnings);
  }
  return loaded;
}

std::optional<Loaded> load_previous_reading(const Sources& sources) {
  const auto path = choose_file(sources);
  const auto file = path ? read_config_file(*path) : ConfigFile();
  if (!file || !file->previous_reading) return std::nullopt;
  auto loaded = load_settings(sources, *file->previous_reading, {});
  return loaded ? std::optional(std::move(*loaded)) : std::nullopt;
}

}  // namespace dkron::config
