#include "coordination/recover/outlook.h"

#include <algorithm>
#include <set>

#include "coordination/recover/json_members.h"
#include "core/state/views.h"

namespace dkron::recover {
namespace {

bool will_run(const runner::DueJob& job) {
  return job.runs > 0;
}

runner::DueJob read_due_job(Members* fields) {
  runner::DueJob job;
  job.name = fields->text("name");
  job.first_due = parse_rfc3339(fields->text("first_due")).value_or(Instant());
  job.due_count = static_cast<std::uint32_t>(fields->number("due_count"));
  job.count_is_minimum = fields->flag("count_is_minimum");
  job.runs = static_cast<std::uint32_t>(fields->number("runs"));
  job.is_one_off = fields->flag("one_off");
  return job;
}

std::string describe_due_jobs(const Outlook& outlook) {
  if (outlook.due_jobs.empty()) return "Jobs that will run at once:\n  none are due\n";
  std::string text = "Jobs that are due, and what happens to them at once:\n" +
                     runner::due_jobs_text(outlook.due_jobs);
  if (outlook.due_total > outlook.due_jobs.size())
    text += "  (" + std::to_string(outlook.due_total) + " jobs are due in total)\n";
  if (!will_run(outlook.due_jobs.front())) return text;
  return text +
         "  If the lost servers already ran these jobs, they might run a second time. Runs that a\n"
         "  reachable node remembers are not repeated. To decide later, recover with --paused.\n";
}

std::string describe_interrupted(const Outlook& outlook, const std::vector<raft::Server>& lost) {
  std::set<std::string> jobs;
  for (const raft::Server& server : lost) {
    const auto busy = outlook.busy_jobs.find(server.node_name);
    if (busy != outlook.busy_jobs.end()) jobs.insert(busy->second.begin(), busy->second.end());
  }
  if (jobs.empty()) return {};
  std::string text =
      "Jobs that were running on a lost server (those with retries might run a second time):\n";
  std::size_t shown = 0;
  for (const std::string& job : jobs) {
    if (shown++ < runner::kDueJobLinesLimit) text += "  " + job + "\n";
  }
  if (shown > runner::kDueJobLinesLimit)
    text += "  and " + std::to_string(shown - runner::kDueJobLinesLimit) + " more\n";
  return text;
}

}  // namespace

Result<Outlook> read_outlook(const store::Reader& state, const std::vector<raft::Server>& servers,
                             Instant now) {
  auto due = runner::list_due_jobs(state, now, TimeZone::local());
  if (!due) return fail(due.error());
  // A repeated one-off job does the most harm, so the limit never hides it behind others.
  std::ranges::stable_partition(*due, &runner::DueJob::is_one_off);
  std::ranges::stable_partition(*due, will_run);
  Outlook outlook{true, std::move(*due)};
  outlook.due_total = outlook.due_jobs.size();
  outlook.due_jobs.resize(std::min(outlook.due_jobs.size(), kOutlookJobsLimit));
  for (const raft::Server& server : servers) {
    const auto busy = state::find_busy_jobs(state, server.node_name);
    if (!busy) return fail(busy.error());
    std::vector<std::string> names(busy->begin(), busy->end());
    names.resize(std::min(names.size(), kOutlookJobsLimit));
    if (!names.empty()) outlook.busy_jobs[server.node_name] = std::move(names);
  }
  return outlook;
}

json::value to_value(const Outlook& outlook) {
  if (!outlook.is_known) return nullptr;
  json::array running;
  for (const auto& [server, jobs] : outlook.busy_jobs) {
    for (const std::string& job : jobs) running.push_back({{"job", job}, {"node", server}});
  }
  return {{"due_jobs", parse_json(runner::due_jobs_json(outlook.due_jobs)).value_or(nullptr)},
          {"due_total", outlook.due_total},
          {"running", std::move(running)}};
}

Result<Outlook> parse_outlook(const json::value& value) {
  if (value.is_null()) return Outlook();
  Members fields(value);
  Outlook outlook{true, {}, fields.number("due_total")};
  for (const json::value& element : fields.list("due_jobs")) {
    Members job(element);
    outlook.due_jobs.push_back(read_due_job(&job));
    fields.take_error(job);
  }
  for (const json::value& element : fields.list("running")) {
    Members run(element);
    outlook.busy_jobs[run.text("node")].push_back(run.text("job"));
    fields.take_error(run);
  }
  if (auto read = fields.result(); !read) return fail(read.error());
  return outlook;
}

std::string describe(const Outlook& outlook, const std::vector<raft::Server>& lost) {
  if (outlook.is_known) return describe_due_jobs(outlook) + describe_interrupted(outlook, lost);
  return "Jobs that will run at once:\n  unknown; to check them first, recover with --paused\n";
}

}  // namespace dkron::recover
