#include "storage/raft/node.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "lib/base/log.h"
#include "storage/raft/consensus/core_node.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/commit_mark.h"
#include "storage/raft/log/log_files.h"
#include "storage/raft/log/segments.h"
#include "storage/raft/raft_thread.h"
#include "storage/raft/transport/host_check.h"

namespace dkron::raft {
namespace {

constexpr Duration kStopLimit = seconds(5);

class NodeImpl final : public CoreNode {
 public:
  NodeImpl(std::unique_ptr<RaftThread> thread, Post post)
      : CoreNode(std::move(post), system_clock()), thread_(std::move(thread)) {}
  ~NodeImpl() override { stop(Core::Stop::Abrupt); }

  void accept(UniqueFd connection) override;
  void close() override { stop(Core::Stop::Orderly); }
  void freeze() override {
    thread_->post([](Engine&) {
      while (true) ::pause();
    });
  }

 private:
  bool post_to_core(std::function<void(Core&)> task) override {
    return thread_->post([task = std::move(task)](Engine& engine) { task(engine.core()); });
  }
  Core::Shared& shared() const override { return thread_->shared(); }
  void stop(Core::Stop how);

  const std::unique_ptr<RaftThread> thread_;
  std::mutex stop_mutex_;
  bool is_stopped_ = false;
};

void NodeImpl::accept(UniqueFd connection) {
  // A task must be copyable; when it is dropped the descriptor closes.
  auto shared = std::make_shared<UniqueFd>(std::move(connection));
  thread_->post([shared](Engine& engine) { engine.accept(std::move(*shared)); });
}

void NodeImpl::stop(Core::Stop how) {
  const std::lock_guard lock(stop_mutex_);
  if (std::exchange(is_stopped_, true)) return;
  thread_->stop(how, kStopLimit);
}

Result<void> check_options(const Options& options) {
  if (auto checked = check_server(options.node_name, options.address); !checked) return checked;
  if (options.multiplier < 1 || options.multiplier > 10) {
    return fail(ErrorCode::InvalidArgument, "raft-multiplier must be between 1 and 10");
  }
  return {};
}

void ignore_sigpipe() {
  struct sigaction present = {};
  sigaction(SIGPIPE, nullptr, &present);
  if (present.sa_handler == SIG_DFL) ::signal(SIGPIPE, SIG_IGN);
}

bool has_metadata(const Path& directory) {
  const auto names = list_log_files(directory);
  return names && std::ranges::any_of(
                      *names, [](const std::string& name) { return name.starts_with("metadata"); });
}

// Which identity this server has, what it is to begin with, and what of libraft is on disk.
Result<void> inspect_identity(CoreSetup& setup) {
  const Options& options = setup.options;
  auto pristine = is_pristine(options.directory);
  if (!pristine) return fail(pristine.error());
  auto stored = read_identity(options.directory, options.node_name);
  if (!stored) return fail(stored.error());
  if (auto checked = check_not_of_dkron4(options.directory); !checked) return checked;
  if (!*stored && !*pristine) {
    return fail(
        ErrorCode::Corrupt,
        (options.directory.parent_path() / "identity.json").string() +
            " is missing. It identifies the node and its cluster; restore it from a backup");
  }
  const bool is_empty = *pristine || (*stored && (*stored)->is_founding);
  if (is_empty && setup.acknowledged_index > 0) {
    return fail(ErrorCode::Corrupt,
                "there is no Raft log in " + options.directory.string() +
                    ", but this server had the entries up to index " +
                    std::to_string(setup.acknowledged_index) +
                    ". If the other servers have a leader, empty this server's data directory and "
                    "start it again. Otherwise, salvage the state with `dkron snapshot save FILE "
                    "--data-dir DIRECTORY` and create a new cluster from it with `dkron snapshot "
                    "restore --as-new-cluster`");
  }
  if (!is_empty && !has_metadata(options.directory)) {
    return fail(ErrorCode::Corrupt,
                "metadata1 and metadata2 are missing in " + options.directory.string() +
                    ". They record this server's votes. Restore one from a backup, or empty the "
                    "data directory if the other servers have a leader");
  }
  if (!*stored && !options.bootstrap) {
    setup.identity.node_name = options.node_name;
    return {};
  }
  if (!*stored) {
    *stored = StoredIdentity{new_identity(options.node_name, options.cluster_id), true};
    if (auto written = write_identity(options.directory, **stored); !written) return written;
  }
  setup.identity = (*stored)->identity;
  setup.begin = (*stored)->is_founding ? CoreSetup::Begin::Found : CoreSetup::Begin::Belong;
  if (!(*stored)->is_founding) return {};
  return clear_unfinished_founding(options.directory);
}

// What the files of the directory say before libraft touches them.
Result<CoreSetup> inspect(Options options, const StateMachine& machine) {
  auto acknowledged = read_acknowledged(options.directory);
  if (!acknowledged) return fail(acknowledged.error());
  auto committed = told_committed(options.directory);
  if (!committed) return fail(committed.error());
  if (*committed > *acknowledged) {
    // libraft mends the segments when it loads them, and a later start would know nothing of it.
    auto written = write_acknowledged(options.directory, *committed);
    if (!written) return fail(written.error());
  }
  CoreSetup setup;
  setup.committed_index = read_commit_mark(options.directory).index;
  setup.stored_index = std::max({*acknowledged, *committed, setup.committed_index});
  setup.acknowledged_index = std::max(setup.stored_index, machine.applied_index());
  setup.options = std::move(options);
  if (auto inspected = inspect_identity(setup); !inspected) return fail(inspected.error());
  auto saved = save_open_segments(setup.options.directory, system_clock().wall());
  if (!saved)
    log::warning("raft: Could not back up the open log segments", {{"error", saved.error()}});
  if (saved && *saved)
    log::info("raft: Unclean shutdown detected; backed up the open log segments");
  auto lengthened = lengthen_open_segments(setup.options.directory);
  if (!lengthened) return fail(lengthened.error());
  return setup;
}

}  // namespace

Result<std::unique_ptr<Node>> Node::open(Options options, StateMachine& machine) {
  if (auto checked = check_options(options); !checked) return fail(checked.error());
  if (!options.directory.has_filename()) options.directory = options.directory.parent_path();
  if (auto made = make_directories(options.directory); !made) return fail(made.error());
  auto lock = lock_file(options.directory / "LOCK");
  if (!lock) return fail(lock.error());
  if (auto checked = check_host(options.directory); !checked) return fail(checked.error());
  ignore_sigpipe();

  const Post post = options.post;
  auto setup = inspect(std::move(options), machine);
  if (!setup) return fail(setup.error());
  auto thread = RaftThread::start(std::move(*setup), machine, std::move(*lock));
  if (!thread) return fail(thread.error());
  return std::make_unique<NodeImpl>(std::move(*thread), post);
}

}  // namespace dkron::raft
