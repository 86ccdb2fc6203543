// NodeRuns: executes runs on this node, on servers and agents alike.
//
// A run is ordered once by its key (job uid, group, attempt); ordering it again gives its state,
// never a second process. The journal has it before the process starts; output goes to a spool
// file; the result stays until acknowledged. So after a crash of this process, each ordered run is
// exactly one of: not started (forgotten here, so that it starts when it is ordered again), alive
// (taken up by its executor), over (it has left its exit status behind), or lost. What tells the
// first is the spool file, which the executor creates right before the work begins. While the
// journal cannot be written (a full disk), ordered runs wait with their start until it can or they
// are canceled, and what is to be recorded of the others waits in memory. Main loop's thread only.
//
//   ordered -> journal "starting" (durable) -> executor -> journal "process" -> ended ->
//   journal "finished" -> output closed -> on_finished -> acknowledge() -> journal "ended", spool
//   removed
//
// A run whose executor returns its output may never have a spool file. Its "process" record is
// written before the executor gets it and takes the file's place as the sign of a start, and its
// "finished" record holds the output.
//
// The end of a run is that of its process. What others still write for it (a helper behind a pipe
// such as `exec > >(tee log)`, a background process) belongs to its output: the result waits until
// nobody has the spool file open for writing any more, at most kOutputGrace.
#pragma once

#include <boost/unordered/unordered_map.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/known_run.h"
#include "extensions/executor/registry.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/task_loop.h"
#include "roles/node/credential_files.h"
#include "roles/node/disk.h"
#include "roles/node/ended_runs.h"
#include "roles/node/freeze_watch.h"
#include "roles/node/run_key_hash.h"

namespace dkron::node {

struct RunOrder {
  RunKey key;
  std::string job_name;
  std::string executor;
  executor::Config config;
  std::uint64_t fence = 0;
  Instant scheduled_at;
  // Only a node with this journal may start the run, any other may have run it before; 0: any.
  std::uint64_t journal = 0;
  model::RunInputsPtr inputs{};
  Duration max_run_time{0};  // Of the job; 0: no limit.
  // Not zero: the leader knows that the run started on this node, so it must not start again.
  Instant started_at{};
  // In memory only. If they are missing, the run fails with that error.
  Result<executor::SecretValues> secrets{};
  model::RunOrigin origin{};
  // If this process is frozen before the run starts, and resumes after this time, the leader may
  // have recorded the run as lost. It then does not start. Zero: no deadline.
  Instant start_by{};
  bool is_confined = false;  // Its file settings may not name the node's credentials.
  model::PipelineContextPtr pipeline{};
  std::map<std::string, std::string> outputs{};  // The job field.
  bool has_secrets = false;                      // Unlike the secrets, this is journaled.
  bool has_former_defaults = false;

  bool has_children() const { return pipeline != nullptr && pipeline->has_children; }
};

// A run under way that is a process.
struct RunProcess {
  std::string job_name;
  pid_t group = 0;  // That it leads.
  Instant started_at;
};

// Starts the reason for a stop after which no retry may follow.
inline constexpr const char* kCanceledByPrefix = "by ";

// The output of a run whose result is told again.
inline constexpr std::string_view kOutputGoneText = "the output of this run was lost in an outage";

// Of a run that was canceled before its order came. Whoever canceled it may have died before the
// end was recorded.
inline constexpr std::string_view kBarredText = "canceled before it began";

// The end of a run that was ordered for an earlier journal of the node.
inline constexpr std::string_view kJournalLost =
    "the node lost its run journal after this run was launched, so the result is unknown";

// The end of a run that started on this node, but that its journal does not have.
inline constexpr std::string_view kJournalReverted =
    "the run may have started, but the node has no record of it, so the result is unknown. The "
    "cluster was recovered, or the node's data directory was restored from an older copy";

class NodeRuns {
 public:
  // Results in memory that wait for their commit; the others stay on disk.
  static constexpr std::size_t kResultsInMemory = 256;
  // The same for results whose executor returned the output, which is short. With fewer, a burst is
  // launched faster than its results are recorded.
  static constexpr std::size_t kShortResultsInMemory = 768;
  // Runs handed to one executor whose work has not begun. The others wait here, so that the start
  // that is recorded (and stands in the run's id and environment) is that of the process, not of a
  // queue in front of it. One that takes longer than kAnnounceAfter counts no more: it may hang.
  static constexpr std::size_t kStartsAtOnce = 16;
  // The same for an executor that returns its output. Its starts take microseconds, but each
  // waits for a write to the journal.
  static constexpr std::size_t kQuickStartsAtOnce = 128;
  // A run that lasts longer is announced as started.
  static constexpr Duration kAnnounceAfter = milliseconds(200);
  // How long the output of a run whose process has ended may go on. What holds it longer is a
  // daemon that was left behind: the output then says so, and the run is over all the same.
  static constexpr Duration kOutputGrace = seconds(5);
  // Pauses between two looks at an output that goes on: a fourth of the time waited so far, within
  // these bounds.
  static constexpr Duration kOutputPauseMin = milliseconds(5);
  static constexpr Duration kOutputPauseMax = milliseconds(250);
  // When the worker threads are too busy to read outputs.
  static constexpr Duration kCollectRetry = milliseconds(100);
  static constexpr Duration kLimitGrace = seconds(5);  // See Environment::limit_grace.

  struct Callbacks {
    std::function<void(const RunKey&, const model::Execution&)> on_began;  // May be null.
    std::function<void(const RunKey&, Instant started_at)> on_started;     // After kAnnounceAfter.
    std::function<void(const RunKey&, model::Execution)> on_finished;      // Until acknowledged.
    // The journal cannot be written (true), or can again; may be null.
    std::function<void(bool)> on_stall;
  };
  struct Environment {
    TaskLoop& loop;
    Workers& workers;
    const Clock& clock;
    Random& random;
    std::string node_name;
    std::shared_ptr<Disk> disk;
    executor::Registry& executors;
    // The leader ends a run that is over its max_run_time. One that no leader can end, since its
    // job was deleted or the node is cut off, the node ends itself so much later.
    Duration limit_grace = kLimitGrace;
    std::vector<CredentialFile> credentials{};
  };

  // Reads the journal and takes up what it tells: recovered results come through on_finished after
  // resume().
  static Result<std::unique_ptr<NodeRuns>> open(Environment environment, Callbacks callbacks);
  ~NodeRuns();

  // Delivers results found at start; from now on the callbacks are used.
  void resume();
  // What the node knew of the run before.
  enum class Known { New, Open, Ended };
  // A run that is for another journal, or that has started and is not known here, ends as lost.
  Known start(RunOrder order);
  // The result of a run that is Known::Ended once more, through on_finished, for a leader that does
  // not have it. Its output is gone. So is told that one never begins, see cancel().
  void tell_end(const RunKey& key, const std::string& job_name);
  // The result of `key` is committed (or its job is gone): forget it. No effect before the result
  // was handed out.
  void acknowledge(const RunKey& key);
  // The result could not be committed now; it is delivered again by redeliver().
  void redeliver();
  enum class Canceled {
    Ends,         // The result comes as ever.
    NeverBegins,  // As does this one's, if it was ordered; an order that comes later starts
                  // nothing.
    IsOver,
  };
  Canceled cancel(const RunKey& key, std::string_view reason);
  // False if the journal shows that no executor has received the run. It does not remember a run
  // whose result was committed long ago (EndedRuns::kLimit).
  bool may_have_started(const RunKey& key) const;

  // Of the journal on disk: another one when that was lost, and with it what was run before.
  std::uint64_t journal_id() const { return journal_id_; }

  // Ordered, but no process yet.
  std::size_t waiting() const { return waiting_; }
  // Over, with a result that is not committed.
  std::size_t unrecorded() const { return unrecorded_; }
  // Not yet over.
  std::size_t active() const;
  // Not yet over, or with a result that is not committed.
  std::size_t unsettled() const { return runs_.size(); }
  std::vector<model::Execution> running() const;
  std::vector<RunKey> under_way() const;
  std::vector<RunProcess> processes() const;
  // All that are unsettled, and of those that are remembered the ones that were launched or ended
  // after `since`.
  std::vector<model::KnownRun> list_known(Instant since) const;
  // Nothing when it is not under way.
  std::optional<model::Execution> find_running(const RunKey& key) const;
  // The tail of the output so far; blocking, for worker threads: read_tail(spool_path(key)).
  Path spool_path(const RunKey& key) const { return env_.disk->spool_path(key); }
  // What an ended run has written, for some time, when it is more than was recorded.
  Path kept_path(const RunKey& key) const { return env_.disk->kept_path(key); }
  // Null unless the run has finished without a spool file.
  const std::string* find_returned_output(const RunKey& key) const;
  bool is_known(const RunKey& key) const { return runs_.count(key) != 0; }

 private:
  enum class Phase { Journaling, Starting, Running, Collecting, Finished };
  struct Run {
    Phase phase = Phase::Journaling;
    RunOrder order;
    Instant started_at;
    Instant finished_at;
    bool delivered = false;
    bool is_in_lane = false;         // Counted in Lane::starting.
    bool is_start_recorded = false;  // Its "process" record precedes the start.
    bool never_started = false;      // It is certain that no executor has received it.
    // Taken up: that there is no spool file proves that it never began.
    bool file_tells_start = false;
    std::unique_ptr<executor::Run> handle;
    Duration ended_at{0};  // By the steady clock; when taken up: this start.
    std::unique_ptr<Timer> output_timer;
    std::unique_ptr<Timer> limit_timer;  // Null: no limit.
    bool is_closed = false;              // Nobody writes to its spool file any more.
    Path spare;                          // That its spool file may be made of.
    executor::Handle work;
    executor::RunResult result;
    bool is_taken_up = false;          // It may have left a file with its exit behind.
    bool is_cut = false;               // The record has the end of its output only.
    std::string canceled_by;           // Ended here, since no leader did.
    bool was_canceled = false;         // See kCanceledByPrefix.
    std::vector<std::string> secrets;  // To mask in the values of `outputs`.
    std::shared_ptr<const model::Values> values;
  };

  NodeRuns(Environment environment, Callbacks callbacks);
  static std::vector<journal::Record> keep_open(const std::vector<journal::Record>& records);
  void take_up(const std::vector<journal::Record>& records);
  void take_up(const journal::Record& record);
  void settle_taken_up();
  void settle_taken_up(const RunKey& key, Run& run);
  // Forgets runs that never began; finds the processes of those whose start was not written down.
  void settle_uncertain_starts();
  void watch_time(const RunKey& key, Run* run);
  Journal::Written when_written(void (NodeRuns::*step)(const RunKey&), const RunKey& key);
  void on_journalled(const RunKey& key);
  void on_files_checked(const RunKey& key, const Result<void>& allowed);
  struct Lane;
  Lane& lane_of(const Run& run);
  void launch_next();
  void launch_next(Lane& lane);
  void launch(const RunKey& key);
  // Empty if the run may start.
  std::string refusal_of(const RunOrder& order);
  journal::Record describe_start(const Run& run) const;
  static journal::Record describe_end(const Run& run);
  executor::RunContext context_of(const Run& run) const;
  Instant next_start();
  void on_began(const RunKey& key, const executor::Handle& work);
  void leave_start(Run* run);
  void leave_lane(Run* run);
  void finish(const RunKey& key, executor::RunResult result);
  void settle(const RunKey& key, Run& run, executor::RunResult result);
  void collect_next();
  bool post_collection(const RunKey& key, const Run& run);
  void await_output(const RunKey& key);
  void on_collected(const RunKey& key, Disk::Collected collected);
  std::vector<RunKey> sorted_keys() const;
  void compact_journal();
  void announce_long_runs();
  static bool is_under_way(const Run& run);
  // Also one whose process has ended and whose output goes on: it has no result yet.
  static bool is_seen(const Run& run);
  model::Execution describe(const RunKey& key, const Run& run) const;

  Environment env_;
  Callbacks callbacks_;
  std::uint64_t boot_ = 0;  // Tells process ids of this boot of the machine.
  std::uint64_t journal_id_ = 0;
  // Callbacks that are under way when this object ends find it gone.
  std::shared_ptr<NodeRuns*> self_ = std::make_shared<NodeRuns*>(this);
  std::unique_ptr<Journal> journal_;
  std::unique_ptr<Timer> announce_timer_;
  std::unique_ptr<Timer> collect_timer_;
  FreezeWatch freezes_{env_.loop, env_.clock, [this] { return waiting_ > 0; }};
  boost::unordered_map<RunKey, Run, RunKeyHash> runs_;
  // Forgotten at this start because they provably never began. The leader may think otherwise: a
  // slow start is announced too.
  std::set<RunKey> never_began_;
  std::deque<RunKey> to_collect_;
  std::size_t collecting_ = 0;
  std::size_t waiting_ = 0;
  std::size_t unrecorded_ = 0;
  // The way to one executor, so that a slow one holds up its own runs only.
  struct Lane {
    std::deque<RunKey> waiting;  // Journalled.
    std::size_t starting = 0;    // See kStartsAtOnce.
    bool returns_output = false;
  };
  std::map<std::string, Lane> lanes_;  // By executor; "" for runs that name none of ours.
  bool is_launching_ = false;
  std::deque<std::pair<Duration, RunKey>> to_announce_;
  Instant last_started_at_;
  EndedRuns ended_;
  bool resumed_ = false;
};

}  // namespace dkron::node
