#include "tools/cli/jobs/simulate_output.h"

#include <array>
#include <boost/json.hpp>
#include <utility>

#include "core/state/reasons.h"
#include "tools/cli/api_command.h"
#include "tools/cli/table.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

using TableRows = std::vector<std::vector<std::string>>;

std::string name_of_outcome(simulate::Outcome outcome) {
  constexpr std::array kNames{"launched", "late", "skipped", "missed", "waiting"};
  return kNames.at(static_cast<std::size_t>(outcome));
}

std::string name_of_effect(simulate::ClockChange::Effect effect) {
  constexpr std::array kNames{"skipped", "moved", "twice"};
  return kNames.at(static_cast<std::size_t>(effect));
}

std::string name_of_cause(simulate::Idleness::Cause cause) {
  constexpr std::array kNames{"blocked", "later", "never", "intentional"};
  return kNames.at(static_cast<std::size_t>(cause));
}

std::string describe_effect(const simulate::ClockChange& change) {
  constexpr std::array kTexts{"does not run: the clocks skip this time",
                              "runs once, right after the clocks skip this time",
                              "runs twice: the clocks repeat this time"};
  return kTexts.at(static_cast<std::size_t>(change.effect)) +
         std::string(change.is_chosen ? " (set by dst_policy)" : "");
}

std::string simulated_length(Duration length) {
  return shown_duration(length, format_duration(length));
}

std::string simulation_summary(const SimulationResult& result) {
  const simulate::Scenario& scenario = result.scenario;
  const simulate::Report& report = result.report;
  std::string text = "Simulated " + count_text(scenario.jobs.size(), "job") + " from " +
                     exact_time(scenario.from) + " to " + exact_time(scenario.to) +
                     "\nRuns: " + std::to_string(report.total.runs) +
                     "\nPeak concurrency: " + std::to_string(report.peak.runs);
  if (report.peak.runs > 0) text += ", first at " + exact_time(report.peak.at);
  text += "\nSkipped by overlap: " + std::to_string(report.total.overlaps) + "\n";
  if (!scenario.outages.empty())
    text += "Missed in outages: " + std::to_string(report.total.missed) + "\n";
  return text;
}

std::vector<std::string> simulated_job_row(const SimulationResult& result, std::size_t number) {
  const simulate::SimulatedJob& job = result.scenario.jobs[number];
  const simulate::JobReport& found = result.report.jobs[number];
  const simulate::Counts& counts = found.counts;
  std::vector<std::string> row{
      job.job.name,
      simulated_length(job.duration) + " (" + std::string(result.duration_sources[number]) + ")"};
  for (const std::uint64_t count : {counts.runs, std::uint64_t{found.peak.runs}, counts.overlaps,
                                    counts.late, counts.missed, counts.skipped, counts.cancelled})
    row.push_back(std::to_string(count));
  return row;
}

std::vector<std::string> simulated_ledger_row(const simulate::Scenario& scenario,
                                              const std::string& job,
                                              const simulate::LedgerRow& row) {
  std::string reason(row.reason == store::LedgerRow::NONE ? "-" : state::reason_name(row.reason));
  if (row.blocked_by_job != simulate::kNoJob)
    reason += " (job " + scenario.jobs[row.blocked_by_job].job.name + ")";
  return {job,
          exact_time(row.first),
          row.count > 1 ? exact_time(row.last) : "-",
          std::to_string(row.count),
          name_of_outcome(row.outcome),
          reason};
}

std::string titled_table(const std::string& title, const std::vector<std::string>& head,
                         const TableRows& rows) {
  return rows.empty() ? "" : "\n" + title + "\n" + format_table(head, rows);
}

json::value time_or_null(Instant time) {
  return time.is_zero() ? json::value() : json::value(format_rfc3339(time));
}

// A string, as in the REST API, because it exceeds the integers of JavaScript.
json::value group_or_null(std::int64_t group) {
  return group == 0 ? json::value() : json::value(std::to_string(group));
}

void add_count_fields(const simulate::Counts& counts, const simulate::Peak& peak,
                      json::object* object) {
  object->insert({{"runs", counts.runs},
                  {"peak_concurrency", peak.runs},
                  {"peak_at", time_or_null(peak.at)},
                  {"skipped_by_overlap", counts.overlaps},
                  {"late", counts.late},
                  {"missed", counts.missed},
                  {"skipped", counts.skipped},
                  {"cancelled", counts.cancelled},
                  {"waited", counts.waited},
                  {"longest_wait", format_duration(counts.longest_wait)},
                  {"dropped", counts.dropped},
                  {"owed", counts.owed}});
}

json::array simulated_ledger_json(const simulate::Scenario& scenario,
                                  const std::vector<simulate::LedgerRow>& rows) {
  json::array ledger;
  for (const simulate::LedgerRow& row : rows) {
    json::object entry{{"scheduled_at", format_rfc3339(row.first)},
                       {"until", format_rfc3339(row.last)},
                       {"count", row.count},
                       {"outcome", name_of_outcome(row.outcome)},
                       {"reason", state::reason_name(row.reason)},
                       {"group", group_or_null(row.group)},
                       {"blocked_by", group_or_null(row.blocked_by)}};
    if (row.blocked_by_job != simulate::kNoJob)
      entry["blocked_by_job"] = scenario.jobs[row.blocked_by_job].job.name;
    ledger.push_back(std::move(entry));
  }
  return ledger;
}

json::object simulated_job_json(const SimulationResult& result, std::size_t number) {
  const simulate::SimulatedJob& job = result.scenario.jobs[number];
  const simulate::JobReport& found = result.report.jobs[number];
  json::object object{{"name", job.job.name},
                      {"duration", format_duration(job.duration)},
                      {"duration_source", result.duration_sources[number]}};
  add_count_fields(found.counts, found.peak, &object);
  object["first_run"] = time_or_null(found.first_run);
  object["last_run"] = time_or_null(found.last_run);
  object["stopped_at"] = time_or_null(found.stopped_at);
  json::array& changes = object["clock_changes"].emplace_array();
  for (const simulate::ClockChange& change : found.clock_changes) {
    changes.push_back(json::object{{"local_time", change.local_time},
                                   {"timezone", change.zone},
                                   {"count", change.count},
                                   {"lost_runs", change.lost_runs},
                                   {"effect", name_of_effect(change.effect)},
                                   {"set_by_policy", change.is_chosen}});
  }
  object["no_run"] = nullptr;
  if (found.idleness) {
    object["no_run"] = json::object{{"cause", name_of_cause(found.idleness->cause)},
                                    {"text", found.idleness->text}};
  }
  if (const simulate::MissedDeadlines& missed = found.missed_deadlines;
      !job.job.finish_by.empty()) {
    object["missed_deadlines"] = json::object{{"count", missed.count},
                                              {"scheduled_at", time_or_null(missed.scheduled_at)},
                                              {"cause", missed.cause}};
  }
  if (job.keeps_ledger) object["ledger"] = simulated_ledger_json(result.scenario, found.ledger);
  return object;
}

}  // namespace

std::string simulation_text(const SimulationResult& result) {
  TableRows jobs;
  TableRows changes;
  TableRows idle;
  TableRows stopped;
  TableRows ledger;
  TableRows waits;
  TableRows deadlines;
  TableRows owed;
  TableRows nodes;
  for (const auto& [name, node] : result.report.nodes)
    nodes.push_back({name, std::to_string(node.runs), std::to_string(node.peak)});
  for (std::size_t number = 0; number < result.report.jobs.size(); ++number) {
    const std::string& name = result.scenario.jobs[number].job.name;
    const simulate::JobReport& found = result.report.jobs[number];
    jobs.push_back(simulated_job_row(result, number));
    for (const simulate::ClockChange& change : found.clock_changes) {
      changes.push_back({name, change.local_time, change.zone, std::to_string(change.count),
                         std::to_string(change.lost_runs), describe_effect(change)});
    }
    if (const simulate::Counts& counts = found.counts; counts.waited + counts.dropped > 0) {
      const std::string& pool = result.scenario.jobs[number].job.pool;
      waits.push_back({name, pool.empty() ? "-" : pool, std::to_string(counts.waited),
                       simulated_length(std::chrono::ceil<milliseconds>(counts.longest_wait)),
                       std::to_string(counts.dropped)});
    }
    if (const simulate::MissedDeadlines& missed = found.missed_deadlines; missed.count > 0) {
      deadlines.push_back({name, result.scenario.jobs[number].job.finish_by,
                           std::to_string(missed.count), exact_time(missed.scheduled_at),
                           with_shown_times(missed.cause)});
    }
    if (found.counts.owed > 0) owed.push_back({name, std::to_string(found.counts.owed)});
    if (found.idleness) idle.push_back({name, with_shown_times(found.idleness->text)});
    if (!found.stopped_at.is_zero()) stopped.push_back({name, exact_time(found.stopped_at)});
    for (const simulate::LedgerRow& row : found.ledger)
      ledger.push_back(simulated_ledger_row(result.scenario, name, row));
  }
  return simulation_summary(result) + "\n" +
         format_table({"JOB", "DURATION", "RUNS", "PEAK", "OVERLAP", "LATE", "MISSED", "SKIPPED",
                       "CANCELLED"},
                      jobs) +
         titled_table("Runs that wait for a slot", {"JOB", "POOL", "WAITED", "LONGEST", "DROPPED"},
                      waits) +
         titled_table("Deadlines in danger", {"JOB", "FINISH BY", "MISSED", "EXAMPLE", "CAUSE"},
                      deadlines) +
         titled_table("Owed work", {"JOB", "TIMES"}, owed) +
         titled_table("Nodes", {"NODE", "RUNS", "PEAK"}, nodes) +
         titled_table("Daylight saving time",
                      {"JOB", "LOCAL TIME", "ZONE", "TIMES", "LOST", "EFFECT"}, changes) +
         titled_table("Jobs without a run", {"JOB", "REASON"}, idle) +
         titled_table("Jobs that the cluster deletes or disables", {"JOB", "TIME"}, stopped) +
         titled_table("Ledger", {"JOB", "SCHEDULED", "UNTIL", "COUNT", "OUTCOME", "REASON"},
                      ledger);
}

std::string simulation_json(const SimulationResult& result) {
  json::object object{{"from", format_rfc3339(result.scenario.from)},
                      {"to", format_rfc3339(result.scenario.to)},
                      {"server_timezone", result.scenario.server_zone.name()}};
  add_count_fields(result.report.total, result.report.peak, &object);
  object["failed_checks"] = json::array(result.failed_checks.begin(), result.failed_checks.end());
  json::array& nodes = object["nodes"].emplace_array();
  for (const auto& [name, node] : result.report.nodes)
    nodes.push_back(
        json::object{{"name", name}, {"runs", node.runs}, {"peak_concurrency", node.peak}});
  json::array& jobs = object["jobs"].emplace_array();
  for (std::size_t number = 0; number < result.report.jobs.size(); ++number)
    jobs.push_back(simulated_job_json(result, number));
  return json::serialize(object);
}

}  // namespace dkron::cli
