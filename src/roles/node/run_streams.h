// RunStreams: the leaders' streams of the runs on this node, and what they are told.
//
// Beginning and end of a run are told at once; meanwhile the tail of its output, when there is more
// than a second ago. Main loop's thread; spool files are read by workers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/rpc/calls.h"
#include "lib/base/task_loop.h"
#include "roles/node/node_runs.h"

namespace dkron::node {

class RunStreams {
 public:
  static constexpr Duration kTellEvery = seconds(1);
  static constexpr std::size_t kTailBytes = 4096;

  struct Services {
    TaskLoop& loop;
    Workers& workers;
    // The run as it stands; nullopt when it is not under way.
    std::function<std::optional<model::Execution>(const node::RunKey&)> find_running;
    std::function<Path(const node::RunKey&)> spool_path;
  };
  explicit RunStreams(Services services);

  // Takes the place of the stream before.
  void set(const node::RunKey& key, std::shared_ptr<rpc::RunStream> stream);
  bool contains(const node::RunKey& key) const { return streams_.contains(key); }
  // Somebody listens.
  bool is_open(const node::RunKey& key) const;
  void send(const node::RunKey& key, const model::Execution& execution);
  // See rpc::RunStream::try_deliver().
  bool try_deliver(const node::RunKey& key, const model::Execution& result,
                   const rpc::OnDone& done);
  void finish(const node::RunKey& key);

 private:
  struct Told {
    std::shared_ptr<rpc::RunStream> stream;
    std::uint64_t bytes = 0;  // Length of the output when its tail was sent.
  };
  struct Tail {
    node::RunKey key;
    Path spool;
    std::uint64_t told_bytes = 0;
    std::uint64_t bytes = 0;
    std::string text;
  };
  void arm();
  void read_tails();
  void tell(std::vector<Tail> tails);

  Services services_;
  std::map<node::RunKey, Told> streams_;
  std::unique_ptr<Timer> timer_;
  bool is_armed_ = false;
};

}  // namespace dkron::node
