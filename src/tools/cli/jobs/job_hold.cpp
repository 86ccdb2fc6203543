// `dkron job hold` and `release`.
#include <array>
#include <boost/json.hpp>

#include "lib/base/try.h"
#include "tools/cli/history/pipeline_calls.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"

namespace dkron::cli {
namespace {

constexpr std::array kHoldOptions{
    kApiAddr,
    Option{"reason", Type::String, "", "Why the job is held, in at most 500 bytes. Required."},
    Option{"until", Type::String, "",
           "When the hold ends by itself, such as 2h, tomorrow or a date"}};
constexpr std::array kReleaseOptions{
    kApiAddr, Option{"resume", Type::Bool, "",
                     "Resume the pipeline runs that the hold blocked, without asking"}};

Result<Reply> hold_jobs(const Flags& flags) {
  if (!flags.has("reason")) return usage_error("--reason is required");
  const ApiClient client = client_of(flags);
  return change_each(flags, "job", "held", [&](const std::string& name) -> Result<void> {
    json::object request{{"reason", flags.get("reason", kHoldOptions)}};
    if (flags.has("until")) {
      DK_ASSIGN(const auto until, read_job_time(client, name, flags.get("until", kHoldOptions)));
      request["until"] = format_rfc3339(until.first);
    }
    DK_TRY(client.call("PUT", job_path(name) + "/hold", json::serialize(request)));
    print_line("job " + name + " is on hold until " +
               (flags.has("until") ? time_of(request, "until") : "it is released"));
    return {};
  });
}

Result<Reply> release_jobs(const Flags& flags) {
  const ApiClient client = client_of(flags);
  std::vector<std::string> steps;
  const auto release = [&](const std::string& name) -> Result<void> {
    DK_ASSIGN(const auto job, object_from(client.call("DELETE", job_path(name) + "/hold")));
    print_line("job " + name + " released" + (is_true(job, "disabled") ? ", but disabled" : ""));
    if (flags.is_on("resume") || !text_of(job, "parent_job").empty() ||
        !array_in(job, "parents").empty())
      steps.push_back(name);
    return {};
  };
  DK_ASSIGN(Reply reply, change_each(flags, "job", "released", release));
  if (reply.error) return reply;
  const auto choice = flags.has("resume") ? std::optional(flags.is_on("resume")) : std::nullopt;
  if (const auto status = offer_to_resume(client, steps, choice)) {
    reply.status = *status;
  } else {
    reply.error = status.error();
  }
  return reply;
}

}  // namespace

std::string hold_summary(const json::object& job) {
  if (!job.contains("held_since")) return "";
  return "by " + text_of(job, "held_by") + " since " + time_of(job, "held_since") +
         (job.contains("held_until") ? " until " + time_of(job, "held_until") : "") + ": " +
         text_of(job, "held_reason");
}

std::vector<Command> job_hold_commands() {
  return {
      {"hold",
       "Stop jobs without changing their definitions",
       "Puts jobs on hold: their scheduled and dependent runs are skipped, and manual runs are\n"
       "refused. Runs in progress continue. `dkron job apply` does not end a hold.",
       job_names("NAME..."),
       kHoldOptions,
       hold_jobs,
       {}},
      {"release",
       "End the hold of jobs",
       "Ends the hold of jobs, and offers to resume the pipeline runs that it blocked.\n"
       "`dkron owed finish` runs the scheduled times that were skipped.",
       job_names("NAME..."),
       kReleaseOptions,
       release_jobs,
       {}}};
}

}  // namespace dkron::cli
