#include "core/state/command_teller.h"

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

using testing_support::Bench;
using testing_support::job_named;

template <class Message>
std::string told(CommandTeller& teller, Kind kind, const Message& message) {
  const raft::Command command = make_command(kind, message);
  return teller.tell({command.kind, command.version, 0, command.payload});
}

store::SetJobCommand job_command(const std::string& name) {
  store::SetJobCommand command;
  *command.mutable_definition() = job_named(name);
  return command;
}

store::StartedCommand started(std::uint64_t uid) {
  store::StartedCommand command;
  command.set_uid(uid);
  command.set_node("n1");
  return command;
}

TEST(CommandTeller, follows_the_names_of_jobs_that_come_and_go) {
  Bench bench;
  bench.set_job(job_named("old"));
  CommandTeller teller(&bench.store.reader(), CommandTeller::State::Before);
  EXPECT_EQ(told(teller, Kind::SetJob, job_command("old")), "job \"old\" changed");
  EXPECT_EQ(told(teller, Kind::SetJob, job_command("new")), "job \"new\" created");
  EXPECT_EQ(told(teller, Kind::SetJob, job_command("new")), "job \"new\" changed");
  EXPECT_EQ(told(teller, Kind::Started, started(1)), "job \"old\" started on n1");
  EXPECT_EQ(told(teller, Kind::Started, started(2)), "job \"new\" started on n1");
  store::DeleteJobCommand removal;
  removal.set_name("old");
  EXPECT_EQ(told(teller, Kind::DeleteJob, removal), "job \"old\" deleted");
  EXPECT_EQ(told(teller, Kind::SetJob, job_command("old")), "job \"old\" created");
  EXPECT_EQ(told(teller, Kind::Started, started(3)), "job \"old\" started on n1");
}

TEST(CommandTeller, says_what_it_can_about_the_past_and_without_a_state) {
  Bench bench;
  bench.set_job(job_named("a"));
  CommandTeller later(&bench.store.reader(), CommandTeller::State::Behind);
  EXPECT_EQ(told(later, Kind::SetJob, job_command("a")), "job \"a\" saved");
  EXPECT_EQ(told(later, Kind::Started, started(1)), "job \"a\" started on n1");
  CommandTeller teller(nullptr, CommandTeller::State::Before);
  EXPECT_EQ(told(teller, Kind::SetJob, job_command("a")), "job \"a\" saved");
  EXPECT_EQ(told(teller, Kind::Started, started(7)), "the job with uid 7 started on n1");
  EXPECT_EQ(teller.tell({999, 1, 0, ""}), "a command of kind 999");
}

}  // namespace
}  // namespace dkron::state
