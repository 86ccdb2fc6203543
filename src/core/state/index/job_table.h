// JobTable: the summaries of all jobs by uid, in a compact form.
//
// A timer that has never been due costs 76 bytes and its name. A part of JobIndex, used under its
// lock.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/state/changes.h"

namespace dkron::state {

// The job's name follows the object in the same allocation.
class IndexedJob {
 public:
  struct Free {
    void operator()(IndexedJob* job) const;
  };
  using Ptr = std::unique_ptr<IndexedJob, Free>;
  static Ptr make(const JobSummary& summary);

  std::uint64_t uid() const { return uid_; }
  std::uint64_t version() const { return version_; }
  const JobFlags& flags() const { return flags_; }
  std::string_view name() const { return {reinterpret_cast<const char*>(this + 1), name_size_}; }

  void read(JobSummary* summary) const;
  // The uid and the name never change.
  void write(const JobSummary& summary);

  // The term sets of FilterSets that have this job. No id is 0.
  std::span<const std::uint32_t> set_ids() const;
  void assign_set_ids(std::span<const std::uint32_t> ids);

 private:
  struct Extra {
    JobDetails details;
    std::vector<std::uint32_t> set_ids;  // All of them, if they do not fit in set_ids_.
    std::int32_t next_nanos = 0;
  };

  IndexedJob() = default;
  Extra& extra();
  JobDetails plain_details() const;

  std::uint64_t uid_ = 0;
  std::uint64_t version_ = 0;
  std::uint64_t schedule_revision_ = 0;
  std::int64_t next_seconds_ = 0;
  std::unique_ptr<Extra> extra_;
  JobFlags flags_;
  std::array<std::uint32_t, 3> set_ids_{};
  std::uint32_t name_size_ : 21 = 0;
  std::uint32_t node_window_minutes_ : 11 = 0;  // Enough for every default window.
};

class JobTable {
 public:
  IndexedJob* find(std::uint64_t uid) const;
  // Replaces a job with the same uid.
  IndexedJob* insert(const JobSummary& summary);
  // To be called with each summary that is written to a job of the table.
  void note_written(const JobSummary& summary);
  // See JobIndex::visit_notable(). It reads four bytes for each job.
  std::vector<std::uint64_t> find_notable(Instant due_before) const;
  void erase(std::uint64_t uid);
  void erase_if(const std::function<bool(const IndexedJob&)>& is_unwanted);
  std::size_t size() const { return size_; }

 private:
  // Uids are consecutive, so most pages are full.
  static constexpr std::size_t kPageJobs = 32;
  struct Page {
    Page() { notable_from.fill(UINT32_MAX); }
    std::array<IndexedJob::Ptr, kPageJobs> jobs;
    std::array<std::uint32_t, kPageJobs> notable_from{};  // In seconds since 1970.
  };

  boost::unordered_flat_map<std::uint64_t, std::unique_ptr<Page>> pages_;
  std::size_t size_ = 0;
};

}  // namespace dkron::state
