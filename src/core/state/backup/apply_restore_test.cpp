#include "core/state/check.h"
#include "core/state/test_support.h"
#include "core/state/views.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {
namespace {

namespace keys = store::keys;
using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

// The rows of a state in pages of few, as a client sends them.
std::vector<std::string> pages_of(const store::MemoryStore& store, std::size_t rows_a_page = 3) {
  std::vector<std::string> pages;
  std::size_t rows = 0;
  for (const auto& [key, value] : store.rows()) {
    const bool is_of_group = key == keys::kApplied || key[0] == 'q' || key[0] == 'r';
    if (is_of_group) continue;
    if (rows++ % rows_a_page == 0) pages.emplace_back();
    store::append_row(&pages.back(), key, value);
  }
  return pages;
}

// A server whose state is to be replaced.
class Server {
 public:
  Server() : Server(store::MemoryStore::Rows()) {}
  explicit Server(const store::MemoryStore::Rows& rows) {
    auto memory = std::make_unique<store::MemoryStore>();
    memory_ = memory.get();
    for (const auto& [key, value] : rows) memory->batch().put(key, value);
    EXPECT_TRUE(memory->commit() && memory->flush());
    store_ = *store::with_generations(std::move(memory));
    machine_ = *Machine::open(*store_, [this](Changes published, std::uint64_t) {
      for (const Change& change : published)
        replaced_ += std::holds_alternative<StateReplaced>(change) ? 1 : 0;
    });
  }

  raft::Outcome apply(const raft::Command& c) {
    const raft::CommandView view{c.kind, c.version, c.request_id, c.payload};
    auto outcomes = machine_->apply(machine_->applied_index() + 1, {&view, 1});
    machine_->publish();
    EXPECT_TRUE(outcomes) << outcomes.error().message;
    return outcomes ? outcomes->at(0) : raft::Outcome{ErrorCode::Internal, "not applied", {}};
  }
  template <class Message>
  ErrorCode apply(Kind kind, const Message& message) {
    return apply(make_command(kind, message)).code;
  }

  std::vector<std::string> names() const {
    std::vector<std::string> names;
    EXPECT_TRUE(visit_jobs(store_->reader(), [&names](const model::Job& job) {
      names.push_back(job.name);
      return true;
    }));
    return names;
  }
  model::Job job(const std::string& name) const {
    return find_job(store_->reader(), name)->value_or(model::Job());
  }
  std::uint64_t index() const { return machine_->applied_index(); }
  const store::Reader& reader() const { return store_->reader(); }
  int replaced() const { return replaced_; }
  store::MemoryStore& memory() { return *memory_; }

 private:
  store::MemoryStore* memory_ = nullptr;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<Machine> machine_;
  int replaced_ = 0;
};

store::BeginRestoreCommand begin(std::uint64_t id) {
  store::BeginRestoreCommand command;
  command.set_id(id);
  return command;
}
store::RestoreRowsCommand rows(std::uint64_t id, std::uint64_t page, const std::string& bytes) {
  store::RestoreRowsCommand command;
  command.set_id(id);
  command.set_page(page);
  command.set_rows(bytes);
  return command;
}
store::SettleRestoreCommand settle(std::uint64_t id) {
  store::SettleRestoreCommand command;
  command.set_id(id);
  model::set_time(command.mutable_now(), at(kStart + 500));
  return command;
}
store::FinishRestoreCommand finish(std::uint64_t id, std::uint64_t pages) {
  store::FinishRestoreCommand command;
  command.set_id(id);
  command.set_pages(pages);
  model::set_time(command.mutable_decided_until(), at(kStart + 500));
  return command;
}
std::vector<raft::Command> whole_restore(std::uint64_t id, const std::vector<std::string>& pages) {
  std::vector<raft::Command> commands = {make_command(Kind::BeginRestore, begin(id))};
  for (std::size_t i = 0; i < pages.size(); ++i)
    commands.push_back(make_command(Kind::RestoreRows, rows(id, i + 1, pages[i])));
  commands.push_back(make_command(Kind::SettleRestore, settle(id)));
  commands.push_back(make_command(Kind::FinishRestore, finish(id, pages.size())));
  return commands;
}
store::SetJobCommand set_job(const std::string& name) {
  store::SetJobCommand command;
  *command.mutable_definition() = job_named(name);
  return command;
}

TEST(ApplyRestore, keeps_the_pause_and_the_drained_and_fenced_nodes_of_the_live_cluster) {
  Bench source;
  source.set_job(job_named("a"));
  Bench live;
  live.pause(0);
  live.set_drained("n1", true);
  store::SetFencedServerCommand fenced;
  fenced.mutable_server()->set_name("s1");
  live.apply(Kind::SetFencedServer, fenced);
  Server server(live.store.rows());
  for (const raft::Command& command : whole_restore(7, pages_of(source.store)))
    EXPECT_EQ(server.apply(command).code, ErrorCode::Ok);
  EXPECT_EQ(server.names(), std::vector<std::string>{"a"});
  EXPECT_TRUE(read_scheduler_pause(server.reader()).value());
  EXPECT_EQ(read_drained_nodes(server.reader())->list_size(), 1);
  EXPECT_EQ(read_fenced_servers(server.reader())->size(), 1U);
}

TEST(ApplyRestore, a_snapshot_counts_at_once_and_not_before_the_last_command) {
  Bench source;
  source.set_job(job_named("a"));
  source.set_job(job_named("b", "a"));
  source.launch("a", 10);
  source.finish("a", 10, true);
  Server server;
  for (const char* name : {"x", "y", "z", "b"}) server.apply(Kind::SetJob, set_job(name));
  const auto commands = whole_restore(7, pages_of(source.store));
  for (const raft::Command& command : commands) {
    EXPECT_EQ(server.names(), (std::vector<std::string>{"b", "x", "y", "z"}));
    EXPECT_EQ(server.replaced(), 0);
    const auto outcome = server.apply(command);
    EXPECT_EQ(outcome.code, ErrorCode::Ok) << outcome.message;
  }
  EXPECT_EQ(server.replaced(), 1);
  EXPECT_EQ(server.names(), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(server.job("a").uid, 1U);
  EXPECT_EQ(server.job("a").success_count, 1);
  EXPECT_EQ(list_executions(server.reader(), server.job("a"), 9)->size(), 1U);
  EXPECT_EQ(list_open_work(server.reader())->decided_until, at(kStart + 500));
  EXPECT_TRUE(check_state(server.reader(), TimeZone::local())->problems.empty());
  // Uids of neither state are given again; four were given here.
  EXPECT_EQ(server.apply(Kind::SetJob, set_job("new")), ErrorCode::Ok);
  EXPECT_EQ(server.job("new").uid, 5U);
}

TEST(ApplyRestore, runs_under_way_in_the_snapshot_end_as_lost_and_leave_their_slot) {
  Bench source;
  auto definition = job_named("a");
  definition.set_concurrency("forbid");
  definition.set_retries(1);
  source.set_job(definition);
  auto child = job_named("child", "a");
  child.set_on_parent("always");
  source.set_job(child);
  source.launch("a", 10, {"n1", "n2"});
  source.finish("a", 10, false, "n1");  // Its retry waits.
  Server server;
  for (const raft::Command& command : whole_restore(7, pages_of(source.store)))
    EXPECT_EQ(server.apply(command).code, ErrorCode::Ok);
  EXPECT_TRUE(list_open_work(server.reader())->groups.empty());
  EXPECT_TRUE(list_open_work(server.reader())->follow_ups.empty());
  const model::Job job = server.job("a");
  EXPECT_EQ(job.open_groups, 0U);
  EXPECT_EQ(job.status, "failed");
  EXPECT_EQ(job.error_count, 2);
  const auto executions = *list_executions(server.reader(), job, 9);
  ASSERT_EQ(executions.size(), 2U);
  EXPECT_FALSE(executions[0].lost);
  EXPECT_TRUE(executions[1].lost);
  // The node had it all the time.
  EXPECT_EQ(server.apply(Kind::Done, source.done_of("a", 10, true, "n2")), ErrorCode::Ok);
  EXPECT_EQ(server.job("a").error_count, 1);
  EXPECT_EQ(server.job("a").success_count, 1);
  // Of runs that the snapshot does not know nothing is left to do.
  EXPECT_EQ(server.apply(Kind::Done, source.done_of("a", 99, true)), ErrorCode::Ok);
  EXPECT_EQ(server.job("a").success_count, 1);
}

TEST(ApplyRestore, what_was_planned_with_the_old_state_is_refused) {
  Bench source;
  source.set_job(job_named("a"));
  source.aim_at("a", 10);
  const auto launch = source.launch_of("a", 10);
  Server server;
  for (const raft::Command& command : whole_restore(7, pages_of(source.store)))
    server.apply(command);
  EXPECT_EQ(model::get_time(launch.instant()), server.job("a").next);
  EXPECT_EQ(server.apply(Kind::Launch, launch), ErrorCode::Conflict);
}

TEST(ApplyRestore, each_step_may_be_repeated_and_none_left_out) {
  Bench source;
  for (const char* name : {"a", "b", "c"}) source.set_job(job_named(name));
  const auto pages = pages_of(source.store);
  ASSERT_GT(pages.size(), 2U);
  Server server;
  EXPECT_EQ(server.apply(Kind::RestoreRows, rows(7, 1, pages[0])), ErrorCode::Conflict);
  EXPECT_EQ(server.apply(Kind::BeginRestore, begin(0)), ErrorCode::InvalidArgument);
  EXPECT_EQ(server.apply(Kind::BeginRestore, begin(7)), ErrorCode::Ok);
  EXPECT_EQ(server.apply(Kind::RestoreRows, rows(7, 2, pages[1])), ErrorCode::Conflict);
  for (const raft::Command& command : whole_restore(7, pages)) {
    EXPECT_EQ(server.apply(command).code, ErrorCode::Ok);
    EXPECT_EQ(server.apply(command).code, ErrorCode::Ok);
  }
  // Whoever did not hear of the end asks for it again.
  EXPECT_EQ(server.apply(Kind::SettleRestore, settle(7)), ErrorCode::Ok);
  EXPECT_EQ(server.apply(Kind::FinishRestore, finish(7, pages.size())), ErrorCode::Ok);
  EXPECT_EQ(server.replaced(), 1);
  EXPECT_EQ(server.names(), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(server.apply(Kind::BeginRestore, begin(7)), ErrorCode::Conflict);
}

TEST(ApplyRestore, a_restore_that_another_one_overtakes_or_that_is_given_up_ends) {
  Server server;
  server.apply(Kind::BeginRestore, begin(7));
  server.apply(Kind::BeginRestore, begin(8));
  EXPECT_EQ(server.apply(Kind::FinishRestore, finish(7, 0)), ErrorCode::Conflict);
  store::GiveUpRestoreCommand give_up;
  give_up.set_id(8);
  EXPECT_EQ(server.apply(Kind::GiveUpRestore, give_up), ErrorCode::Ok);
  EXPECT_EQ(server.apply(Kind::FinishRestore, finish(8, 0)), ErrorCode::Conflict);
  EXPECT_EQ(read_restore(server.reader())->doomed_size(), 2);
  EXPECT_EQ(server.replaced(), 0);
}

TEST(ApplyRestore, rows_that_the_state_machine_could_stumble_over_are_refused) {
  store::JobDefinition far;
  far.set_name("a");
  far.set_uid(std::uint64_t{1} << 63);
  store::JobDefinition other;
  other.set_name("b");
  other.set_uid(1);
  store::OpenGroup run;
  run.set_group(6);
  const std::vector<std::pair<std::string, std::string>> bad = {
      {keys::group(1, 5), run.SerializeAsString()},
      {"j/a", far.SerializeAsString()},
      {"j/a", other.SerializeAsString()},
      {"j/a", "\xff"},
      {"s/short", ""},
      {keys::request(1), ""},
      {std::string(keys::kApplied), "12345678"},
      {std::string(keys::kRestore), ""},
      {"", ""},
      {store::in_generation(0, "j/a"), ""},
      {keys::execution(1, 1, "n", 1), "\xff"}};
  Server server;
  server.apply(Kind::BeginRestore, begin(7));
  const auto before = server.memory().rows().size();
  for (const auto& [key, value] : bad) {
    std::string bytes;
    store::append_row(&bytes, key, value);
    EXPECT_EQ(server.apply(Kind::RestoreRows, rows(7, 1, bytes)), ErrorCode::InvalidArgument)
        << key;
  }
  EXPECT_EQ(server.apply(Kind::RestoreRows, rows(7, 1, "cut")), ErrorCode::InvalidArgument);
  EXPECT_EQ(server.memory().rows().size(), before);
}

TEST(ApplyRestore, the_rows_of_before_are_erased_in_pages) {
  Bench source;
  source.set_job(job_named("a"));
  Server server;
  for (int i = 0; i < 3'000; ++i) server.apply(Kind::SetJob, set_job("job" + std::to_string(i)));
  for (const raft::Command& command : whole_restore(7, pages_of(source.store)))
    server.apply(command);
  EXPECT_GT(server.memory().rows().size(), 9'000U);
  store::EraseRowsCommand erase;
  erase.set_generation(0);
  int pages = 0;
  for (store::ProgressAnswer answer; !answer.is_done(); ++pages) {
    ASSERT_LT(pages, 10);
    const auto outcome = server.apply(make_command(Kind::EraseRows, erase));
    ASSERT_TRUE(answer.ParseFromString(outcome.payload));
    erase.set_from(answer.next());
  }
  EXPECT_GE(pages, 3);
  EXPECT_EQ(read_restore(server.reader())->doomed_size(), 0);
  EXPECT_LT(server.memory().rows().size(), 10U);
  EXPECT_EQ(server.names(), std::vector<std::string>{"a"});
  // What counts cannot be erased.
  erase.set_generation(1);
  server.apply(Kind::EraseRows, erase);
  EXPECT_EQ(server.names(), std::vector<std::string>{"a"});
}

TEST(ApplyRestore, a_server_that_crashes_in_between_ends_with_the_same_rows) {
  Bench source;
  for (const char* name : {"a", "b", "c", "d"}) source.set_job(job_named(name));
  source.launch("a", 10);
  source.launch("b", 11);
  std::vector<raft::Command> log = {make_command(Kind::SetJob, set_job("old"))};
  for (const raft::Command& command : whole_restore(7, pages_of(source.store, 2)))
    log.push_back(command);
  log.push_back(make_command(Kind::SetJob, set_job("new")));
  store::EraseRowsCommand erase;
  log.push_back(make_command(Kind::EraseRows, erase));
  Server whole;
  for (const raft::Command& command : log) whole.apply(command);
  for (std::size_t crash_at = 1; crash_at < log.size(); ++crash_at) {
    auto server = std::make_unique<Server>();
    for (std::size_t i = 0; i < crash_at; ++i) {
      if (i == crash_at / 2) {
        ASSERT_TRUE(server->memory().flush());
      }
      server->apply(log[i]);
    }
    server->memory().crash();
    server = std::make_unique<Server>(store::MemoryStore::Rows(server->memory().rows()));
    while (server->index() < log.size()) server->apply(log[server->index()]);
    ASSERT_EQ(server->memory().rows(), whole.memory().rows()) << "crash at " << crash_at;
  }
}

}  // namespace
}  // namespace dkron::state
