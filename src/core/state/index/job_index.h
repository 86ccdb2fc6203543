// JobIndex: a summary of every job in memory, for lists, totals and look-ups without the disk.
//
// Fed with Changes on the main loop's thread; asked from any thread. Long scans give up the lock
// every kSliceJobs, so that neither side waits for longer than a slice (well below a millisecond);
// a scan that jobs come into or leave may show or miss those, never anything else. Changes that the
// loaded content holds already may be applied once more, as after a start: the newest state wins.
// A job costs its entry in the JobTable and its memberships in the FilterSets.
//
// After a start, the index may be loading (job_loader.h), and it never returns to that phase.
// Meanwhile find() is exact, size() is an estimate, visit() shows only the jobs that are due soon
// or have changed, and list() must not be called.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/changes.h"
#include "core/state/index/edit_log.h"
#include "core/state/index/filter_sets.h"
#include "core/state/index/name_order.h"
#include "storage/store/store.h"

namespace dkron::state {

struct JobRef {
  std::uint64_t uid = 0;
  std::uint64_t version = 0;
  std::string name;
};

enum class SortField {
  Name,
  Displayname,
  SuccessCount,
  ErrorCount,
  LastSuccess,
  LastError,
  LastMissed,
  Next,
  Due,  // The same, and jobs without a next run come last.
  Status,
  Disabled
};

// The names from `from` up to, and not including, `to`.
struct NameRange {
  std::string from;
  std::string to;
};

struct IndexQuery {
  SortField sort = SortField::Name;
  bool descending = false;
  std::uint64_t start = 0;
  std::uint64_t end = UINT64_MAX;
  std::string text;  // Part of name or displayname, without regard to case; "": all.
  std::function<bool(const JobSummary&)> filter;  // Null: all.
  std::optional<std::vector<NameRange>> ranges;   // Sorted and disjoint; nullopt: all names.
  JobConditions conditions;
  // The jobs from JobIndex::undecided() whose definitions have the terms, in name order.
  std::vector<JobRef> confirmed;

  // True if the matches are the members of one set, in their order or its reverse.
  bool is_plain() const {
    return sort == SortField::Name && text.empty() && !filter && conditions.size() <= 1 &&
           confirmed.empty();
  }
};

struct IndexPage {
  std::vector<JobRef> jobs;
  std::uint64_t total = 0;  // Matches before paging.
};

class JobIndex {
 public:
  void apply(const JobChanged& change);
  void apply(const JobDeleted& change);
  // `names` and `sets` have exactly the jobs of the table. It ends the loading.
  void assign(JobTable jobs, NameOrder names, FilterSets sets);
  // Frees the jobs. An index that is loading stays so.
  void clear();

  // From now on, a job that is not in memory is looked up in `rest`. A second call replaces that.
  void begin_loading(std::shared_ptr<const store::Reader> rest, std::size_t estimated_size);
  // `all` was loaded from `rest`. Applies the later changes to it, and exchanges the contents.
  void finish_loading(JobIndex* all);
  bool is_loading() const;
  // The error for a request that needs all jobs while they are loading.
  Result<void> check_loaded() const;
  // Whether this server has yet to apply what the leader has done, so that due times may have run.
  bool is_behind() const { return is_behind_; }
  void set_behind(bool is_behind) { is_behind_ = is_behind; }

  std::size_t size() const;
  bool find(const std::string& name, JobRef* ref) const;
  bool find(std::uint64_t uid, JobSummary* summary) const;
  JobFlags flags_of(std::uint64_t uid) const;  // None is set if the job does not exist.
  // The jobs that match the query except that only their definitions can show whether they have
  // its terms, in name order. list() omits them unless they are in the query's `confirmed`.
  std::vector<JobRef> undecided(const IndexQuery& query) const;
  // A plain query visits only its page. Any other visits the smallest set among its conditions.
  IndexPage list(const IndexQuery& query) const;
  // Counts by the given predicate, in slices.
  void visit(const std::function<void(const JobSummary&)>& visit) const;
  // At least the jobs that need attention, are held or queued, or are due before that time, in the
  // order of their uids. It does not read the summaries of the others.
  void visit_notable(Instant due_before, const std::function<void(const JobSummary&)>& visit) const;
  // Only the jobs that owe work, in name order.
  void visit_owing(const std::function<void(const JobSummary&)>& visit) const;
  // In name order.
  std::vector<JobSummary> page(const std::string& from, std::size_t limit) const;
  // `position` is from an earlier result, or 0.
  EditLog::Edits edits_since(std::uint64_t position) const;

 private:
  static constexpr std::size_t kSliceJobs = 4096;

  using Visit = std::function<void(const JobSummary&)>;

  // Which selections a scan accepts: those without a bucket, or those with one.
  enum class Certainty { Exact, Candidate };
  struct Scan {
    const JobConditions& conditions;
    Certainty certainty = Certainty::Exact;
    std::string from{};                // The smallest name to visit.
    std::uint64_t limit = UINT64_MAX;  // The number of jobs to examine.
  };

  struct Loading;

  std::atomic<bool> is_behind_{false};

  // Takes the lock for a short operation, to which scans give way between their slices.
  std::unique_lock<std::mutex> lock_briefly() const;
  // Called without the lock. Returns the size of the next slice.
  std::size_t give_way(std::size_t slice) const;
  void erase(std::uint64_t uid);
  // Visits the jobs in the query's ranges that meet the scan's conditions, in name order.
  void scan(const IndexQuery& query, Scan scan, const Visit& visit) const;
  // Visits those of the jobs that still exist.
  void visit_uids(const std::vector<std::uint64_t>& uids, const Visit& visit) const;
  // Visits all matches, including the confirmed ones, in name order.
  void visit_matches(const IndexQuery& query, const Visit& visit) const;
  IndexPage list_in_name_order(const IndexQuery& query) const;

  mutable std::atomic<int> waiters_{0};
  mutable std::mutex mutex_;          // Guards the members below.
  std::shared_ptr<Loading> loading_;  // Null once all jobs are in memory.
  JobTable jobs_;
  NameOrder names_;
  FilterSets sets_;
  mutable EditLog edits_;
};

// Replaces the index's content by what the store holds. Blocking; a large store is read on two
// threads.
Result<void> load_index(const store::Reader& reader, JobIndex* index);

}  // namespace dkron::state
