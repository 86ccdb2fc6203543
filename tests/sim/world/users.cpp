// The parts in which users send requests. Any of them may be refused.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "domain/alerts/destination_json.h"
#include "lib/base/text/json_writer.h"
#include "world/parts.h"

namespace dkron::sim::world {
namespace {

const Job& draw_root(const History& history, Random& random, bool needs_schedule) {
  std::vector<const Job*> roots;
  for (const Job& job : history.jobs) {
    if (job.is_root() && (!needs_schedule || job.period > Duration(0))) roots.push_back(&job);
  }
  return *pick(random, roots);
}

void start_backfill(World& world, Random& random, Request::Intent intent, const Job& root,
                    Instant first) {
  Request request{.intent = intent, .target = "/v1/jobs/" + root.name + "/backfill"};
  request.job = root.name;
  for (std::uint64_t i = 0, count = 1 + random.below(5); i < count; ++i) {
    const Instant time = first + root.period * static_cast<std::int64_t>(i);
    if (time < world.stage.now()) request.works.push_back({time, root.name});
  }
  auto body = JsonWriter::object();
  body.field("from", first).field("to", request.works.back().time);
  body.field("parallel", root.concurrency == "allow" ? 1 + random.below(2) : 1);
  request.body = body.field("include_dependents", true).take();
  world.console.send(std::move(request));
}

// Null if nothing is owed that dkron knows to be undone.
std::optional<std::pair<Owed, Work>> draw_owed_work(World& world, Random& random,
                                                    bool may_need_consent) {
  const std::uint64_t choice = random.next();
  if (!world.console.is_usable()) return std::nullopt;
  std::vector<std::pair<Owed, Work>> all;
  for (const Owed& entry : world.console.read_owed()) {
    if (!entry.is_idle || entry.is_latest || (entry.needs_consent && !may_need_consent)) continue;
    for (const Work& work : works_to_finish(world.history, entry)) all.emplace_back(entry, work);
  }
  if (all.empty()) return std::nullopt;
  return all[choice % all.size()];
}

}  // namespace

// The API would need a vault for it.
void add_receiver(World& world, Random&) {
  const auto parsed = must(alerts::parse_destination("ops", R"({"url": "http://ops.example"})"));
  store::SetDestinationCommand command;
  *command.mutable_destination() = parsed.row;
  *command.mutable_destination()->mutable_plain_address() = parsed.address.value();
  world.stage.leader()->control().submit(state::make_write(state::Kind::SetDestination, command),
                                         [](const auto& written) { must(written); });
}

void save_job(World& world, Random&) {
  const std::string name = fmt::format("note{}", world.history.requests.size());
  world.console.send(
      {Request::Intent::Save, "POST", "/v1/jobs", to_json(Job{name, name}, world.history), name});
}

void trigger_run(World& world, Random& random) {
  const std::string root =
      happens(random, 600) ? "ship" : draw_root(world.history, random, true).name;
  const std::string order = fmt::format("order{}", world.history.requests.size());
  world.console.send(
      {.intent = Request::Intent::Trigger,
       .target = "/v1/jobs/" + root + "/run",
       .body = JsonWriter::object().field("env", Values{{kOrderInput, order}}).take(),
       .job = root,
       .works = {{{}, root, order}}});
}

void backfill_earlier_day(World& world, Random& random) {
  const auto days =
      1 + std::ranges::count(world.history.requests, Request::Intent::Backfill, &Request::intent);
  start_backfill(world, random, Request::Intent::Backfill, draw_root(world.history, random, true),
                 world.history.begin - hours(24) * days);
}

void repeat_times(World& world, Random& random) {
  const Job& root = draw_root(world.history, random, true);
  const auto passed =
      (std::min(world.stage.now(), world.history.end) - world.history.begin) / root.period;
  if (passed <= 5) return;
  const auto skipped =
      static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(passed - 5)));
  start_backfill(world, random, Request::Intent::Repeat, root,
                 world.history.begin + root.period * skipped);
}

void hold_job(World& world, Random& random) {
  const std::string& name = pick(random, world.history.jobs).name;
  world.console.send({Request::Intent::Hold, "PUT", "/v1/jobs/" + name + "/hold",
                      R"({"reason": "maintenance"})", name});
  world.console.insist(any_duration(random, seconds(2), seconds(20)), make_release(name));
}

// A disaster can undo a release.
void release_jobs(World& world) {
  for (const Job& job : world.history.jobs)
    world.console.insist(Duration(0), make_release(job.name));
}

void pause_scheduler(World& world, Random& random) {
  world.console.send({.intent = Request::Intent::Pause, .target = "/v1/scheduler/pause"});
  Request resume = make_resume();
  if (happens(random, 300)) resume.target += "?missed=skip";
  world.console.insist(any_duration(random, seconds(2), seconds(20)), resume);
}

void resume_scheduler(World& world) {
  world.console.insist(Duration(0), make_resume());
}

void cancel_runs(World& world, Random& random) {
  const std::string& name = pick(random, world.history.jobs).name;
  world.console.send({Request::Intent::Cancel, "POST", "/v1/jobs/" + name + "/cancel", "", name});
}

// A colleague gives the work up, or does its undone step by hand.
void close_owed_work(World& world, Random& random) {
  const bool dismisses = happens(random, 500);
  const auto owed = draw_owed_work(world, random, dismisses);
  if (!owed) return;
  const auto& [entry, work] = *owed;
  world.console.send(
      dismisses ? make_owed_change(Request::Intent::Dismiss, entry, work)
                : make_mark(world.history, entry, work, entry.step, {{entry.step, "by-hand"}}));
}

void resume_pipeline(World& world, Random& random) {
  const auto owed = draw_owed_work(world, random, false);
  if (!owed || owed->first.pipeline_run == 0) return;
  const auto& [entry, work] = *owed;
  world.console.send(
      {.intent = Request::Intent::Finish,
       .target = fmt::format("/v1/jobs/{}/pipeline-runs/{}/resume", work.root, entry.pipeline_run),
       .body = "{}",
       .works = {work}});
}

void follow_advice(World& world, Random&) {
  world.advised.attend();
}

}  // namespace dkron::sim::world
