#include "coordination/recover/online/merged_jobs.h"

#include <algorithm>
#include <utility>

#include "core/state/backup/partial_restore.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "restore.pb.h"
#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::recover {
namespace {

// Followed by the job's name, a NUL and the row's own key.
constexpr std::string_view kJobRowKeys = "~~rows/";
constexpr std::size_t kUploadPageBytes = std::size_t{512} * 1024;

// The cluster's row tells the leader which cluster version the others need.
std::vector<std::pair<std::string, std::string>> list_key_ranges(const store::JobState& job) {
  std::vector<std::pair<std::string, std::string>> ranges;
  for (const std::string& key :
       {std::string(store::keys::kCluster), store::keys::definition(job.name())})
    ranges.emplace_back(key, key + '\0');
  for (const state::RowKind* kind : state::row_kinds()) {
    if (kind->owner == state::Owner::None || kind->prefix == "x/" || kind->prefix == "o/") continue;
    const std::string rows = state::owned_rows(*kind, job.uid());
    ranges.emplace_back(rows, store::keys::end_of(rows));
  }
  std::ranges::sort(ranges);
  return ranges;
}

// The hold of a job that the cluster has is merged by its own name.
void add_job_rows(const MergedJob& job, const JobRows& listed, JobRows* rows) {
  const std::string start = job_rows_key(job.name);
  for (auto row = listed.lower_bound(start); row != listed.end() && row->first.starts_with(start);
       ++row) {
    const std::string key = row->first.substr(start.size());
    if (job.is_new || key.starts_with("j/") || key == store::keys::kCluster) {
      rows->emplace(key, row->second);
    } else if (store::JobState state; key.starts_with("s/") && state.ParseFromString(row->second)) {
      state.clear_hold();
      rows->emplace(key, state.SerializeAsString());
    }
  }
}

}  // namespace

std::string job_rows_key(const std::string& job) {
  return std::string(kJobRowKeys) + job + '\0';
}

bool is_job_rows_key(std::string_view key) {
  return key.starts_with(kJobRowKeys);
}

Result<rpc::ObjectPage> read_job_rows(const store::Reader& state, const std::string& from,
                                      std::size_t limit_bytes) {
  DK_ASSERT(is_job_rows_key(from));
  const std::size_t end = from.find('\0');
  if (end == std::string::npos) return invalid("the key does not name a job");
  const std::string name = from.substr(kJobRowKeys.size(), end - kJobRowKeys.size());
  rpc::ObjectPage page;
  DK_ASSIGN(const auto job, state::find_job_rows(state, name));
  if (!job) return page;
  std::size_t size_bytes = 0;
  const auto add = [&](std::string_view key, std::string_view value) {
    const std::string listed = job_rows_key(name).append(key);
    if (size_bytes >= limit_bytes) page.next = listed;
    size_bytes += listed.size() + value.size();
    return page.next.empty() && page.rows.emplace(listed, value).second;
  };
  const std::string first = from.substr(end + 1);
  for (const auto& [begin, stop] : list_key_ranges(job->state)) {
    if (page.next.empty() && first < stop) DK_TRY(state.scan(std::max(begin, first), stop, add));
  }
  return page;
}

std::vector<state::Request> plan_job_restore(const std::vector<MergedJob>& jobs,
                                             const JobRows& rows, std::uint64_t id) {
  DK_ASSERT(id != 0);
  using Step = state::RestoreStep;
  store::RestoreObjectsCommand command;
  command.set_id(id);
  command.set_replaces(true);
  JobRows uploaded;
  for (const MergedJob& job : jobs) {
    command.add_jobs(job.name);
    add_job_rows(job, rows, &uploaded);
  }
  std::vector<Step> steps{{Step::Kind::Begin, id, 0, {}}};
  for (const auto& [key, value] : uploaded) {
    if (steps.size() == 1 || steps.back().rows.size() + value.size() > kUploadPageBytes)
      steps.push_back({Step::Kind::Rows, id, steps.size(), {}});
    store::append_row(&steps.back().rows, key, value);
  }
  std::vector<state::Request> requests;
  requests.reserve(steps.size() + 2);
  for (Step& step : steps) requests.emplace_back(state::RestoreSnapshot{std::move(step)});
  requests.emplace_back(state::make_write(state::Kind::RestoreObjects, command));
  requests.emplace_back(state::RestoreSnapshot{{Step::Kind::GiveUp, id, 0, {}}});
  return requests;
}

}  // namespace dkron::recover
