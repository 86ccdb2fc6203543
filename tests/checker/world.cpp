#include "world.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::checker {
namespace {

store::DoneCommand result_of(const Cluster& cluster, const Attempt& attempt) {
  store::DoneCommand done;
  done.set_uid(cluster.job(attempt.job).state.uid());
  done.set_group(attempt.group);
  done.set_node(attempt.node);
  done.set_attempt(1);
  model::set_time(done.mutable_finished_at(), cluster.now());
  return done;
}

}  // namespace

google::protobuf::Map<std::string, std::string> values_of(const std::string& job,
                                                          const std::string& value) {
  google::protobuf::Map<std::string, std::string> values;
  values["from"] = job;
  values[job] = value;
  return values;
}

World::World(const Scenario& shape, state::ClusterVersion version) : cluster(shape, version) {
  if (!shape.is_manual) require(shape.all_parts());
  earlier.push_back(std::make_shared<const World>(*this));
  if (shape.is_manual) {
    require(shape.all_parts());
    store::ManualRunCommand command;
    command.set_name(kRoot);
    (*command.mutable_inputs()->mutable_env())["ORDER"] = "17";
    cluster.start(state::Kind::ManualRun, kRoot, command);
  } else {
    store::LaunchCommand command;
    command.set_uid(cluster.root_uid());
    command.set_schedule_revision(cluster.job(kRoot).definition.schedule_revision());
    model::set_time(command.mutable_instant(), kTime);
    model::set_time(command.mutable_next(), kTime + hours(24));
    cluster.start(state::Kind::Launch, kRoot, command);
  }
  settle();
  DK_ASSERT(!attempts.empty());
}

void World::require(const std::vector<std::string>& parts) {
  for (const std::string& part : parts) {
    if (scenario().job(part.substr(0, 1)).is_required())
      wishes.required_since[part] = cluster.now().unix_nanos();
  }
}

void World::settle() {
  constexpr int kCommandsLimit = 30;
  for (int commands = 0;; ++commands) {
    for (const state::AttemptOpened& launch : cluster.take_launches()) note_launch(launch);
    if (commands == kCommandsLimit) return fault("stuck", "the leader never comes to rest");
    if (!cluster.lead()) return;
  }
}

void World::deliver(std::size_t index) {
  Attempt& attempt = attempts.at(index);
  DK_ASSERT(attempt.reality != Attempt::Reality::Running);
  store::DoneCommand done = result_of(cluster, attempt);
  model::set_time(done.mutable_started_at(), Instant::from_unix_nanos(attempt.group));
  const std::string key = store::keys::execution(done.uid(), attempt.group, attempt.node, 1);
  const bool has_ended_earlier = must(cluster.reader().get(key)).has_value() ||
                                 (lost && index < lost->attempts.size() &&
                                  lost->attempts[index].reality != Attempt::Reality::Running);
  if (has_ended_earlier) *done.mutable_finished_at() = done.started_at();
  done.set_success(attempt.reality == Attempt::Reality::Succeeded);
  if (done.success())
    *done.mutable_values() = values_of(attempt.job, std::to_string(attempt.group));
  attempt.known_since = cluster.now();
  cluster.apply(state::Kind::Done, done);
}

void World::declare_lost(std::size_t index) {
  store::DoneCommand done = result_of(cluster, attempts.at(index));
  done.set_lost(true);
  cluster.apply(state::Kind::Done, done);
}

std::int64_t World::done_at(const std::string& part) const {
  const auto marked = wishes.marked_at.find(part.substr(0, 1));
  std::int64_t latest = marked == wishes.marked_at.end() ? 0 : marked->second;
  for (const Attempt& attempt : attempts) {
    if (attempt.part == part && attempt.reality == Attempt::Reality::Succeeded)
      latest = std::max(latest, attempt.group);
  }
  return latest;
}

void World::note_launch(const state::AttemptOpened& launch) {
  const std::string& name = launch.job->name;
  Attempt attempt{name, "", launch.node, launch.group, launch.scheduled_at, launch.origin};
  if (other_run == 0 || (launch.group != other_run && launch.origin.root_group != other_run)) {
    attempt.part = scenario().job(name).nodes > 1 ? launch.node : name;
    if (scenario().job(name).has("'any'") && launch.pipeline->values.contains("from"))
      attempt.part += "/" + launch.pipeline->values.at("from");
    check_values(attempt, launch);
    check_repeat(attempt);
    for (const std::string& part : scenario().all_parts()) {
      if (scenario().jobs_above(part).contains(name)) repeatable_until[part] = launch.group;
    }
  }
  attempts.push_back(std::move(attempt));
}

void World::check_values(const Attempt& attempt, const state::AttemptOpened& launch) {
  const model::Values values = launch.pipeline ? launch.pipeline->values : model::Values();
  const bool has_input = launch.inputs != nullptr && launch.inputs->env.contains("ORDER") &&
                         launch.inputs->env.at("ORDER") == "17";
  if (scenario().is_manual && !has_input) fault("values", attempt.part + " lacks the input");
  if (scenario().job(attempt.job).has("on_parent")) return;
  for (const char letter : scenario().jobs_above(attempt.part)) {
    const std::string above(1, letter);
    const std::string value = values.contains(above) ? values.at(above) : "";
    const bool is_real = std::ranges::any_of(attempts, [&](const Attempt& one) {
      return one.job == above && one.reality == Attempt::Reality::Succeeded && !one.part.empty() &&
             std::to_string(one.group) == value;
    });
    if (!is_real && value != "marked")
      fault("values", attempt.part + " starts without the value of " + above);
  }
}

void World::check_repeat(const Attempt& attempt) {
  const std::int64_t until = repeatable_until[attempt.part];
  // Nothing reports a mark of the lost history, so that one does not count.
  const auto marked = wishes.marked_at.find(attempt.job);
  const bool is_repeat = (marked != wishes.marked_at.end() && marked->second >= until) ||
                         std::ranges::any_of(attempts, [&](const Attempt& one) {
                           return one.part == attempt.part && one.group >= until &&
                                  one.reality != Attempt::Reality::Failed &&
                                  (!one.known_since.is_zero() || !has_consent);
                         });
  if (is_repeat && --spare_runs[attempt.part] < 0)
    fault("repeat", attempt.part + " is repeated without consent");
}

}  // namespace dkron::checker
