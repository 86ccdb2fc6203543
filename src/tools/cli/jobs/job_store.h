// JobStore: the jobs, calendars, pools and destinations of a cluster, through the REST API.
//
// A job is written only if it is still as the plan saw it. Blocks; one thread.
#pragma once

#include <fmt/format.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/time_zone.h"
#include "tools/cli/api_command.h"
#include "tools/jobfile/plan.h"

namespace dkron::cli {

class JobStore final : public jobfile::ClusterView {
 public:
  struct Revision {
    std::string number;
    model::Job job;
  };

  JobStore(ApiClient client, Instant now);

  // Has the server apply all acknowledged writes. It fails only if the server says that it cannot;
  // the requests that follow report anything else. `job` is a name that the caller may read, if
  // any.
  Result<void> catch_up(const std::string& job) const;
  Result<jobfile::Stored<model::Job>> find_job(const std::string& name) override;
  Result<jobfile::Stored<model::Calendar>> find_calendar(const std::string& name) override;
  Result<jobfile::Stored<store::Pool>> find_pool(const std::string& name) override;
  Result<jobfile::Stored<store::Destination>> find_destination(const std::string& name) override;
  Result<jobfile::AddressComparison> compare_address(
      const alerts::DestinationRequest& request) override;
  // An empty `set` gives all jobs. find_job() then needs no request for them.
  Result<std::vector<model::Job>> list_set(const std::string& set) override;
  bool fills_in_owner() override;
  Result<std::vector<std::string>> list_names(const std::string& path) const;
  Result<std::vector<Revision>> list_revisions(const std::string& name) const;  // Newest first.
  // Whether the cluster version is still below that of the current defaults.
  bool has_former_defaults() const;
  // The local zone if the server's has the same offsets, or else the server's current offset.
  TimeZone guess_server_zone() const;

  // These return the server's warning, which may be empty.
  Result<std::string> carry_out(const jobfile::PoolStep& step) const;
  Result<std::string> carry_out(const jobfile::CalendarStep& step) const;
  Result<std::string> carry_out(const jobfile::JobStep& step) const;
  // `generated_key` receives the signing secret that the server has made, if any.
  Result<std::string> carry_out(const jobfile::DestinationStep& step,
                                std::string* generated_key) const;
  // What the server had to say about the saved jobs, beyond the notices of their steps.
  std::vector<std::string> further_notices() const { return jobfile::describe_notices(notices_); }
  // The server's warnings, or why it would refuse the step. Nothing is written.
  Result<std::vector<std::string>> try_out(const jobfile::PoolStep& step) const;
  Result<std::vector<std::string>> try_out(const jobfile::DestinationStep& step) const;
  Result<std::vector<std::string>> try_out(const jobfile::CalendarStep& step) const;
  Result<std::vector<std::string>> try_out(const jobfile::JobStep& step) const;

 private:
  Result<net::Headers> condition_for(const jobfile::JobStep& step) const;

  ApiClient client_;
  Instant now_;
  std::map<std::string, model::Job> listed_;
  std::optional<bool> fills_in_owner_;
  mutable jobfile::JobNotices notices_;
};

template <class T>
Result<T> require_stored(Result<jobfile::Stored<T>> stored, std::string_view noun,
                         const std::string& name) {
  if (!stored) return fail(stored.error());
  if (stored->value) return std::move(*stored->value);
  return fail(ErrorCode::NotFound,
              fmt::format("{} {} {}", noun, name,
                          stored->is_unknown ? "cannot be read: permission denied" : "not found"));
}

}  // namespace dkron::cli
