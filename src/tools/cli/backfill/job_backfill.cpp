// `dkron job backfill`: starts, follows and cancels a job's backfill.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <utility>

#include "domain/model/calendars/dates.h"
#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/progress_bar.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kBackfillOptions{
    kApiAddr,
    Option{"from", Type::String, "",
           "First time of the range: an RFC 3339 time, a date, or -DURATION from now"},
    Option{"to", Type::String, "", "Last time of the range, in the same forms, or now"},
    Option{"missed-only", Type::Bool, "", "Run only the times that were missed or skipped"},
    Option{"include-dependents", Type::Bool, "", "Also run the jobs below this one for each time"},
    Option{"job-only", Type::Bool, "", "Do not run the jobs below this one"},
    Option{"from-step", Type::String, "",
           "Run only this job of the pipeline, and those below it, for each time"},
    Option{"parallel", Type::Int, "1", "Number of runs at a time, up to 100"},
    Option{"dry-run", Type::Bool, "", "List the times, and run nothing"},
    Option{"wait", Type::Bool, "",
           "Wait for the backfill to end, and exit with status 1 unless every run succeeded"},
    Option{"cancel", Type::Bool, "", "Cancel the job's backfill and its runs"}};

constexpr Duration kBackfillPollInterval = milliseconds(250);
// A backfill continues through a failover, so the command does too.
constexpr Duration kBackfillOutageLimit = minutes(2);

std::uint64_t backfill_count(const json::object& backfill, std::string_view field) {
  return static_cast<std::uint64_t>(config::read_int(text_of(backfill, field)));
}

// The server reads a date, because only it knows its time zone.
Result<std::string> post_backfill(const Flags& flags, const ApiClient& client,
                                  const std::string& name) {
  json::object request{{"missed_only", flags.is_on("missed-only")},
                       {"dry_run", flags.is_on("dry-run")},
                       {"parallel", config::read_int(flags.get("parallel", kBackfillOptions))}};
  if (flags.is_on("include-dependents")) request["include_dependents"] = true;
  if (flags.is_on("job-only")) request["include_dependents"] = false;
  if (flags.has("from-step")) request["from_step"] = flags.get("from-step", kBackfillOptions);
  for (const std::string_view end : {"from", "to"}) {
    const std::string text = flags.get(std::string(end), kBackfillOptions);
    request[end] = text;
    if (model::read_date(text)) continue;
    DK_ASSIGN(const auto span, read_job_time(client, name, text));
    // Today's date ends now.
    const Instant now = system_clock().wall().floor_seconds();
    request[end] =
        format_rfc3339(end == "from" ? span.first : std::clamp(now, span.first, span.last));
  }
  return client.call("POST", job_path(name) + "/backfill", json::serialize(request));
}

Result<json::object> start_backfill(const Flags& flags, const ApiClient& client,
                                    const std::string& name) {
  auto response = object_from(post_backfill(flags, client, name));
  if (!response) return response;
  if (const json::array* warnings = (*response)["warnings"].if_array()) {
    for (const json::value& warning : *warnings) {
      if (warning.is_string()) print_warnings({std::string(warning.get_string())});
    }
  }
  return response;
}

std::string backfill_preview_text(json::object preview) {
  std::string text;
  if (const json::array* times = preview["times"].if_array()) {
    for (const json::value& time : *times) {
      if (time.is_string()) text += zoned_time(std::string(time.get_string())) + "\n";
    }
  }
  return text + "job " + text_of(preview, "job") + ": a backfill would run " +
         count_text(backfill_count(preview, "total"), "time");
}

Result<json::object> wait_for_backfill(const ApiClient& client, const std::string& name,
                                       json::object backfill) {
  ProgressBar progress("Backfilling " + name);
  Duration reached_at = system_clock().steady();
  while (text_of(backfill, "status") == "running" || backfill_count(backfill, "running") > 0) {
    const std::uint64_t finished =
        backfill_count(backfill, "succeeded") + backfill_count(backfill, "failed");
    const std::string waits_for = text_of(backfill, "waiting_for");
    progress.update(static_cast<double>(finished) / static_cast<double>(std::max<std::uint64_t>(
                                                        backfill_count(backfill, "total"), 1)),
                    waits_for.empty() ? "" : "waiting for " + with_shown_times(waits_for));
    let_pass(kBackfillPollInterval);
    const auto response = client.ask("GET", job_path(name) + "/backfill?consistent=true");
    if (is_server_away(response) && system_clock().steady() - reached_at < kBackfillOutageLimit)
      continue;
    if (!response) return fail(response.error());
    if (!ApiClient::is_success(*response)) return ApiClient::failure(*response, ErrorCode::Io);
    reached_at = system_clock().steady();
    DK_ASSIGN(auto current, object_from(response->body));
    if (text_of(current, "id") != text_of(backfill, "id"))
      return fail(ErrorCode::Conflict, "the backfill has ended, and another one has started");
    backfill = std::move(current);
  }
  return backfill;
}

Result<Reply> backfill_job(const Flags& flags) {
  const std::string& name = flags.positional.front();
  const ApiClient client = client_of(flags);
  auto backfill = flags.has("from")
                      ? start_backfill(flags, client, name)
                      : object_from(client.call(flags.is_on("cancel") ? "DELETE" : "GET",
                                                job_path(name) + "/backfill"));
  const bool waits = flags.is_on("wait");
  if (backfill && waits) backfill = wait_for_backfill(client, name, std::move(*backfill));
  if (!backfill) return fail(backfill.error());
  std::string text = flags.is_on("dry-run")
                         ? backfill_preview_text(*backfill)
                         : "job " + name + ": backfill " + backfill_summary(*backfill);
  if (flags.has("from") && !waits && !flags.is_on("dry-run"))
    text += "\nTo follow it, run `dkron job backfill " + name + " --wait`.";
  const bool is_complete =
      backfill_count(*backfill, "succeeded") == backfill_count(*backfill, "total");
  return Reply{.data = *backfill,
               .text = text,
               .status = waits && !is_complete && !flags.is_on("cancel") ? 1 : 0};
}

}  // namespace

std::string backfill_summary(const json::object& backfill) {
  const std::string status = text_of(backfill, "status");
  std::string text =
      status == "cancelled" ? "canceled by " + text_of(backfill, "cancelled_by") : status;
  if (backfill.contains("from_step")) text += ", from step " + text_of(backfill, "from_step");
  text += ", " + count_text(backfill_count(backfill, "total"), "time") + " from " +
          time_of(backfill, "from") + " to " + time_of(backfill, "to") + ": " +
          text_of(backfill, "succeeded") + " succeeded, " + text_of(backfill, "failed") +
          (status == "cancelled" ? " failed or canceled" : " failed");
  const auto waiting = backfill_count(backfill, "waiting");
  if (const auto open = backfill_count(backfill, "running"); open > waiting)
    text += ", " + std::to_string(open - waiting) + " running";
  if (waiting > 0) text += ", " + std::to_string(waiting) + " waiting for a slot";
  if (backfill_count(backfill, "pending") > 0)
    text += ", " + text_of(backfill, "pending") + (status == "running" ? " pending" : " not run");
  const std::string waits_for = text_of(backfill, "waiting_for");
  if (!waits_for.empty()) text += "; waiting for " + with_shown_times(waits_for);
  if (is_true(backfill, "waits_for_gap"))
    text += ". If the schedule has no such gap, disable the job until the backfill ends";
  return text;
}

Command job_backfill_command() {
  constexpr auto kRequires = FlagRule::Kind::Requires;
  constexpr auto kExcludes = FlagRule::Kind::Excludes;
  return {.name = "backfill",
          .summary = "Run a job for past scheduled times",
          .description =
              "Runs a job once for each scheduled time from --from to --to, both included, up to\n"
              "10,000 times. A date is that whole day in the job's time zone, or else in the "
              "leader's.\n"
              "A job with dependent jobs needs --include-dependents, --job-only or --from-step.\n"
              "Without a range, shows the job's running or most recent backfill.",
          .operands = one_job_name(),
          .options = kBackfillOptions,
          .run = backfill_job,
          .commands = {},
          .rules = {{"from", kRequires, "to"},
                    {"to", kRequires, "from"},
                    {"missed-only", kRequires, "from"},
                    {"include-dependents", kRequires, "from"},
                    {"job-only", kRequires, "from"},
                    {"job-only", kExcludes, "include-dependents"},
                    {"job-only", kExcludes, "from-step"},
                    {"from-step", kRequires, "from"},
                    {"parallel", kRequires, "from"},
                    {"dry-run", kRequires, "from"},
                    {"dry-run", kExcludes, "wait"},
                    {"cancel", kExcludes, "from"}},
          .target_flags = {"from-step"}};
}

}  // namespace dkron::cli
