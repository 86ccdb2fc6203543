// FilterSets: for each value that lists can be filtered by, the jobs that have it, in name order.
//
// A part of JobIndex, used under its lock. There is a set for each status, for enabled and
// disabled jobs, for each mark, and for each term. A membership costs about 13 bytes and a set
// about 250, so the number of sets is limited: a term that gets no set of its own shares the set of
// its hash bucket, whose members are only candidates that the caller must check against their
// definitions.
//
// Invariants:
// 1. A term's own set holds every job with that term, except jobs with the overflow term. It is
//    therefore created only while the term's bucket has no set.
// 2. The set of a term or a bucket exists only while it has members.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/state/changes.h"
#include "core/state/index/job_terms.h"
#include "core/state/index/name_order.h"

namespace dkron::state {

// A flag that few jobs have.
enum class Mark : std::uint8_t { Owes, HasGap };

// A job matches if it meets all of the conditions.
struct JobConditions {
  Terms terms;
  std::optional<Status> status;
  std::optional<bool> disabled;
  std::optional<Mark> mark;
  std::size_t size() const {
    return terms.size() + (status ? 1 : 0) + (disabled ? 1 : 0) + (mark ? 1 : 0);
  }
};

class FilterSets {
 public:
  // The number of terms in one group that can have a set of their own.
  static constexpr std::uint32_t kExactSetsPerGroup = 2048;

  // The sets for some conditions. Valid until the next change.
  struct Selection {
    const NameOrder* smallest = nullptr;  // Null: no job matches.
    bool is_exact = true;                 // False: a bucket stands in for a term.
    std::vector<std::uint32_t> set_ids;   // Of the other terms.
    std::optional<Status> status;
    std::optional<bool> disabled;
    std::optional<Mark> mark;

    // `job` is a member of `smallest`.
    bool contains(const IndexedJob& job) const;
  };

  void add(IndexedJob* job, const Terms& terms);
  // Stores the summary in the job and moves the job between sets. Null `terms` are unchanged.
  void update(IndexedJob* job, const JobSummary& summary, const Terms* terms);
  void remove(IndexedJob* job);

  // `all` holds every job; it is the result if there are no conditions.
  Selection select(const JobConditions& conditions, const NameOrder& all) const;

 private:
  struct TermSet {
    NameOrder jobs;
    const std::string* text = nullptr;  // The key in by_text_; null for the set of a bucket.
    std::uint32_t bucket = 0;
  };

  NameOrder& status_set(Status status) { return by_status_[static_cast<std::size_t>(status)]; }
  NameOrder& disabled_set(bool disabled) { return by_disabled_[disabled ? 1 : 0]; }
  void move_marks(const IndexedJob* job, const JobFlags& before, const JobFlags& after);
  void set_terms(IndexedJob* job, const Terms& terms);
  std::uint32_t find_set(const Term& term) const;  // 0: there is none.
  std::uint32_t make_set(const Term& term);
  void leave_set(std::uint32_t id, const IndexedJob& job);

  std::array<NameOrder, 4> by_status_;
  std::array<NameOrder, 2> by_disabled_;
  std::array<NameOrder, 2> by_mark_;
  std::vector<std::unique_ptr<TermSet>> sets_;  // By id - 1.
  std::vector<std::uint32_t> free_ids_;
  std::unordered_map<std::string, std::uint32_t> by_text_;
  std::unordered_map<std::uint32_t, std::uint32_t> by_bucket_;
  std::array<std::uint16_t, kTermGroups> exact_sets_{};  // The number in each group.
};

}  // namespace dkron::state
