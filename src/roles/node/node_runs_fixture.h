// Node runs with the real shell executor and real processes, over restarts.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "extensions/executor/builtin.h"
#include "lib/base/checksum.h"
#include "lib/net/worker_pool.h"
#include "lib/process/test_support.h"
#include "roles/node/node_runs.h"
#include "roles/node/test_support.h"

namespace dkron::node::testing_support {

using dkron::testing_support::TemporaryDirectory;

// One life of a node: what ends with the process. The directory stays.
class Node {
 public:
  explicit Node(const Path& directory, const executor::Descriptor* other = nullptr,
                Duration limit_grace = seconds(5), const Clock& clock = system_clock()) {
    EXPECT_TRUE(make_directories(directory));
    auto lock = lock_file(directory / "LOCK");
    EXPECT_TRUE(lock);
    lock_ = std::move(*lock);
    spawner_.emplace(loop, dkron::testing_support::the_reaper.connect(lock_.get()).value());
    executors_.add(executor::shell_descriptor(loop, *spawner_));
    if (other != nullptr) executors_.add(*other);
    NodeRuns::Callbacks callbacks;
    callbacks.on_started = [this](const RunKey& key, Instant) {
      announced.push_back(key);
      loop.stop();
    };
    callbacks.on_finished = [this](const RunKey& key, model::Execution execution) {
      finished.emplace_back(key, std::move(execution));
      if (acknowledges) runs->acknowledge(key);
      loop.stop();
    };
    callbacks.on_stall = [this](bool stalled) {
      stalls.push_back(stalled);
      loop.stop();
    };
    auto opened = NodeRuns::open({loop, workers_, clock, system_random(), "node1",
                                  open_disk(directory, {}).value(), executors_, limit_grace},
                                 std::move(callbacks));
    EXPECT_TRUE(opened) << opened.error().message;
    runs = std::move(*opened);
  }
  void wait(const std::function<bool()>& done) { dkron::testing_support::run_until(loop, done); }
  void wait_for_stalls(std::size_t count) {
    wait([this, count] { return stalls.size() >= count; });
  }
  void wait_for_results(std::size_t count) {
    wait([this, count] { return finished.size() >= count; });
  }
  executor::Registry& executors() { return executors_; }
  // Lets everything that is posted by now happen.
  void settle() {
    bool over = false;
    loop.post([&] {
      over = true;
      loop.stop();
    });
    wait([&] { return over; });
  }

  net::Loop loop;
  bool acknowledges = true;
  std::vector<bool> stalls;
  std::vector<RunKey> announced;
  std::vector<std::pair<RunKey, model::Execution>> finished;

 private:
  UniqueFd lock_;
  std::optional<process::Spawner> spawner_;
  executor::Registry executors_;

 public:
  std::unique_ptr<NodeRuns> runs;

 private:
  net::WorkerPool workers_{2};  // Ends first, so that nothing is posted to what is gone.
};

class NodeRunsTest : public testing::Test {
 protected:
  Path runs_directory() const { return directory_.path() / "runs"; }
  Path journal_path() const { return runs_directory() / "journal"; }
  std::uint64_t journal_bytes() const { return std::filesystem::file_size(journal_path()); }
  static RunOrder order(std::uint64_t uid, std::string command) {
    RunOrder o;
    o.key = {uid, 5, 1};
    o.job_name = "job";
    o.executor = "shell";
    o.config = {{"command", std::move(command)}, {"shell", "true"}};
    o.fence = 3;
    return o;
  }
  // Starts a run that writes a line and goes on for ever; its process is known when this returns.
  pid_t start_endless(Node& node, std::uint64_t uid) const {
    const Path fifo = directory_.path() / ("fifo" + std::to_string(uid));
    EXPECT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
    const UniqueFd reader(::open(fifo.c_str(), O_RDONLY | O_NONBLOCK));
    bool is_there = false;
    const auto watch = node.loop.watch_readable(reader.get(), [&] {
      is_there = true;
      node.loop.stop();
    });
    node.runs->start(order(uid, endless(fifo)));
    node.wait([&] { return is_there; });
    while (node.runs->waiting() > 0) node.settle();  // The news of the start is under way.
    char text[32] = {};
    EXPECT_GT(::read(reader.get(), text, sizeof text - 1), 0);
    return std::stoi(text);
  }
  static std::string endless(const Path& fifo) {
    return "echo output; exec 3> " + fifo.string() + "; echo $$ >&3; exec sleep 1000 3>&-";
  }
  // The journal as an earlier life has left it.
  void write_journal(const std::vector<journal::Record>& records) const {
    std::filesystem::create_directories(runs_directory());
    std::string bytes;
    for (const auto& record : records) append_frame(&bytes, record);
    std::ofstream(journal_path(), std::ios::binary) << bytes;
  }
  static void set_key(journal::RunKey* key) {
    key->set_uid(1);
    key->set_group(5);
    key->set_attempt(1);
  }
  static journal::Record starting() {
    journal::Record record;
    set_key(record.mutable_starting()->mutable_key());
    record.mutable_starting()->set_job_name("job");
    record.mutable_starting()->set_executor("shell");
    record.mutable_starting()->set_started_at_ns(1'700'000'000'000'000'000);
    return record;
  }

  // Ordered by a leader of ours in this life of the machine.
  static journal::Record of_this_boot(journal::Record record) {
    const auto id = read_file("/proc/sys/kernel/random/boot_id", 4096);
    record.mutable_starting()->set_boot(checksum64(id.value_or("")));
    return record;
  }

  TemporaryDirectory directory_;
};

inline constexpr RunKey kFirst{1, 5, 1};

}  // namespace dkron::node::testing_support
