// DemoCluster: the three servers and the agent of `dkron demo`, each an ordinary `dkron agent`.
//
// Nodes and commands get their settings from files in the demo's directory, never from this
// machine's configuration, DKRON_ variables or contexts. Blocks; one thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tools/cli/demo/demo_directory.h"
#include "tools/cli/demo/demo_ports.h"
#include "tools/cli/demo/process_tree.h"
#include "tools/cli/demo/ui_relay.h"

namespace dkron::cli {

struct DemoNode {
  int number = 0;
  std::string name;
  bool is_server = true;
  bool is_frozen = false;
  // The last is the current process. Earlier ones still have the jobs that outlived their node.
  std::vector<std::unique_ptr<ProcessTree>> trees{};

  bool is_alive() const { return !trees.empty() && !trees.back()->wait(Duration(0)); }
  std::string state() const;  // "running", "frozen", "stopped" or "destroyed".
};

class DemoCluster {
 public:
  static constexpr const char* kPromptVariable = "DKRON_DEMO_PROMPT";  // Set by run_shell().

  DemoCluster(const DemoDirectory& directory, DemoPorts ports);

  // Returns when all servers vote and know all nodes.
  Result<void> bootstrap();
  // Applies the example jobs, and runs their pipeline once.
  Result<void> load_examples();

  // Each returns when it has taken effect.
  Result<void> start(DemoNode& node);
  Result<void> stop(DemoNode& node);
  Result<void> kill(DemoNode& node);
  Result<void> restart(DemoNode& node);
  Result<void> freeze(DemoNode& node);
  Result<void> thaw(DemoNode& node);
  Result<void> destroy(DemoNode& node);

  // Runs a line in /bin/sh, where `dkron` uses this cluster, and gives its exit status.
  Result<int> run_shell(const std::string& line, const Path& log = {});

  std::vector<DemoNode>& nodes() { return nodes_; }
  std::string find_leader() const;  // Empty if there is none.
  std::string url_of(const DemoNode& node) const;
  std::string ui_url() const { return "http://" + ports_.endpoint(ports_.ui()); }
  // For DKRON_API_ADDR: the servers that are running, or else all of them. The leader is first, so
  // that a command sees what the previous one wrote.
  std::string api_addresses() const;
  Path work_directory() const { return directory_.path() / "work"; }
  Path client_file() const { return directory_.path() / "client.json"; }
  Path log_of(const DemoNode& node) const;

 private:
  Result<void> write_shared_files() const;
  std::string settings_of(const DemoNode& node) const;
  Result<void> launch(DemoNode& node);
  Result<void> await(const DemoNode& node, const std::function<bool()>& is_ready) const;
  void set_frozen(DemoNode& node, bool is_frozen) const;
  bool is_complete(const DemoNode& server) const;

  const DemoDirectory& directory_;
  DemoPorts ports_;
  std::string gossip_key_;
  std::map<std::string, std::string> environment_;
  std::unique_ptr<UiRelay> ui_relay_;
  std::vector<DemoNode> nodes_;
  std::vector<std::unique_ptr<ProcessTree>> commands_;  // They may have background processes.
};

}  // namespace dkron::cli
