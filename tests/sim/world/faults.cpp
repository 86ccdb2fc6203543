// The parts that break jobs, machines and links for a while.
#include "world/parts.h"

namespace dkron::sim::world {
namespace {

Stage::Loss draw_loss(Random& random) {
  return happens(random, 500) ? Stage::Loss::Program : Stage::Loss::Power;
}

// The long ones exceed the timeout for lost runs.
Duration draw_absence(Random& random) {
  return happens(random, 500) ? any_duration(random, milliseconds(100), seconds(8))
                              : any_duration(random, seconds(25), seconds(40));
}

void stop_for(Stage& stage, const std::string& machine, Stage::Loss loss, Duration length) {
  stage.stop(machine, loss);
  stage.after(length, [&stage, machine] { stage.start(machine); });
}

}  // namespace

void begin_failures(World& world, Random& random) {
  world.processes.failing_permille = 50 + random.below(200);
}

void break_job(World& world, Random& random) {
  const std::string& name = pick(random, world.history.jobs).name;
  world.processes.broken_until[name] =
      world.stage.now() + any_duration(random, seconds(3), seconds(25));
}

void end_failures(World& world) {
  world.processes.failing_permille = 0;
  world.processes.broken_until.clear();
}

void begin_slow_runs(World& world, Random& random) {
  world.processes.slow_permille = 30 + random.below(120);
}

void end_slow_runs(World& world) {
  world.processes.slow_permille = 0;
}

void fail_over(World& world, Random& random) {
  const Stage::Loss loss = draw_loss(random);
  const Duration length = any_duration(random, milliseconds(100), seconds(10));
  if (const SimServer* leader = world.stage.leader())
    stop_for(world.stage, std::string(leader->name()), loss, length);
}

// It never returns, so the cluster must heal without it.
void lose_one_server(World& world, Random& random) {
  const std::string& server = pick(random, world.stage.servers());
  if (world.may_lose_servers()) world.stage.lose(server, Stage::Loss::Power);
}

void cause_outage(World& world, Random& random) {
  const std::string spared = happens(random, 500) ? pick(random, world.stage.servers()) : "";
  const Duration length = any_duration(random, seconds(5), seconds(45));
  for (const std::string& server : world.stage.servers()) {
    const Stage::Loss loss = draw_loss(random);
    const Duration own = length + any_duration(random, Duration(0), seconds(3));
    if (server != spared) stop_for(world.stage, server, loss, own);
  }
}

void cut_off_machine(World& world, Random& random) {
  const std::string machine = pick(random, world.stage.machines());
  world.stage.after(draw_absence(random), world.stage.isolate({machine}));
}

void stop_agent(World& world, Random& random) {
  const std::string agent = pick(random, world.stage.agents());
  const Stage::Loss loss = draw_loss(random);
  stop_for(world.stage, agent, loss, draw_absence(random));
}

void change_weather(World& world, Random& random) {
  world.stage.set_weather(&random);
}

void end_weather(World& world) {
  world.stage.set_weather(nullptr);
}

}  // namespace dkron::sim::world
