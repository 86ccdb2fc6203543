// Replays the logs in testdata/, each of which a release has applied, and compares this build with
// that release after every entry. Servers of both builds must agree during a rolling upgrade.
//
// A log is a series of records in the format of store/row_bytes.h. A command has its kind and
// request ID as the key. A record with an empty key ends an entry, and holds the checksums of its
// outcomes, of the kinds of changes that it published, and of all rows.
#include <fstream>
#include <set>

#include "alerts.pb.h"
#include "core/state/test_commands.h"
#include "core/state/test_support.h"
#include "core/state/typed_rows.h"
#include "history.pb.h"
#include "lib/base/checksum.h"
#include "lib/base/test_source_path.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {
namespace {

class LogReplica {
 public:
  const store::Reader& reader() const { return store_->reader(); }

  // Returns the checksums.
  std::string apply(const std::vector<raft::Command>& entry) {
    std::vector<raft::CommandView> views;
    views.reserve(entry.size());
    for (const raft::Command& c : entry)
      views.push_back({c.kind, c.version, c.request_id, c.payload});
    const auto outcomes = machine_->apply(machine_->applied_index() + 1, views).value();
    changes_.clear();
    machine_->publish();
    Checksum64 results, rows;
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      if (outcomes[i].code == ErrorCode::Ok) accepted_kinds.insert(entry[i].kind);
      results.add(std::string(to_string(outcomes[i].code)) + outcomes[i].message +
                  outcomes[i].payload);
    }
    for (const auto& [key, value] : disk_->rows()) {
      rows.add(key);
      rows.add(value);
    }
    std::string sums;
    for (const std::uint64_t sum : {results.value(), checksum64(changes_), rows.value()})
      store::keys::append_u64(&sums, sum);
    return sums;
  }

  std::set<std::uint16_t> accepted_kinds;

 private:
  std::string changes_;
  store::MemoryStore* disk_ = new store::MemoryStore;  // Owned by store_.
  std::unique_ptr<store::Store> store_ =
      store::with_generations(std::unique_ptr<store::Store>(disk_)).value();
  std::unique_ptr<Machine> machine_ =
      Machine::open(*store_, [this](const Changes& changes, std::uint64_t) {
        // New kinds of change come before StateReplaced, which the recording knows by this number.
        constexpr std::size_t kStateReplaced = 22;
        for (const Change& change : changes) {
          // It follows from the others. The leaders of these releases derived it themselves.
          if (std::holds_alternative<NotificationRaised>(change)) continue;
          changes_ += static_cast<char>(
              std::holds_alternative<StateReplaced>(change) ? kStateReplaced : change.index());
        }
      }).value();
};

void record_entry(const std::vector<raft::Command>& entry, LogReplica* replica, std::string* log) {
  for (const raft::Command& command : entry) {
    std::string key(1, static_cast<char>(command.kind));
    if (command.request_id != 0) store::keys::append_u64(&key, command.request_id);
    store::append_row(log, key, command.payload);
  }
  store::append_row(log, "", replica->apply(entry));
}

// Only a pipeline with more steps than one entry may change accepts AdvancePipeline. The random
// commands make none that wide.
void record_wide_pipeline(LogReplica* replica, std::string* log) {
  constexpr int kWideSteps = 300;
  constexpr std::int64_t kStartSeconds = 1'790'000'000;  // After all random commands.
  const auto make = [](Kind kind, auto command) {
    command.mutable_now()->set_seconds(kStartSeconds);
    return make_command(kind, command);
  };
  std::vector<raft::Command> saves;
  for (int step = 0; step <= kWideSteps; ++step) {
    store::SetJobCommand save;
    save.mutable_definition()->set_name("wide" + std::to_string(step));
    if (step > 0) save.mutable_definition()->set_parent_job("wide0");
    saves.push_back(make(Kind::SetJob, save));
  }
  record_entry(saves, replica, log);

  store::ManualRunCommand run;
  run.set_name("wide0");
  run.set_group(kStartSeconds * 1'000'000'000);
  run.add_targets("wide-node");
  store::DoneCommand failure;
  failure.set_uid(read_message<store::JobDefinition>(replica->reader(), "j/wide0").value().uid());
  failure.set_group(run.group());
  failure.set_node("wide-node");
  failure.set_attempt(1);
  failure.mutable_finished_at()->set_seconds(kStartSeconds);
  record_entry({make(Kind::ManualRun, run), make(Kind::Done, failure)}, replica, log);

  const auto follow_ups = list_messages<store::FollowUp>(replica->reader(), "f/").value();
  for (const store::FollowUp& follow_up : follow_ups) {
    if (follow_up.root().uid() != failure.uid()) continue;
    store::AdvancePipelineCommand advance;
    advance.set_uid(follow_up.uid());
    advance.set_number(follow_up.group());
    record_entry({make(Kind::AdvancePipeline, advance)}, replica, log);
  }
}

// The random commands only guess the ID of a silence.
void record_deleted_silence(LogReplica* replica, std::string* log) {
  record_entry({make_command(Kind::AddSilence, store::Silence())}, replica, log);
  const auto silences = read_message<store::Silences>(replica->reader(), "m/alerts/silences");
  store::DeleteSilenceCommand deletion;
  deletion.set_id(silences.value().list(0).id());
  record_entry({make_command(Kind::DeleteSilence, deletion)}, replica, log);
}

// The logs of earlier releases cover the earlier cluster versions.
void record_log(const Path& file) {
  LogReplica replica;
  testing_support::RandomCommands commands(replica.reader(), 1, kMaxClusterVersion - 1,
                                           kMaxClusterVersion);
  std::string log;
  for (int count = 0; count < 3'000; ++count) record_entry(commands.next_entry(), &replica, &log);
  record_wide_pipeline(&replica, &log);
  record_deleted_silence(&replica, &log);
  std::ofstream(file, std::ios::binary) << log;
}

void replay_log(const std::string& release, std::size_t command_kinds) {
  const Path file = source_path("src/core/state/testdata") / (release + ".entries");
  const char* to_record = std::getenv("DKRON_RECORD_LOG");
  if (to_record != nullptr && to_record == release) record_log(file);
  const std::string log = read_file(file, 1 << 24).value();
  LogReplica replica;
  std::vector<raft::Command> entry;
  std::uint64_t index = 0;
  for (std::string_view rest = log, key, value; !rest.empty();) {
    ASSERT_TRUE(store::take_row(&rest, &key, &value));
    if (!key.empty()) {
      entry.push_back({static_cast<std::uint8_t>(key[0]), kCommandVersion,
                       store::keys::read_u64(key.substr(1)), std::string(value)});
      continue;
    }
    const std::string sums = replica.apply(std::exchange(entry, {}));
    ++index;
    ASSERT_EQ(sums.substr(0, 8), value.substr(0, 8)) << "the outcomes of entry " << index;
    ASSERT_EQ(sums.substr(8, 8), value.substr(8, 8)) << "the changes of entry " << index;
    ASSERT_EQ(sums.substr(16), value.substr(16)) << "the rows after entry " << index;
  }
  EXPECT_EQ(replica.accepted_kinds.size(), command_kinds);
}

TEST(RecordedLog, every_kind_of_command_gives_the_rows_of_release_1_0_0) {
  replay_log("1.0.0", 45);
}

TEST(RecordedLog, every_kind_of_command_gives_the_rows_of_release_1_1_0) {
  replay_log("1.1.0", 61);
}

TEST(RecordedLog, every_kind_of_command_gives_the_rows_of_release_1_2_0) {
  replay_log("1.2.0", 78);
}

TEST(RecordedLog, every_kind_of_command_gives_the_rows_of_release_1_3_0) {
  replay_log("1.3.0", 90);
}

}  // namespace
}  // namespace dkron::state
