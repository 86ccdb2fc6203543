#include "tools/cli/jobs/job_description.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "domain/alerts/selector.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"
#include "tools/cli/history/deadlines_command.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/history/runs_command.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kDescriptionLabelColumns = 17;
constexpr std::size_t kDescribedRowsLimit = 5;  // Of runs, attempts and owed entries.

std::vector<json::object> described_objects(const json::array& values) {
  std::vector<json::object> objects;
  for (const json::value& value : values) {
    if (value.is_object()) objects.push_back(value.get_object());
  }
  return objects;
}

std::string time_and_distance(Instant time) {
  if (time.is_zero()) return "";
  return readable_time(time) + " (" + relative_time(time, system_clock().wall()) + ")";
}

// The earliest releases have no `group_id`.
std::string run_of_execution(const json::object& execution) {
  return text_of(execution, execution.contains("group_id") ? "group_id" : "group");
}

std::string attempt_in_words(const json::object& execution) {
  std::string text = "run " + run_of_execution(execution) + ": " + execution_result(execution) +
                     cause_suffix(execution);
  if (execution.contains("node_name")) text += " on " + text_of(execution, "node_name");
  text += (instant_of(execution, "finished_at").is_zero() ? " for " : " after ") +
          elapsed_text(execution);
  if (const std::string attempt = text_of(execution, "attempt"); attempt != "1")
    text += ", attempt " + attempt;
  if (execution.contains("retry_at"))
    text += ", retry " + relative_time(instant_of(execution, "retry_at"), system_clock().wall());
  return text;
}

class JobDescriber {
 public:
  JobDescriber(const ApiClient& client, const model::Job& job, const json::object& status)
      : client_(client),
        job_(job),
        status_(status),
        stored_(status.at("job").as_object()),
        name_in_query_(net::encode_query(job.name)) {}

  std::string text() && {
    add_identity();
    add_attention();
    add_activity();
    out_.begin_section("What it runs");
    describe_work(job_, &out_);
    out_.begin_section("When");
    describe_timing(job_, &out_);
    add_coming_times();
    out_.begin_section("Where");
    describe_nodes(job_, &out_);
    add_pool();
    add_node_wait();
    out_.begin_section("Owed");
    add_owed_work();
    out_.begin_section("Last runs");
    add_last_runs();
    out_.begin_section("Notifications");
    add_recipients();
    return out_.text();
  }

 private:
  // Both are empty if the request fails.
  json::object get_object(const std::string& path) const {
    return object_from(client_.call("GET", path)).value_or(json::object());
  }
  std::vector<json::object> get_objects(const std::string& path) const {
    return described_objects(array_from(client_.call("GET", path)).value_or(json::array()));
  }

  void add_identity() {
    out_.add("Job:", job_.name + (job_.displayname.empty() ? "" : " (" + job_.displayname + ")"));
    out_.add("Description:", joined(split_trimmed(job_.description, '\n'), " "));
    out_.add("Owner:", job_.owner);
    const std::string reason = text_of(stored_, "disabled_reason");
    const bool awaits_node = array_in(status_, "running").empty() &&
                             std::ranges::contains(strings_in(stored_, "troubles"), "no_node");
    out_.add("State:", (awaits_node ? "waiting for a node" : text_of(status_, "state")) +
                           (reason.empty() ? "" : " because " + reason));
    if (job_.disabled && text_of(status_, "state") != "disabled")
      out_.add("Disabled:", "no further scheduled runs start");
    if (!stored_.contains("held_since")) return;
    out_.add("Held:", hold_summary(stored_));
    out_.add("", "End the hold with `dkron job release " + job_.name + "`");
  }

  void add_attention() {
    const std::string troubles = job_attention(stored_);
    out_.add("Attention:", troubles);
    const json::object attention = get_object("/v1/attention?id=" + name_in_query_);
    const auto entries = described_objects(array_in(attention, "entries"));
    for (const json::object& entry : entries) {
      if (text_of(entry, "job") != job_.name) continue;
      out_.add(troubles.empty() ? "Attention:" : "Cause:",
               with_shown_times(text_of(entry, "cause")));
      // The advice for a job without a node refers to this command.
      const std::string step = text_of(entry, "next_step");
      out_.add("Next step:",
               with_shown_times(step.substr(0, step.find("; see `dkron job status"))));
    }
    out_.add("No node:", text_of(stored_, "no_node_cause"));
    for (const json::object& entry : entries) {
      if (text_of(entry, "severity") != "critical" && text_of(entry, "code") != "scheduler_paused")
        continue;
      out_.add("Cluster:",
               with_shown_times(text_of(entry, "title") + ": " + text_of(entry, "cause")));
      out_.add("", text_of(entry, "next_step"));
    }
  }

  void add_activity() {
    const auto running = described_objects(array_in(status_, "running"));
    for (std::size_t i = 0; i < std::min(running.size(), kDescribedRowsLimit); ++i)
      out_.add(i == 0 ? "Now:" : "", attempt_in_words(running[i]));
    if (running.size() > kDescribedRowsLimit)
      out_.add("", fmt::format("and {} more", running.size() - kDescribedRowsLimit));
    out_.add("Expected end:", time_and_distance(instant_of(status_, "expected_end")));
    if (const auto waiting = described_objects(array_in(status_, "waiting")); !waiting.empty()) {
      const json::object& first = waiting.front();
      const std::uint64_t count = codec::find_count(status_, "waiting_count").value_or(0);
      const Duration wait = system_clock().wall() - instant_of(first, "waiting_since");
      out_.add("Waiting:", fmt::format("run {} for {} ({}){}", text_of(first, "group_id"),
                                       readable_duration(wait), text_or_dash(first, "reason"),
                                       count > 1 ? fmt::format(", and {} more", count - 1) : ""));
    }
    out_.add("Queued:", with_shown_times(text_of(status_, "+queued")));
    if (const json::object* backfill = codec::find_object(&status_, "backfill"))
      out_.add("Backfill:", backfill_summary(*backfill));
  }

  void add_coming_times() {
    const Instant next = instant_of(stored_, "next");
    const bool skips_next =
        stored_.contains("held_since") &&
        (!stored_.contains("held_until") || next < instant_of(stored_, "held_until"));
    if (!next.is_zero()) {
      const bool is_due = next < system_clock().wall() - seconds(1);
      out_.add(skips_next ? "Next skip:"
               : is_due   ? "Due since:"
                          : "Next run:",
               time_and_distance(next));
    } else if (!job_.is_child()) {
      out_.add("Next run:", "none is scheduled");
    }
    const char* label = "Deadline:";
    for (const json::object& deadline : described_objects(array_in(status_, "deadlines")))
      out_.add(std::exchange(label, ""), deadline_summary(deadline));
    if (job_.expect_success_within > Duration(0))
      out_.add("Must succeed:", "at least every " + readable_duration(job_.expect_success_within));
  }

  void add_pool() {
    if (job_.pool.empty()) return;
    std::string text = job_.pool;
    const json::object pool = get_object("/v1/pools/" + net::encode_segment(job_.pool));
    if (const std::string slots = text_of(pool, "max_running"); !slots.empty()) {
      text += fmt::format(": {} running{}, {} waiting", text_of(pool, "running"),
                          slots == "0" ? "" : " of at most " + slots, text_of(pool, "waiting"));
    }
    if (const json::object* pause = codec::find_object(&pool, "pause"))
      text += "; paused by " + text_of(*pause, "by") + " since " + time_of(*pause, "since");
    out_.add("Pool:", text);
    if (job_.priority > 0) out_.add("Priority:", std::to_string(job_.priority));
  }

  // A step with several roots follows that of each pipeline run. This is the first one.
  std::optional<model::Job> find_root() const {
    model::Job above = job_;
    for (std::size_t depth = 0; above.is_child(); ++depth) {
      const auto parent =
          client_.call("GET", job_path(above.all_parents().front()))
              .and_then([](const std::string& text) { return model::parse_job(text); });
      if (!parent || depth == model::Job::kParentsLimit) return std::nullopt;
      above = *parent;
    }
    return above;
  }

  void add_node_wait() {
    const std::optional<model::Job> root = find_root();
    const Duration window = root ? root->node_window() : Duration(0);
    const bool follows_root = job_.is_child() && window > job_.wait_for_node;
    const Duration wait = std::max(window, job_.wait_for_node);
    if (wait > Duration(0)) {
      out_.add("If no node:", "waits up to " + readable_duration(wait) +
                                  (follows_root ? ", like " + root->name : ""));
    } else {
      out_.add("If no node:", root ? "fails" : "fails, unless its root waits");
    }
  }

  void add_owed_work() {
    const json::object page =
        get_object(fmt::format("/v1/owed?limit={}&job={}", kDescribedRowsLimit, name_in_query_));
    const auto entries = described_objects(array_in(page, "entries"));
    for (const json::object& entry : entries) {
      std::string times = time_of(entry, "first");
      if (text_of(entry, "count") != "1")
        times += fmt::format(" to {} ({}{} times)", time_of(entry, "last"), text_of(entry, "count"),
                             is_true(entry, "count_is_minimum") ? "+" : "");
      if (text_of(entry, "job") != job_.name) times += " of " + text_of(entry, "job");
      if (text_of(entry, "state") != "owed") times += ", being finished";
      out_.add(is_true(entry, "manual") ? "Started:" : "Scheduled:", times);
      out_.add("Because:", with_shown_times(text_of(entry, "cause")));
    }
    if (page.contains("next")) out_.add("More:", "`dkron owed " + job_.name + "`");
    if (!entries.empty()) {
      out_.add("Until:", text_of(entries.back(), "must_succeed") == "each"
                             ? "each time has been finished or dismissed; see `dkron owed --help`"
                             : "a later run succeeds, or it is finished or dismissed");
    } else if (is_true(page, "has_hidden_root")) {
      out_.add("", "Unknown, because you may not read the root of its pipeline.");
    } else if (page.contains("entries")) {
      out_.add("", "Nothing.");
    }
  }

  void add_last_runs() {
    const json::object page =
        get_object(fmt::format("/v1/runs?limit={}&job={}", kDescribedRowsLimit, name_in_query_));
    const json::array& runs = array_in(page, "runs");
    const json::object* last = codec::find_object(&status_, "last_execution");
    if (!runs.empty()) {
      out_.add_table(kRunsOfJobTable, runs);
    } else if (last != nullptr) {
      out_.add("Last attempt:", attempt_in_words(*last));
    }
    if (job_.is_child() || !job_.dependent_jobs.empty()) add_pipeline_run();
    out_.add("Last success:", time_and_distance(instant_of(stored_, "last_success")));
    out_.add("Last failure:", time_and_distance(instant_of(stored_, "last_error")));
    out_.add("Last missed:", time_and_distance(instant_of(stored_, "last_missed")));
    out_.add("Executions:", text_of(stored_, "success_count") + " succeeded, " +
                                text_of(stored_, "error_count") + " failed");
    if (last != nullptr)
      out_.add("Output:", "`dkron job logs " + job_.name + " " + run_of_execution(*last) + "`");
  }

  // The run that needs attention, or else the latest one.
  void add_pipeline_run() {
    const std::string failed = text_of(stored_, "failed_pipeline_run");
    const json::object run = get_object(job_path(job_.name) + "/pipeline-runs/" +
                                        (failed.empty() ? "latest" : net::encode_segment(failed)));
    if (!run.contains("id")) return;
    const std::string cause = with_shown_times(text_of(run, "cause"));
    out_.add("Pipeline:", fmt::format("run {} of {}: {}{}", text_of(run, "id"), text_of(run, "job"),
                                      text_of(run, "status"), cause.empty() ? "" : ": " + cause));
    out_.add("", "`dkron pipeline show " + job_.name + " " + text_of(run, "id") + "`");
  }

  void add_recipients() {
    const auto found =
        object_from(client_.call("POST", "/v1/notifications/recipients", model::to_json(job_)));
    if (found) {
      const std::string names = joined(strings_in(*found, "recipients"));
      out_.add("If it fails:", is_true(*found, "notifies_nobody")
                                   ? "nobody; add a destination with `dkron notify add NAME URL`"
                               : names.empty() ? "nobody"
                                               : names);
    }
    out_.add("Owner's email:", job_.owner_email);
    out_.add("Events:",
             job_.notify_on.empty() ? "success, failure, missed" : joined(job_.notify_on));
    if (job_.notify_after_failures > 1)
      out_.add("Only after:", count_text(job_.notify_after_failures, "consecutive failure"));
    for (const json::object& silence : get_objects("/v1/silences")) {
      const auto jobs = alerts::JobSelector::parse(strings_in(silence, "jobs"));
      if (!jobs || !jobs->matches(job_.name)) continue;
      out_.add("Silenced:", fmt::format("by {} until {}: {}", text_of(silence, "by"),
                                        time_of(silence, "until"), text_of(silence, "reason")));
    }
  }

  const ApiClient& client_;
  const model::Job& job_;
  const json::object& status_;
  const json::object& stored_;  // The job as the server sent it.
  const std::string name_in_query_;
  Description out_;
};

}  // namespace

void Description::add(std::string_view label, std::string_view value) {
  if (value.empty()) return;
  // A sentence that opens a section stands alone. Any other value without a label continues a row.
  const bool is_sentence = label.empty() && !heading_.empty();
  const std::size_t indent = is_indented_ || !heading_.empty() ? 2 : 0;
  DK_ASSERT(indent + label.size() < kDescriptionLabelColumns);
  std::string line(label);
  if (!is_sentence) line.resize(kDescriptionLabelColumns - indent, ' ');
  add_line(line + escape_control_characters(value));
}

void Description::add_table(const Table& table, const json::array& rows) {
  for (const std::string& line : split_nonempty(table_text(table, rows), '\n')) add_line(line);
}

void Description::add_line(std::string_view line) {
  if (!heading_.empty()) {
    text_.append("\n").append(std::exchange(heading_, {})).append(":\n");
    is_indented_ = true;
  }
  text_.append(is_indented_ ? "  " : "").append(line).append("\n");
}

std::string describe_job(const ApiClient& client, const model::Job& job,
                         const json::object& status) {
  return JobDescriber(client, job, status).text();
}

}  // namespace dkron::cli
