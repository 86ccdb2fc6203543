#include "world/operator.h"

#include <algorithm>

#include "lib/base/text/json_writer.h"

namespace dkron::sim::world {
namespace {

using Intent = Request::Intent;

Instant time_in_list(const Owed& entry, const Work& work) {
  return entry.is_manual ? entry.first : work.time;
}

bool asks_for_consent(const Json& group) {
  return boost::json::serialize(list_of(group, "commands")).contains("--include-may-have-run");
}

bool selects(const Json& request, const Owed& entry) {
  const bool has_job =
      flag_of(request, "all") || std::ranges::contains(list_of(request, "jobs"), Json(entry.root));
  return has_job && entry.code == text_of(request, "code") &&
         entry.last >= time_of(request, "since") && entry.first <= time_of(request, "until");
}

}  // namespace

Request make_mark(const History& history, const Owed& entry, const Work& work,
                  const std::string& step, Values values) {
  if (!history.has_children(step)) values.clear();
  auto body = JsonWriter::object();
  body.field("time", time_in_list(entry, work)).field("reason", "done").field("values", values);
  return {.intent = Intent::Mark,
          .target = "/v1/jobs/" + step + "/mark",
          .body = body.take(),
          .job = step,
          .works = {work},
          .values = std::move(values)};
}

Request make_owed_change(Intent intent, const Owed& entry, const Work& work) {
  auto body = JsonWriter::object();
  body.field("jobs", std::vector{work.root});
  body.field("since", entry.is_latest ? entry.first : time_in_list(entry, work));
  body.field("until", time_in_list(entry, work));
  body.field_if_set("include_may_have_run", intent == Intent::Consent);
  return {.intent = intent,
          .target = intent == Intent::Dismiss ? "/v1/owed/dismiss" : "/v1/owed/finish",
          .body = body.take(),
          .works = {work}};
}

std::vector<Work> works_to_finish(const History& history, const Owed& entry) {
  if (entry.is_latest && !entry.is_manual) return {{entry.last, entry.root}};
  std::vector<Work> works = history.works_of(entry.root);
  std::erase_if(works, [&](const Work& work) { return !history.is_listed_in(entry, work); });
  return works;
}

Request make_resume() {
  return {.intent = Intent::Resume, .target = "/v1/scheduler/resume"};
}

Request make_release(const std::string& job) {
  return {Intent::Release, "DELETE", "/v1/jobs/" + job + "/hold", "", job};
}

Request Operator::advise(Request request) {
  request.is_advised = true;
  return console_.send(std::move(request));
}

// A write lets time pass, so each group is read again before it is followed.
void Operator::attend() {
  constexpr std::size_t kGroupsLimit = 30;
  std::set<std::string> followed;
  while (followed.size() < kGroupsLimit && console_.is_usable()) {
    const Json attention = console_.read("/v1/attention?limit=200");
    const boost::json::array& groups = list_of(attention.at("owed"), "groups");
    const auto next = std::ranges::find_if(groups, [&followed](const Json& group) {
      return text_of(group, "action") != "wait" &&
             followed.insert(text_of(group, "title") + text_of(group, "next_step")).second;
    });
    if (next == groups.end()) return;
    follow(*next);
  }
}

void Operator::follow(const Json& group) {
  const std::string action = text_of(group, "action");
  const std::string target = text_of(group, "target");
  const Json& request = group.at("request");
  if (action == "release") advise(make_release(target));
  if (action == "resume_scheduler") advise(make_resume());
  if (action == "cancel_run") {
    advise(
        {.intent = Intent::Cancel,
         .target = "/v1/jobs/" + target + "/executions/" + text_of(group, "target_run") + "/cancel",
         .job = target});
  }
  if (action != "finish" && action != "dismiss") return;
  const std::vector<Owed> listed = console_.read_owed();
  if (action == "dismiss" || !asks_for_consent(group)) {
    advise({.intent = action == "finish" ? Intent::Finish : Intent::Dismiss,
            .target = "/v1/owed/" + action,
            .body = boost::json::serialize(request),
            .works = works_in(request, listed)});
    return;
  }
  for (const Work& work : works_in(request, listed)) {
    if (!console_.is_usable()) return;
    for (const Owed& entry : console_.read_owed()) {
      if (entry.is_idle && entry.needs_consent &&
          std::ranges::contains(works_to_finish(history_, entry), work))
        decide(entry, work);
    }
  }
}

std::vector<Work> Operator::works_in(const Json& request, const std::vector<Owed>& listed) const {
  std::vector<Work> works;
  for (const Owed& entry : listed) {
    if (!selects(request, entry)) continue;
    for (const Work& work : works_to_finish(history_, entry)) {
      const Instant time = time_in_list(entry, work);
      if (entry.is_latest ||
          (time_of(request, "since") <= time && time <= time_of(request, "until")))
        works.push_back(work);
    }
  }
  return works;
}

// "Check whether the work was done. If so, mark it as done; if not, finish it."
void Operator::decide(const Owed& entry, const Work& work) {
  const auto processes = history_.processes_of(work);
  if (!console_.is_usable() || std::ranges::contains(processes, Process::End::None, &Process::end))
    return;
  const Job* step = find_step_to_mark(entry, work);
  if (step == nullptr) {
    Request consent = make_owed_change(Intent::Consent, entry, work);
    if (entry.code != "may_have_run") consent.intent = Intent::Finish;
    advise(std::move(consent));
    return;
  }
  constexpr std::size_t kMarksLimit = 8;  // Of a step that stays listed.
  if (++marks_[{work, step->name}] > kMarksLimit) return;
  Values values;
  for (const Process* process : history_.processes_of(work, step->name)) {
    if (process->has_succeeded()) values.insert(process->produced.begin(), process->produced.end());
  }
  advise(make_mark(history_, entry, work, step->name, std::move(values)));
}

// The first one, from the top, that has been done although dkron does not know it.
const Job* Operator::find_step_to_mark(const Owed& entry, const Work& work) {
  const Instant now = stage_.now();
  const auto shown = entry.pipeline_run == 0 ? std::vector<ShownRun>()
                                             : console_.read_steps(entry.root, entry.pipeline_run);
  const auto is_done = [&](const std::string& name) {
    return history_.is_done_or_marked(work, history_.job(name), now);
  };
  for (const Job* step : history_.family_of(entry.root)) {
    if (!history_.is_done(work, *step, now)) continue;
    const auto row = std::ranges::find(shown, step->name, &ShownRun::job);
    const bool is_named = entry.step == step->name && !step->is_root();
    const bool is_doubted = row != shown.end() && row->may_have_run;
    if (step->when == Job::When::Failure) {
      if (is_named || is_doubted) return step;
    } else if (std::ranges::all_of(history_.ancestors_of(*step), is_done) &&
               (row == shown.end() || row->outcome != "success" || is_named || is_doubted)) {
      return step;
    }
  }
  return nullptr;
}

}  // namespace dkron::sim::world
