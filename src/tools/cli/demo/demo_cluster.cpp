#include "tools/cli/demo/demo_cluster.h"

#include <fmt/format.h>
#include <boost/json.hpp>

#include <algorithm>
#include <csignal>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/sanitizers.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/demo/examples.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

constexpr Duration kDemoTimeout = seconds(60);
constexpr Duration kDemoPollInterval = milliseconds(25);
constexpr std::size_t kDemoKeyBytes = 32;
constexpr int kDemoServers = DemoPorts::kServers;
constexpr std::string_view kExampleUrl = "http://127.0.0.1:8080";

std::string end_of_log(const Path& log) {
  constexpr std::size_t kLogLimitBytes = std::size_t{64} * 1024 * 1024;
  constexpr std::ptrdiff_t kLines = 5;
  auto lines = split_nonempty(read_file(log, kLogLimitBytes).value_or(""), '\n');
  lines.erase(lines.begin(), lines.end() - std::min(std::ssize(lines), kLines));
  return joined(lines, "\n");
}

Result<std::string> ask_demo_server(const std::string& url, const std::string& path) {
  return ApiClient(url).call("GET", path, {}, ApiClient::kProbeTimeout);
}

std::ptrdiff_t count_with(const json::array& rows, const char* field, const char* value) {
  return std::ranges::count_if(rows, [=](const json::value& row) {
    return row.is_object() && text_of(row.get_object(), field) == value;
  });
}

std::unexpected<Error> wrong_node_state(const DemoNode& node) {
  return fail(ErrorCode::Conflict, node.name + " is " + node.state());
}

Result<void> end_demo_node(DemoNode& node, int signal_number) {
  if (!node.is_alive()) return wrong_node_state(node);
  node.trees.back()->send_signal(signal_number);
  if (std::exchange(node.is_frozen, false)) node.trees.back()->send_signal(SIGCONT);
  if (node.trees.back()->wait(kDemoTimeout)) return {};
  return fail(ErrorCode::Unavailable,
              fmt::format("{0} has not stopped; try `kill {0}`", node.name));
}

}  // namespace

std::string DemoNode::state() const {
  if (trees.empty()) return "destroyed";
  if (!is_alive()) return "stopped";
  return is_frozen ? "frozen" : "running";
}

DemoCluster::DemoCluster(const DemoDirectory& directory, DemoPorts ports)
    : directory_(directory),
      ports_(std::move(ports)),
      gossip_key_(encode_base64(random_bytes(kDemoKeyBytes))) {
  for (int number = 0; number < kDemoServers; ++number)
    nodes_.push_back({number, fmt::format("server{}", number + 1)});
  nodes_.push_back({kDemoServers, "agent1", false});
}

Result<void> DemoCluster::bootstrap() {
  DK_ASSIGN(const auto sources, process_settings());
  environment_ = {{"PATH", "/usr/local/bin:/usr/bin:/bin"}};
  for (const auto& [name, value] : sources.environment) {
    if (!name.starts_with("DKRON_") && name != "NOTIFY_SOCKET") environment_[name] = value;
  }
  const Path& root = directory_.path();
  environment_["PATH"].insert(0, (root / "bin").string() + ":");
  environment_["TMPDIR"] = root / "tmp";
  environment_["XDG_CONFIG_HOME"] = root / "config";
  environment_["DKRON_CONFIG"] = client_file();
  DK_TRY(write_shared_files());
  DK_ASSIGN(ui_relay_, UiRelay::start(ports_));
  // If the first server is listening, the others join at their first attempt.
  DK_TRY(start(nodes_.front()));
  for (DemoNode& node : std::span(nodes_).subspan(1)) DK_TRY(launch(node));
  // Waiting on behalf of each node reports the one that has failed to start.
  const auto has_failure = [this] { return !std::ranges::all_of(nodes_, &DemoNode::is_alive); };
  for (const DemoNode& node : nodes_)
    DK_TRY(await(node, [&] { return has_failure() || !node.is_server || is_complete(node); }));
  return {};
}

Result<void> DemoCluster::write_shared_files() const {
  const Path& root = directory_.path();
  for (const char* name : {"bin", "logs", "tmp", "work/examples"})
    DK_TRY(make_directories(root / name));
  std::error_code error;
  const Path program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (!error) std::filesystem::create_symlink(program, root / "bin/dkron", error);
  if (error) return fail_errno("cannot link to the dkron program", error.value());
  for (const ExampleFile& file : example_files()) {
    std::string text(file.text);
    if (const std::size_t at = text.find(kExampleUrl); at != text.npos)
      text.replace(at, kExampleUrl.size(), url_of(nodes_.front()));
    DK_TRY(write_file(work_directory() / "examples" / file.name, text));
  }
  DK_TRY(write_file(root / "secrets.key", encode_base64(random_bytes(kDemoKeyBytes))));
  // A command that ignores DKRON_API_ADDR finds server1 here, instead of the default ports.
  const json::object client{{"bind-addr", ports_.endpoint(ports_.gossip(0))},
                            {"http-addr", ports_.endpoint(ports_.http(0))},
                            {"rpc-port", ports_.rpc(0)}};
  return write_file(client_file(), json::serialize(client));
}

std::string DemoCluster::settings_of(const DemoNode& node) const {
  const Path home = directory_.path() / node.name;
  json::object settings{{"node-name", node.name},
                        {"server", node.is_server},
                        {"data-dir", (home / "data").string()},
                        {"job-dir", work_directory().string()},
                        {"bind-addr", ports_.endpoint(ports_.gossip(node.number))},
                        {"advertise-addr", ports_.endpoint(ports_.gossip(node.number))},
                        {"rpc-port", ports_.rpc(node.number)},
                        {"encrypt", gossip_key_},
                        {"profile", "local"},
                        {"retry-interval", "1s"},
                        {"drain-timeout", "10s"},
                        // Containers and pods would outlive the demo.
                        {"executors-allow", "shell,http"},
                        // A job that calls dkron needs DKRON_CONFIG to stay within the demo.
                        {"shell-env-allow", "*"}};
  json::array others;
  bool is_first = node.is_server && node.trees.empty();
  for (const DemoNode& other : nodes_) {
    if (!other.is_server || &other == &node) continue;
    others.emplace_back(ports_.endpoint(ports_.gossip(other.number)));
    is_first = is_first && other.trees.empty();
  }
  if (is_first) {
    settings["bootstrap-expect"] = 1;
  } else {
    settings["retry-join"] = others;
  }
  if (!node.is_server) {
    settings["tags"] = json::object{{"kind", "worker"}};
    return json::serialize(settings);
  }
  settings["http-addr"] = ports_.endpoint(ports_.http(node.number));
  settings["rescue-dir"] = (home / "rescue").string();
  settings["secrets-key-file"] = (directory_.path() / "secrets.key").string();
  settings["enable-prometheus"] = true;
  return json::serialize(settings);
}

Result<void> DemoCluster::launch(DemoNode& node) {
  if (node.is_alive()) return wrong_node_state(node);
  const Path home = directory_.path() / node.name;
  DK_TRY(make_directories(home));
  DK_TRY(write_file(home / "dkron.json", settings_of(node)));
  const std::vector<std::string> arguments{directory_.path() / "bin/dkron", "agent", "--config",
                                           home / "dkron.json"};
  // The user's other variables may hold credentials, or name a collector for traces.
  auto environment = environment_;
  std::erase_if(environment, [](const auto& variable) {
    static constexpr std::string_view kKept[] = {"PATH", "TMPDIR", "DKRON_CONFIG",    "LANG",
                                                 "TZ",   "TZDIR",  "LD_LIBRARY_PATH", "USER"};
    const bool is_for_sanitizer =
        (kHasAddressSanitizer || kHasThreadSanitizer) && variable.first.ends_with("SAN_OPTIONS");
    return !std::ranges::contains(kKept, variable.first) && !is_for_sanitizer;
  });
  DK_ASSIGN(auto tree,
            ProcessTree::start({arguments, environment, home, log_of(node)}, directory_.lease()));
  std::erase_if(node.trees, [](const auto& earlier) { return earlier->is_empty(); });
  node.trees.push_back(std::move(tree));
  set_frozen(node, false);
  return {};
}

void DemoCluster::set_frozen(DemoNode& node, bool is_frozen) const {
  node.is_frozen = is_frozen;
  if (node.is_server) ui_relay_->set_frozen(node.number, is_frozen);
}

Result<void> DemoCluster::await(const DemoNode& node, const std::function<bool()>& is_ready) const {
  const Duration deadline = system_clock().steady() + kDemoTimeout;
  while (node.is_alive() && system_clock().steady() < deadline) {
    if (is_ready() && node.is_alive()) return {};
    let_pass(kDemoPollInterval);
  }
  return fail(ErrorCode::Unavailable,
              fmt::format("{} {}. Its log ends with:\n{}", node.name,
                          node.is_alive() ? "is not ready after a minute" : "has exited",
                          end_of_log(log_of(node))));
}

bool DemoCluster::is_complete(const DemoNode& server) const {
  const auto peers = object_from(ask_demo_server(url_of(server), "/v1/peers"));
  if (!peers || count_with(array_in(*peers, "servers"), "voter", "true") < kDemoServers)
    return false;
  const auto members = array_from(ask_demo_server(url_of(server), "/v1/members"));
  return members && count_with(*members, "statusText", "alive") == DemoPorts::kNodes;
}

Result<void> DemoCluster::load_examples() {
  const Path log = directory_.path() / "logs/examples.log";
  DK_ASSIGN(const int status, run_shell("dkron job apply examples", log));
  if (status != 0) return fail(ErrorCode::Io, "cannot apply the examples:\n" + end_of_log(log));
  DK_TRY(run_shell("dkron job run export --wait", log));  // One of its steps is meant to fail.
  return {};
}

Result<void> DemoCluster::start(DemoNode& node) {
  DK_TRY(launch(node));
  return await(node, [&] {
    return ports_.is_listening(node.is_server ? ports_.http(node.number) : ports_.rpc(node.number));
  });
}

Result<void> DemoCluster::stop(DemoNode& node) {
  return end_demo_node(node, SIGTERM);
}

Result<void> DemoCluster::kill(DemoNode& node) {
  return end_demo_node(node, SIGKILL);
}

Result<void> DemoCluster::restart(DemoNode& node) {
  if (node.is_alive()) DK_TRY(stop(node));
  return start(node);
}

Result<void> DemoCluster::freeze(DemoNode& node) {
  if (!node.is_alive() || node.is_frozen) return wrong_node_state(node);
  node.trees.back()->send_signal(SIGSTOP);
  set_frozen(node, true);
  return {};
}

Result<void> DemoCluster::thaw(DemoNode& node) {
  if (!node.is_alive() || !node.is_frozen) return wrong_node_state(node);
  node.trees.back()->send_signal(SIGCONT);
  set_frozen(node, false);
  return {};
}

Result<void> DemoCluster::destroy(DemoNode& node) {
  if (node.trees.empty()) return wrong_node_state(node);
  while (!node.trees.empty()) node.trees.pop_back();
  std::error_code error;
  std::filesystem::remove_all(directory_.path() / node.name, error);
  if (error) return fail_errno("cannot remove the data of " + node.name, error.value());
  return {};
}

Result<int> DemoCluster::run_shell(const std::string& line, const Path& log) {
  std::erase_if(commands_, [](const auto& earlier) { return earlier->is_empty(); });
  ProcessTree::Program shell{{"/bin/sh", "-c", line}, environment_, work_directory(), log};
  shell.environment[kPromptVariable] = "1";
  shell.environment["DKRON_API_ADDR"] = api_addresses();
  DK_ASSIGN(auto tree, ProcessTree::start(std::move(shell), directory_.lease()));
  commands_.push_back(std::move(tree));
  for (;;) {
    if (const auto status = commands_.back()->wait(kDemoTimeout)) return *status;
  }
}

std::string DemoCluster::find_leader() const {
  for (const DemoNode& node : nodes_) {
    if (node.is_server && node.is_alive() && !node.is_frozen &&
        ask_demo_server(url_of(node), "/v1/isleader"))
      return node.name;
  }
  return "";
}

std::string DemoCluster::url_of(const DemoNode& node) const {
  return "http://" + ports_.endpoint(ports_.http(node.number));
}

std::string DemoCluster::api_addresses() const {
  std::vector<std::string> all;
  std::vector<std::string> running;
  const std::string leader = find_leader();
  for (const DemoNode& node : std::span(nodes_).first(kDemoServers)) {
    all.push_back(url_of(node));
    if (node.is_alive() && !node.is_frozen)
      running.insert(node.name == leader ? running.begin() : running.end(), url_of(node));
  }
  return joined(running.empty() ? all : running, ",");
}

Path DemoCluster::log_of(const DemoNode& node) const {
  return directory_.path() / "logs" / (node.name + ".log");
}

}  // namespace dkron::cli
