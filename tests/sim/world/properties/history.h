// History: everything that a user could have seen of one simulated world.
//
// It has the jobs as they were saved, the requests with their answers, the processes, the faults,
// the messages that a receiver got, and what the REST API showed. The properties read nothing else,
// and tests/tidy lets this folder include no header of the product outside lib/base.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/base/time.h"

namespace dkron::sim::world {

inline constexpr Instant kNever = Instant::from_unix(Instant::kLastSeconds);
// The input by which a user tells triggered runs apart. Other runs get its default.
inline constexpr const char* kOrderInput = "ORDER";
inline constexpr const char* kNoOrder = "none";
inline constexpr std::uint32_t kPoolSlots = 2;

using Values = std::map<std::string, std::string>;

struct Job {
  enum class When : std::uint8_t { Success, Failure, Finally };
  enum class Nodes : std::uint8_t { Any, AnyAgent, FirstAgent, AllAgents };

  std::string name;
  std::string root;
  std::vector<std::string> parents{};
  When when = When::Success;
  bool follows_each_parent = false;  // `parents_needed: any`.
  Nodes nodes = Nodes::Any;
  std::uint32_t retries = 0;
  bool retries_lost = false;
  std::string concurrency = "allow";
  std::string key{};
  std::string pool{};

  // Of a root:
  Duration period{0};  // 0: it runs only when it is triggered.
  bool owes_each_time = true;
  std::string missed_policy{};  // Empty: the default.
  Duration missed_window{0};
  std::uint32_t max_active_runs = 0;

  bool is_root() const { return parents.empty(); }
  // A step that follows each parent has a part for each, but its processes cannot tell which.
  std::size_t runs_per_node() const { return follows_each_parent ? parents.size() : 1; }
  // The node, if the job has a part on each.
  std::string part_on(const std::string& node) const {
    return nodes == Nodes::AllAgents ? node : "";
  }
  bool has_parts() const { return follows_each_parent || nodes == Nodes::AllAgents; }
  // Jobs with the same one must not overlap. Empty: this job may.
  std::string lock() const { return concurrency == "allow" ? "" : key.empty() ? name : key; }
};

// What a root and its steps are to do once: a scheduled time, or a triggered run.
struct Work {
  Instant time{};
  std::string root{};
  std::string order{};

  friend auto operator<=>(const Work&, const Work&) = default;
};

struct Process {
  enum class End : std::uint8_t { None, Success, Failure, PowerCut };

  std::string job;
  Work work;  // As its environment names it.
  std::string node{};
  std::int64_t run = 0;
  std::uint32_t attempt = 1;
  Instant started{};
  Instant ended = kNever;
  End end = End::None;
  Values received{};
  Values produced{};

  bool has_succeeded() const { return end == End::Success; }
  Instant launched() const { return Instant::from_unix_nanos(run); }
};

struct Request {
  enum class Intent : std::uint8_t {
    Other,
    Save,      // A new job.
    Trigger,   // A run with an order.
    Backfill,  // Of times that have never been due.
    Repeat,    // A backfill that names times of the schedule.
    Finish,    // `owed finish` or `pipeline resume`.
    Consent,   // The same, for work that is listed as "may have run".
    Mark,
    Dismiss,
    Cancel,
    Hold,
    Release,
    Pause,
    Resume,
  };
  enum class Answer : std::uint8_t { Unknown, Accepted, Refused };

  Intent intent = Intent::Other;
  std::string method = "POST";
  std::string target{};
  std::string body{};
  std::string job{};
  std::vector<Work> works{};
  Values values{};  // Of a mark.
  bool is_advised = false;

  Instant sent{};
  Instant answered{};
  Answer answer = Answer::Unknown;
  int status = 0;
  std::string response{};
  std::int64_t run = 0;  // That it has started.

  bool is_accepted() const { return answer == Answer::Accepted; }
};

struct Fault {
  enum class Kind : std::uint8_t {
    Stopped,   // The program, on that machine.
    PowerCut,  // The program and all processes.
    Cut,       // Off from some others.
    Slow,      // Disks, links or threads anywhere.
    // Changes of this period may have been lost:
    Recovery,
    Takeover,
    Restore,
  };

  Kind kind = Kind::Stopped;
  std::string machine{};
  Instant from{};
  Instant until = kNever;
  Instant stated_stop{};     // `dkron recover --stopped-at`, if the operator gave it.
  bool is_reported = false;  // All servers that had the lost changes have returned and reported.

  bool loses_history() const { return kind >= Kind::Recovery; }
  bool overlaps(Instant first, Instant last) const { return from <= last && first <= until; }
};

struct IncidentMessage {
  Instant at;
  std::string key;
  bool is_resolved = false;
  std::string title{};
};

// An entry of `dkron owed`.
struct Owed {
  std::string root;
  Instant first;
  Instant last;
  std::string code{};
  std::string step{};  // The root, if it names none.
  std::string cause{};
  bool needs_consent = false;
  bool is_manual = false;
  bool is_latest = false;  // It counts many times, of which only the last is to be done.
  bool is_idle = true;     // Nobody has asked to finish it, and it is not running.
  std::int64_t pipeline_run = 0;

  friend bool operator==(const Owed&, const Owed&) = default;
};

// A row of `dkron runs`, or a step of `dkron pipeline show`.
struct ShownRun {
  std::string job;
  std::int64_t run = 0;
  std::string outcome{};
  std::string kind{};
  std::int64_t pipeline_run = 0;
  Instant time{};
  bool may_have_run = false;
  bool is_marked = false;

  bool is_open() const { return outcome == "running" || outcome == "waiting"; }
};

// A row of `dkron job ledger`.
struct ShownTimes {
  std::string job;
  Instant first;
  Instant last;
  std::string outcome{};
  std::string reason{};
  std::string result{};
  bool may_have_run = false;
};

// What the leader shows at one moment.
struct View {
  // A sample has only the owed work, and the open runs with their pipeline runs. At rest, all
  // faults have healed and nothing has run for a while. In the end, the advice has been followed.
  enum class Moment : std::uint8_t { Sample, Rest, End };

  Instant at;
  Moment moment = Moment::Sample;
  std::vector<Owed> owed{};
  std::vector<ShownRun> open_runs{};
  std::vector<ShownRun> steps{};
  std::vector<ShownTimes> ledger{};
  std::set<std::string> jobs{};
  std::vector<ShownRun> problems{};  // The rows of `dkron status` that are not about owed work.
  bool says_all_is_well = false;
};

struct History {
  // Every schedule has its times in [begin, end), and in the same minutes of each earlier day.
  Instant begin{};
  Instant end{};
  std::vector<Job> jobs{};  // Parents come first.
  std::vector<Process> processes{};
  std::vector<Request> requests{};
  std::vector<Fault> faults{};
  std::vector<View> views{};
  bool has_receiver = false;
  std::vector<IncidentMessage> messages{};

  const Job& job(const std::string& name) const;
  std::vector<const Job*> family_of(const std::string& root) const;
  std::set<std::string> ancestors_of(const Job& step) const;
  bool has_children(const std::string& name) const;

  // The times of the root's schedule, and what users have asked of it without being refused.
  std::vector<Work> works_of(const std::string& root) const;
  // The trigger or the backfill without which the work would not exist, or null.
  const Request* find_origin(const Work& work) const;
  bool is_listed_in(const Owed& entry, const Work& work) const;

  // Both are in the order of their starts. Refused requests are left out.
  std::vector<const Process*> processes_of(const Work& work, const std::string& name = "") const;
  std::vector<const Request*> requests_about(const Work& work) const;
  bool has_request(const Work& work, Request::Intent intent, Instant until = kNever) const;
  const Request* find_mark(const Work& work, const std::string& name, Instant until) const;

  // Whether processes have really done all parts of the step by then. A `finally` step counts only
  // if nothing above it has started since.
  bool is_done(const Work& work, const Job& step, Instant at) const;
  bool is_done_or_marked(const Work& work, const Job& step, Instant at) const;

  // The parents that are done or marked.
  std::size_t count_finished_parents(const Work& work, const Job& step, Instant at) const;

  std::set<std::string> open_incidents(Instant at) const;
};

// A process produces one value, which has the name of its job, and of its node if it runs on all.
std::string value_name(const Job& job, const std::string& node);
std::string producer_of(const std::string& name);

// print.cpp
std::string describe(const Job& job);
std::string describe(const Work& work);
std::string describe(const Process& process);
std::string describe(const Request& request);
std::string describe(const Owed& entry);
std::string clock_text(Instant time);
// One line for each job, and then for each event, in the order of time.
std::string describe(const History& history);

}  // namespace dkron::sim::world
