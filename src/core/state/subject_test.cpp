#include "core/state/subject.h"

#include <gmock/gmock.h>

#include <fstream>
#include <set>

#include "core/state/command_teller.h"
#include "core/state/invariants.h"
#include "core/state/subject_builder.h"
#include "core/state/test_commands.h"
#include "core/state/test_support.h"
#include "lib/base/test_seed.h"
#include "lib/base/test_source_path.h"
#include "secrets.pb.h"
#include "security.pb.h"
#include "storage/store/generations.h"

namespace dkron::state {
namespace {

// C++ cannot list the values of an enum, so this reads them from the header.
std::map<std::string, Kind> read_declared_kinds() {
  std::ifstream header(source_path("src/core/state/commands.h"));
  std::map<std::string, Kind> kinds;
  std::string name, equals;
  while (header >> name && name != "enum") continue;
  header.ignore(100, '{');
  for (int number = 0; header >> name >> equals >> number; header.ignore(100, '\n'))
    kinds[name] = static_cast<Kind>(number);
  return kinds;
}

TEST(Subjects, every_command_kind_belongs_to_one) {
  std::map<std::string, Kind> listed;
  for (const Subject& subject : subjects()) {
    for (const CommandInfo& info : subject.commands) listed.emplace(info.name, info.kind);
  }
  EXPECT_EQ(listed, read_declared_kinds());
}

TEST(Subjects, a_key_belongs_to_its_longest_prefix) {
  EXPECT_EQ(find_row_kind("t/p/ops")->prefix, "t/p/");
  EXPECT_EQ(find_row_kind("t/state")->prefix, "t/");
  EXPECT_EQ(find_row_kind("v/!usage")->content, nullptr);
  for (const char* unknown : {"", "j", "A/1", "m/clusters", "m/new", "z/1"})
    EXPECT_EQ(find_row_kind(unknown), nullptr) << unknown;
  // The store shares these prefixes among generations, so a restore cannot replace their rows.
  for (const RowKind* kind : row_kinds()) {
    const bool is_shared = std::string_view("mqr").find(kind->prefix[0]) != std::string_view::npos;
    EXPECT_EQ(kind->restore == Restore::NotArchived,
              is_shared && kind->prefix != store::keys::kCluster)
        << kind->prefix;
  }
}

TEST(Subjects, objects_are_compared_without_their_secrets) {
  store::Secret secret;
  secret.mutable_value()->set_ciphertext("hidden");
  store::AclToken token;
  token.set_secret_hash("hidden");
  EXPECT_EQ(find_row_kind("v/a")->content(secret.SerializeAsString()), "");
  const std::string content = find_row_kind("t/t/a")->content(token.SerializeAsString());
  EXPECT_EQ(content.find("hidden"), std::string::npos);
  EXPECT_NE(content, find_row_kind("t/t/a")->content(""));
}

TEST(Subjects, every_object_can_be_named_and_copied) {
  for (const RowKind* kind : object_kinds()) {
    EXPECT_FALSE(kind->json_name.empty()) << kind->prefix;
    EXPECT_EQ(kind->copy == nullptr, kind->prefix == "j/") << kind->prefix;
  }
}

// A row whose prefix belongs to no subject is a violation too. ROUNDS=n makes the search longer.
TEST(Invariants, hold_after_random_commands_of_every_kind) {
  const char* rounds = std::getenv("ROUNDS");
  std::set<std::uint16_t> kinds;
  for (std::uint64_t round = 0; round < (rounds != nullptr ? std::stoul(rounds) : 30); ++round) {
    const auto store = store::with_generations(std::make_unique<store::MemoryStore>()).value();
    const auto machine = Machine::open(*store, [](const Changes&, std::uint64_t) {}).value();
    testing_support::RandomCommands commands(store->reader(), test_seed() + round,
                                             kMaxClusterVersion, kMaxClusterVersion);
    for (std::uint64_t index = 1; index <= 400; ++index) {
      const auto entry = commands.next_entry();
      CommandTeller teller(&store->reader(), CommandTeller::State::Before);
      std::vector<raft::CommandView> views;
      std::string described;
      for (const raft::Command& command : entry) {
        views.push_back({command.kind, command.version, command.request_id, command.payload});
        described += "; " + teller.tell(views.back());
        kinds.insert(command.kind);
      }
      ASSERT_TRUE(machine->apply(index, views));
      machine->publish();
      ASSERT_THAT(check_invariants(store->reader()).value(), testing::IsEmpty())
          << "SEED=" << test_seed() + round << ", entry " << index << described;
    }
  }
  EXPECT_EQ(kinds.size(), read_declared_kinds().size()) << "RandomCommands lacks a kind";
}

// The violations after `damage` has changed a job with one finished and one open run.
std::string violations_after(const std::function<void(store::Batch&, store::JobState&)>& damage) {
  testing_support::Bench bench;
  bench.set_job(testing_support::job_named("a"));
  bench.launch("a", 1);
  bench.finish("a", 1, true);
  bench.launch("a", 2);
  store::JobState state = bench.state("a");
  damage(bench.store.batch(), state);
  bench.store.batch().put(store::keys::state(1), to_row_bytes(state));
  return testing::PrintToString(check_invariants(bench.store.batch()).value());
}

TEST(Invariants, name_what_is_wrong) {
  using testing::HasSubstr;
  EXPECT_EQ(violations_after([](auto&, auto&) {}), "{}");
  EXPECT_THAT(violations_after([](auto&, auto& job) { job.set_open_groups(0); }),
              HasSubstr("job a: the number of runs in progress is 1, but is recorded as 0"));
  EXPECT_THAT(violations_after([](auto&, auto& job) { job.clear_last_instant(); }),
              HasSubstr("can be launched again"));
  EXPECT_THAT(violations_after([](auto&, auto& job) { job.clear_last_fence(); }),
              HasSubstr("fence"));
  EXPECT_THAT(violations_after([](auto&, auto& job) { job.add_dependent_jobs("b"); }),
              HasSubstr("lists a child"));
  EXPECT_THAT(violations_after(
                  [](auto& rows, auto&) { rows.put(store::keys::execution(1, 2, "n1", 1), ""); }),
              HasSubstr("has a result is open again"));
  EXPECT_THAT(violations_after([](auto& rows, auto&) { rows.put("t/h/1", "gone"); }),
              HasSubstr("token hashes"));
  EXPECT_THAT(violations_after([](auto& rows, auto&) { rows.put("m/new", ""); }),
              HasSubstr("cannot be decoded"));
}

TEST(ClientWrite, an_unknown_field_is_refused_at_any_depth) {
  constexpr int kPlaces = 4;
  for (int place = 0; place <= kPlaces; ++place) {
    store::SetJobCommand command;
    store::JobDefinition& job = *command.mutable_definition();
    const std::array<google::protobuf::Message*, kPlaces> parts{&command, &job, job.add_needs(),
                                                                &(*job.mutable_inputs())["a"]};
    if (place < kPlaces) {
      ASSERT_TRUE(parts.at(place)->MergeFromString(join_fields({{999, "new"}})));
    }
    store::SetJobCommand parsed;
    EXPECT_EQ(parse_client_write(to_row_bytes(command), &parsed).has_value(), place == kPlaces);
  }
}

}  // namespace
}  // namespace dkron::state
