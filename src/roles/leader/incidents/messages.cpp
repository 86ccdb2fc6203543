#include "roles/leader/incidents/messages.h"

#include <algorithm>
#include <ranges>

#include "core/state/cluster/outages.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/typed_rows.h"
#include "domain/model/execution_cause.h"
#include "domain/model/unicode.h"
#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"
#include "lib/base/text/lists.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::leader {
namespace {

constexpr std::size_t kIncidentTitleBytes = 290;
constexpr std::size_t kIncidentTextBytes = 3'990;
constexpr std::size_t kIncidentOutputBytes = 1'500;
constexpr int kIncidentJobsLimit = 10;

// The first title stays, and the others become lines.
void add_section(const IncidentText& section, IncidentText* all) {
  const auto add_line = [all](const std::string& line) {
    if (!line.empty()) all->text.append(all->text.empty() ? "" : "\n").append(line);
  };
  if (all->title.empty()) {
    all->title = section.title;
    all->page = section.page;
  } else {
    add_line(section.title);
  }
  add_line(section.text);
  if (all->output.empty()) all->output = section.output;
}

IncidentText describe_finding(const Problem& finding, const alerts::Destination& destination) {
  std::vector<std::string> jobs = finding.examples;
  std::erase_if(jobs, [&](const std::string& job) { return !destination.jobs().matches(job); });
  return {.title = finding.title,
          .text = (jobs.empty() ? "" : "Jobs include: " + joined(jobs) + "\n") + finding.text,
          .page = "/cluster"};
}

// An incident can stay open for its owed work, and so include separate outages.
Instant start_of_episode(const store::Outages& outages, Instant incident_began) {
  constexpr Duration kStableFor = seconds(30);
  Instant start;
  for (const store::Outage& outage :
       std::ranges::subrange(outages.list().rbegin(), outages.list().rend())) {
    const Instant until = Instant::from_unix_nanos(outage.until_ns());
    if (until < incident_began) break;
    if (!start.is_zero() && start - until > kStableFor) return start;
    start = Instant::from_unix_nanos(outage.since_ns());
  }
  return incident_began;
}

Result<std::string> resolution_text(const store::Reader& reader, const IncidentStep& step) {
  if (step.leaves_rest) return "What is left is not for this destination; see `dkron status`.";
  const std::string& key = step.incident.key();
  if (step.leaves_owed &&
      (key == kOutageIncident || key == kNoNodeIncident || key == kPauseIncident))
    return "Other work is owed, including any that was run again and failed; see `dkron owed`.";
  if (key == kOutageIncident) return "No work is owed because of it.";
  const std::string& job = step.incident.job();
  if (!job.empty() && (step.incident.kinds() & auth::bit(Problem::Kind::Owed)) != 0) {
    DK_ASSIGN(const auto rows, state::find_job_rows(reader, job));
    if (!rows) return "Job " + job + " has been deleted. Any work that it still owed is given up.";
  }
  return "This no longer needs attention. It was first reported at " +
         format_rfc3339(Instant::from_unix_nanos(step.incident.since_ns()).floor_seconds()) + ".";
}

Result<IncidentText> describe_step(const MessageContext& context, const IncidentStep& step) {
  IncidentText all;
  if (step.incident.was_down()) {
    DK_ASSIGN(const auto outages,
              state::read_message<store::Outages>(context.reader, state::kOutagesKey));
    all = describe_outage_end(outages, Instant::from_unix_nanos(step.incident.since_ns()),
                              !step.problems.empty());
  }
  if (step.erases) {
    const std::string& job = step.incident.job();
    if (all.title.empty())
      all = {.title = step.incident.title(), .page = job.empty() ? "/" : "/jobs/" + job + "/show"};
    DK_ASSIGN(const auto resolution, resolution_text(context.reader, step));
    add_section({.text = resolution}, &all);
    return all;
  }
  ProblemRefs of_jobs;
  for (const Problem* problem : step.problems) {
    if (problem->uid != 0) of_jobs.push_back(problem);
    if (problem->uid == 0) add_section(describe_finding(*problem, *step.destination), &all);
  }
  if (of_jobs.empty()) return all;
  // A job that cannot be read must not silence the incident.
  const auto jobs = context.jobs.describe(context.reader, *step.destination, step.incident.key(),
                                          of_jobs, context.now);
  add_section(jobs && !jobs->title.empty()
                  ? *jobs
                  : IncidentText{of_jobs.front()->job.name + " needs attention",
                                 "Next step: See `dkron status`", "", "/"},
              &all);
  if (step.incident.key() == kOutageIncident &&
      alerts::tracks_incidents(step.destination->format()))
    add_section({.text = "Until this is resolved, a further outage only updates this alert, and "
                         "may not page you."},
                &all);
  return all;
}

// The destination may get a step of a pipeline whose root belongs to another team.
void hide_foreign_root(IncidentStep* step) {
  const std::string& key = step->incident.key();
  if (!key.starts_with(kJobIncident)) return;
  const std::string root = key.substr(kJobIncident.size());
  const auto is_root = [&root](const Problem* problem) { return problem->job.name == root; };
  if (step->destination->jobs().matches(root) || std::ranges::any_of(step->problems, is_root))
    return;
  const std::string salt = std::to_string(step->destination->row().address_id());
  step->incident.set_shown_key("pipeline/" + net::sha256_hex(salt + root).substr(0, 16));
}

}  // namespace

IncidentText describe_outage_end(const store::Outages& outages, Instant began, bool has_problems) {
  const store::Outage& last =
      outages.list().empty() ? store::Outage::default_instance() : *outages.list().rbegin();
  const Instant since = Instant::from_unix_nanos(last.since_ns()).floor_seconds();
  const Instant until = Instant::from_unix_nanos(last.until_ns()).floor_seconds();
  began = began.floor_seconds();
  if (until < began)
    return {.title = "The server that had no leader has one again", .page = "/cluster"};
  // Leaders that came and went divide an incident, and its shortest parts are not recorded.
  began = start_of_episode(outages, began).floor_seconds();
  const bool was_unstable = since - began > state::kShortestOutage;
  const std::string span = format_rfc3339(since) + " to " + format_rfc3339(until);
  return {.title = "The cluster is back after " +
                   format_duration(until - (was_unstable ? began : since)) + " without a " +
                   (was_unstable ? "stable leader" : "leader") +
                   (has_problems ? ", and needs attention" : ""),
          .text = (was_unstable ? "The trouble began at " + format_rfc3339(began) + ". The last"
                                : std::string("The")) +
                  " outage lasted from " + span + ": " + state::describe_outage_cause(last) + ".",
          .page = "/"};
}

void set_texts(const IncidentText& text, store::AlertMessage* message) {
  const std::string line = text.title.substr(0, text.title.find_first_of("\r\n"));
  message->set_title(notify::shortened(line, kIncidentTitleBytes));
  message->set_text(notify::shortened(text.text, kIncidentTextBytes));
  const std::string output = model::to_valid_utf8(
      model::tail_at_character(model::mask_urls(text.output), kIncidentOutputBytes));
  message->set_output(std::string(model::tail_at_character(output, kIncidentOutputBytes)));
  message->set_page(text.page);
}

Result<store::AlertMessage> write_message(const MessageContext& context, IncidentStep* step) {
  DK_ASSERT(step->message.has_value() && step->destination != nullptr);
  store::Incident& incident = step->incident;
  if (step->previous_sequence == 0) hide_foreign_root(step);
  store::AlertMessage message = context.router.start_message(incident);
  DK_ASSIGN(const IncidentText text, describe_step(context, *step));
  set_texts(text, &message);
  message.set_state(*step->message);
  message.set_at_ns(context.now.unix_nanos());
  message.set_severity(to_string(static_cast<alerts::Severity>(incident.severity())));
  message.set_event(step->problems.empty() ? incident.event()
                                           : to_string(step->problems.front()->event));
  if (message.event().empty()) message.set_event(to_string(alerts::Event::Cluster));
  for (const Problem* problem : step->problems) {
    if (message.jobs_size() == kIncidentJobsLimit) break;
    if (problem->uid != 0 && !std::ranges::contains(message.jobs(), problem->job.name))
      message.add_jobs(problem->job.name);
  }
  if (step->erases && !incident.job().empty()) message.add_jobs(incident.job());
  incident.set_title(message.title());
  incident.set_event(message.event());
  incident.set_job(message.jobs().empty() ? "" : message.jobs(0));
  return message;
}

}  // namespace dkron::leader
