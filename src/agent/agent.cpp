#include "agent/agent.h"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <initializer_list>
#include <map>
#include <optional>
#include <utility>

#include "agent/addresses.h"
#include "agent/credentials/startup.h"
#include "agent/daemon.h"
#include "agent/directories/stored_facts.h"
#include "agent/launcher.h"
#include "agent/plugins/plugins.h"
#include "agent/recovery/stored_node.h"
#include "agent/security.h"
#include "agent/start_checks.h"
#include "agent/temporary_data_dir.h"
#include "core/state/features.h"
#include "domain/config/address.h"
#include "domain/config/safe_defaults.h"
#include "domain/model/unicode.h"
#include "extensions/discovery/discovery.h"
#include "extensions/notify/notifications.h"
#include "lib/base/heap.h"
#include "lib/base/log.h"
#include "lib/base/open_files.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/process/init.h"
#include "lib/process/launch.h"

namespace dkron::agent {
namespace {

Result<void> check_config(const config::Config& config) {
  if (config.profile != "lan" && config.profile != "wan" && config.profile != "local") {
    return invalid("agent: Can not setup serf, unknown profile: " + config.profile);
  }
  if (!model::is_valid_utf8(config.node_name))
    return invalid("config: node-name is not valid UTF-8");
  if (config.max_cluster_version != 0 && config.max_cluster_version < state::kOldestLiveVersion) {
    return invalid(fmt::format(
        "config: max-cluster-version must be at least {}, because this release can only be rolled "
        "back to {}. Remove the setting. If the cluster is below that version, upgrade it to {} "
        "first, or stop all nodes and upgrade them together",
        state::kOldestLiveVersion, state::kOldestLiveRelease, state::kOldestLiveRelease));
  }
  if (auto known = check_plugin_settings(config); !known) return known;
  if (config.encrypt.empty()) return {};
  const auto key = decode_base64(config.encrypt);
  if (!key)
    return invalid("agent: Can not setup serf, invalid encryption key: " + key.error().message);
  if (key->size() != 16 && key->size() != 24 && key->size() != 32) {
    return invalid(
        "agent: Can not setup serf, invalid encryption key: key size must be 16, 24 or 32 bytes");
  }
  return {};
}

std::string_view signal_name(int signal) {
  switch (signal) {
    case SIGHUP: return "hangup";
    case SIGINT: return "interrupt";
    case SIGUSR1: return "user defined signal 1";
    default: return "terminated";
  }
}

bool takes_effect_at_once(std::string_view setting) {
  // The beginnings of names; all settings of notifications are among them.
  static constexpr std::string_view kKeyStarts[] = {"tag",
                                                    "log-level",
                                                    "dog-statsd-tags",
                                                    "mail-",
                                                    "webhook-",
                                                    "pre-webhook-",
                                                    "cronitor-",
                                                    "notify-",
                                                    "heartbeat-url",
                                                    "cluster-name",
                                                    "ui-url",
                                                    "agent-run-",
                                                    "secrets-key-file",
                                                    "max-running-jobs",
                                                    "leader-priority"};
  return std::any_of(std::begin(kKeyStarts), std::end(kKeyStarts),
                     [setting](std::string_view start) { return setting.starts_with(start); });
}

// A signal handler: only what is safe in one.
void exit_at_once(int) noexcept {
  constexpr char kText[] = "agent: Received a second signal; exiting immediately\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kText, sizeof kText - 1);
  ::_exit(1);
}

std::atomic<bool> was_signaled_in_leave{false};

// Also a signal handler. Kubernetes' hook before a stop has the node leave, and the signal follows
// at once: it asks for what happens already.
void expect_another(int) noexcept {
  was_signaled_in_leave = true;
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, exit_at_once);
}

Result<void> check_join_texts(const config::Config& config) {
  for (const auto* texts : {&config.join, &config.retry_join}) {
    for (const std::string& text : *texts) {
      if (auto checked = discovery::check_join_text(text); !checked) return checked;
    }
  }
  return {};
}

// Only the form counts, because a name lookup may fail during a boot and succeed later.
Result<void> check_address_forms(const config::Config& config) {
  for (const auto* text : {&config.bind_addr, &config.advertise_addr, &config.http_addr}) {
    if (text->find("{{") != text->npos || config::split_host_port(*text, 0)) continue;
    if (const auto addresses = resolve_addresses(config); !addresses)
      return fail(addresses.error());
  }
  return check_join_texts(config);
}

// A malformed address is reported where it is used.
Result<config::Loaded> load_checked(const config::Sources& sources) {
  const auto load = [](const config::Sources& given) -> Result<config::Loaded> {
    DK_ASSIGN(config::Loaded loaded, load_node_settings(given));
    DK_TRY(config::check_none_prevents_start(loaded.key_changes));
    DK_TRY(check_config(loaded.config));
    return loaded;
  };
  DK_ASSIGN(config::Loaded loaded, load_with_credentials(sources, load));
  loaded.config.stored = read_stored_node(loaded.config);
  config::apply_safe_defaults(&loaded);
  return loaded;
}

Result<log::Level> read_level(const std::map<std::string, std::string>& values) {
  return log::parse_level(go::trim_space(values.at("log-level")));
}

// Whether another start would fail too. During a boot, a name, interface or file may appear later.
bool has_invalid_settings(const config::Sources& sources) {
  auto loaded = load_checked(sources);
  if (!loaded || !check_address_forms(loaded->config)) return true;
  config::Config& config = loaded->config;
  config.statsd.dog.clear();  // Its check looks up a name.
  const auto addresses = resolve_addresses(config);
  if (!addresses || !has_usable_files(config)) return false;
  return !check_tags_fit(config, *addresses) || !check_start(config, *addresses, &loaded->warnings);
}

sigset_t signal_set_of(std::initializer_list<int> signals) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : signals) ::sigaddset(&set, signal);
  return set;
}

// These signals would end a process that has no loop to handle them, so they wait for one.
void defer_signals(bool is_deferred) {
  const sigset_t set = signal_set_of({SIGHUP, SIGUSR1});
  ::pthread_sigmask(is_deferred ? SIG_BLOCK : SIG_UNBLOCK, &set, nullptr);
}

class Agent {
 public:
  Agent(const config::Sources& sources, std::vector<std::string> command_line,
        ServiceManager& service)
      : sources_(sources), command_line_(std::move(command_line)), service_(service) {}
  ~Agent() { close_loop(); }

  Result<int> run();

 private:
  Result<int> begin_anew(const rlimit& open_files);
  std::unique_ptr<net::Loop> make_loop();
  void close_loop();
  void on_waiting_to_join(const Error& reason);
  // One daemon's life.
  Result<void> run_daemon(const config::Config& config);
  void on_signal(int signal);
  void stop(Daemon::Stop how);
  void reload();
  Result<void> apply_settings();
  // By their names only: there are secrets among them.
  void tell_changes(std::map<std::string, std::string> values);

  const config::Sources& sources_;
  std::vector<std::string> command_line_;
  ServiceManager& service_;
  Duration drain_timeout_{};
  std::map<std::string, std::string> values_;  // Of the settings in use.
  Path config_file_;
  std::optional<process::Reaper> reaper_;      // Runs of one daemon may go on under the next.
  std::unique_ptr<net::Loop> loop_;            // Of daemon_, so that nothing reaches the next one.
  std::unique_ptr<Daemon> daemon_;
  std::optional<config::Config> reloaded_;  // The last one, which a replacing daemon needs too.
  recover::Transition transition_;          // For the next daemon.
  std::shared_ptr<ChosenPorts> ports_ = std::make_shared<ChosenPorts>();
  bool is_replaced_ = false;
  bool begins_anew_ = false;
  bool is_stopping_ = false;
  bool has_left_ = false;
  int exit_status_ = 0;
};

Result<int> Agent::run() {
  auto loaded = load_checked(sources_);
  if (!loaded) return fail(loaded.error());
  const config::Config& config = loaded->config;
  values_ = loaded->values;
  config_file_ = loaded->file.value_or(Path());
  log::configure({config.log_level, config.log_format, config.node_name});
  if (!loaded->file) {
    log::info("No valid config found: Applying default values.",
              {{"error", "Config File \"dkron\" Not Found in \"[/etc/dkron " +
                             (sources_.home / ".dkron").string() + " " +
                             (sources_.working_directory / "config").string() + "]\""}});
  }
  if (auto level = read_level(values_); !level)
    log::error("Error parsing log level, using: info", {{"error", level.error()}});
  for (const std::string& warning : loaded->warnings) log::warning("config: " + warning);
  if (auto supported = process::check_kernel(); !supported) return fail(supported.error());
  const auto data_dir_lock = replace_unwritable_data_dir(sources_, &*loaded);
  if (!data_dir_lock) return fail(data_dir_lock.error());
  log::info("agent: Dkron agent starting",
            {{"version", version()}, {"data_dir", config.data_dir.string()}});

  ::prctl(PR_SET_NAME, program_invocation_short_name);  // It is "exe" behind begin_anew().
  process::leave_init_behind();
  auto reaper = process::Reaper::start();
  if (!reaper) return fail(reaper.error());
  // Behind the reaper, whose jobs have the limit that we were given.
  const rlimit open_files = raise_open_files_limit();
  reaper_ = std::move(*reaper);
  if (config.credentials.is_on()) {
    DK_TRY(obtain_credentials(config, [this](const Error& why) { on_waiting_to_join(why); }));
    DK_ASSIGN(config::Loaded joined, load_checked(sources_));
    joined.config.data_dir = config.data_dir;
    loaded->config = std::move(joined.config);
    values_ = std::move(joined.values);
  }
  start_heap_decay();
  drain_timeout_ = config.drain_timeout;
  loop_ = make_loop();
  defer_signals(false);
  do {
    is_replaced_ = false;
    if (auto ran = run_daemon(config); !ran) return fail(ran.error());
  } while (is_replaced_ && !is_stopping_);
  if (begins_anew_ && !is_stopping_) return begin_anew(open_files);
  return has_left_ && exit_status_ == 0 ? config.leave_exit_status : exit_status_;
}

// A job may have killed its parent. The runs under way are taken up, but their outputs are broken
// pipes, and how they end only their parent would have heard.
Result<int> Agent::begin_anew(const rlimit& open_files) {
  log::error("agent: The reaper process was killed; restarting this node");
  close_loop();
  service_.restore_environment();
  std::vector<char*> arguments{program_invocation_name};
  for (std::string& argument : command_line_) arguments.push_back(argument.data());
  arguments.push_back(nullptr);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  ::setrlimit(RLIMIT_NOFILE, &open_files);
  const std::string program = find_launcher().value_or("/proc/self/exe").string();
  ::execv(program.c_str(), arguments.data());
  return fail_errno(program, errno);
}

// From the first moment on: a signal during a long start is handled behind it.
std::unique_ptr<net::Loop> Agent::make_loop() {
  auto loop = std::make_unique<net::Loop>();
  loop->on_signals({SIGTERM, SIGINT, SIGHUP, SIGUSR1}, [this](int signal) { on_signal(signal); });
  return loop;
}

// Closing it restores the default actions, and threads of libraries may still receive signals.
void Agent::close_loop() {
  defer_signals(true);
  loop_.reset();
  for (const int signal : {SIGHUP, SIGUSR1}) std::signal(signal, SIG_IGN);
}

// Neither `systemctl start` nor `systemctl reload` may wait for other machines.
void Agent::on_waiting_to_join(const Error& reason) {
  const sigset_t hangup = signal_set_of({SIGHUP});
  if (const timespec no_wait{}; ::sigtimedwait(&hangup, nullptr, &no_wait) == SIGHUP) reload();
  service_.ready("Waiting to join; " + reason.message);
}

Result<void> Agent::run_daemon(const config::Config& config) {
  const auto on_fatal = [this](const Error& error) {
    log::fatal("agent: Shutting down after a fatal error", {{"error", error}});
    service_.failed(error);
    exit_status_ = 1;
    loop_->stop();
  };
  const auto on_replaced = [this](recover::Transition transition) {
    transition_ = std::move(transition);
    is_replaced_ = true;
    loop_->stop();
  };
  const auto on_reaper_lost = [this] {
    begins_anew_ = true;
    loop_->stop();
  };
  const auto on_removed = [this] {
    has_left_ = true;
    stop(Daemon::Stop::Pause);
  };
  auto daemon = Daemon::start(
      *loop_, {config, &*reaper_, &service_, command_line_, on_fatal, on_reaper_lost, on_replaced,
               [this] { stop(Daemon::Stop::Leave); }, [] { return was_signaled_in_leave.load(); },
               [this] { return values_; }, std::exchange(transition_, {}), ports_, "", config_file_,
               on_removed});
  if (!daemon) return fail(daemon.error());
  daemon_ = std::move(*daemon);
  if (auto applied = reloaded_ ? daemon_->reload(*reloaded_) : Result<void>(); !applied)
    log::error("agent: Could not apply the reloaded configuration", {{"error", applied.error()}});
  log::info("agent: Listen for events");
  service_.attach(*loop_, [this] { return daemon_->status(); });
  loop_->run();
  service_.detach();
  if (is_replaced_ || begins_anew_)
    service_.suspend_watchdog(is_replaced_ ? "Recovering" : "Restarting");
  // Made first, so that it receives the signals that arrive while this daemon is torn down.
  std::unique_ptr<net::Loop> next = is_replaced_ && !is_stopping_ ? make_loop() : nullptr;
  daemon_.reset();
  if (next != nullptr) loop_ = std::move(next);
  return {};
}

void Agent::on_signal(int signal) {
  log::info("Caught signal: " + std::string(signal_name(signal)));
  if (signal == SIGHUP) {
    reload();
  } else if (signal == SIGUSR1) {
    daemon_->dump_metrics();
  } else {
    stop(Daemon::Stop::Pause);
  }
}

void Agent::stop(Daemon::Stop how) {
  // The second signal ends the process at once, wherever it is: also while closing blocks the loop.
  const auto on_next = how == Daemon::Stop::Leave ? expect_another : exit_at_once;
  for (const int signal : {SIGTERM, SIGINT}) std::signal(signal, on_next);
  log::info("agent: Gracefully shutting down agent...");
  service_.stopping(drain_timeout_);
  is_stopping_ = true;
  has_left_ |= how == Daemon::Stop::Leave;
  daemon_->stop(how, [this](std::size_t) { loop_->stop(); });
}

void Agent::reload() {
  log::info("Reloading configuration...");
  service_.reloading();
  if (const auto applied = apply_settings(); !applied) {
    log::error("agent: The new configuration is invalid; keeping the current one",
               {{"error", applied.error()}});
    service_.reject_reload(applied.error());
  }
  service_.reloaded();
}

Result<void> Agent::apply_settings() {
  DK_ASSIGN(config::Loaded loaded, load_checked(sources_));
  if (daemon_ != nullptr) DK_TRY(daemon_->reload(loaded.config));
  log::set_level(loaded.config.log_level);
  for (const std::string& warning : loaded.warnings) log::warning("config: " + warning);
  tell_changes(loaded.values);
  // A node that waits to join reads its settings again afterwards.
  if (daemon_ != nullptr) reloaded_ = std::move(loaded.config);
  return {};
}

void Agent::tell_changes(std::map<std::string, std::string> values) {
  for (const auto& [name, value] : values) {
    if (values_[name] == value) continue;
    if (takes_effect_at_once(name)) {
      log::info("config: Applied a changed setting", {{"key", name}});
    } else {
      log::warning("config: A changed setting requires a restart", {{"key", name}});
    }
  }
  values_ = std::move(values);
}

}  // namespace

Result<std::vector<std::string>> check_settings(const config::Sources& sources) {
  auto loaded = load_checked(sources);
  if (!loaded) return fail(loaded.error());
  const config::Config& config = loaded->config;
  auto addresses = resolve_addresses(config);
  if (!addresses) return fail(addresses.error());
  if (auto fit = check_tags_fit(config, *addresses); !fit) return fail(fit.error());
  if (auto ok = check_start(config, *addresses, &loaded->warnings); !ok) return fail(ok.error());
  if (auto checked = check_join_texts(config); !checked) return fail(checked.error());
  std::vector<std::string> lines{
      "configuration file: " + (loaded->file ? loaded->file->string() : "none"),
      "node: " + config.node_name + (config.server ? " (server)" : " (agent)"),
      "data directory: " + config.data_dir.string(),
      "advertised addresses: " +
          config::join_host_port(addresses->gossip.host, addresses->gossip.port) + " for gossip, " +
          addresses->rpc() + " for RPC"};
  if (config.server)
    lines.push_back("API: " + config::join_host_port(addresses->http.host, addresses->http.port));
  lines.push_back("security: " + describe_security(config));
  std::vector<std::string> ignored_plugins;
  for (const plugin::PluginFile& file : find_plugins(config, &ignored_plugins))
    lines.push_back("plugin: " + file.path.string());
  for (const std::string& warning : ignored_plugins) lines.push_back("warning: " + warning);
  if (auto level = read_level(loaded->values); !level)
    lines.push_back("warning: " + level.error().message);
  for (const std::string& warning : loaded->warnings) lines.push_back("warning: " + warning);
  for (const std::string& fault : notify::find_faults(config.notifications))
    lines.push_back("warning: " + fault);
  for (const std::string& warning : addresses->warnings) lines.push_back("warning: " + warning);
  for (const std::string& warning : security_warnings(config, *addresses))
    lines.push_back("warning: " + warning);
  return lines;
}

Result<int> run_agent(const config::Sources& sources, std::vector<std::string> command_line) {
  defer_signals(true);
  ServiceManager service;
  service.starting();
  auto status = Agent(sources, std::move(command_line), service).run();
  if (status || !service.is_present()) return status;
  if (!status.error().message.empty())
    log::fatal("agent: Could not start", {{"error", status.error()}});
  service.failed(status.error());
  return has_invalid_settings(sources) ? EX_CONFIG : 1;
}

int invalid_settings_status() {
  const char* socket = std::getenv("NOTIFY_SOCKET");
  return socket != nullptr && *socket != '\0' ? EX_CONFIG : 1;
}

}  // namespace dkron::agent
