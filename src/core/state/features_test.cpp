#include "core/state/features.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "core/state/command_table.h"
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

raft::Command raise_version(ClusterVersion version) {
  store::SetClusterVersionCommand command;
  command.set_version(version);
  return make_command(Kind::SetClusterVersion, command);
}

TEST(ClusterVersion, rises_never_falls_and_survives_a_restart) {
  testing_support::Bench bench;
  EXPECT_EQ(bench.machine->versions().committed, 1U);
  bench.apply(raise_version(2));
  EXPECT_EQ(bench.machine->versions().committed, 2U);
  bench.apply(raise_version(1));
  EXPECT_TRUE(bench.changes.empty());
  bench.restart();
  EXPECT_EQ(bench.machine->versions().committed, 2U);
}

TEST(ClusterVersion, a_server_stops_at_a_version_that_it_does_not_support) {
  testing_support::Bench bench;
  const auto before = bench.store.rows();
  const auto applied = bench.try_apply({raise_version(kMaxClusterVersion + 1)});
  ASSERT_FALSE(applied);
  EXPECT_EQ(applied.error().code, ErrorCode::Unsupported);
  EXPECT_EQ(bench.store.rows(), before);
}

TEST(ClusterVersion, every_job_field_after_the_first_release_has_a_version) {
  constexpr int kLastFieldOfVersion1 = 51;
  const auto* message = store::JobDefinition::descriptor();
  for (int i = 0; i < message->field_count(); ++i) {
    const auto* field = message->field(i);
    // The leader sets these itself, and only from kSafeDefaultsVersion on.
    if (field->name() == "has_version12_defaults" || field->name() == "cluster_timezone" ||
        field->name() == "disabled_by_file" || field->name() == "dropped_setting" ||
        field->name() == "default_window_ns")
      continue;
    const bool is_listed = std::ranges::any_of(added_job_fields(), [field](const JobField& added) {
      return added.name == field->name() || std::string(added.name) + "_ns" == field->name();
    });
    const bool is_in_gap = field->number() > 40 && field->number() < 50;  // Unused in version 1.
    EXPECT_EQ(is_listed, is_in_gap || field->number() > kLastFieldOfVersion1) << field->name();
  }
}

TEST(ClusterVersion, a_job_needs_the_version_of_the_newest_field_that_it_sets) {
  const std::array fields{
      JobField{"owner", 3, false, [](const model::Job& job) { return !job.owner.empty(); }},
      JobField{"disabled", 2, true, [](const model::Job& job) { return job.disabled; }}};
  model::Job job;
  EXPECT_EQ(requirement_to_save(job, fields).version, 1U);
  job.owner = "me";
  job.disabled = true;
  EXPECT_EQ(requirement_to_save(job, fields).version, 3U);
  EXPECT_EQ(requirement_to_save(job, fields).feature, "the job field \"owner\"");
}

TEST(CommandTable, lets_no_payload_into_the_log_that_a_server_could_misread) {
  testing_support::Bench bench;
  const TimeZone zone = TimeZone::utc();
  const PrepareContext context{bench.store.reader(), Instant(), zone, "me"};
  const CommandInfo& pause = *find_command(Kind::SetPause);
  EXPECT_TRUE(pause.prepare(context, "\x08\x01"));
  EXPECT_FALSE(pause.prepare(context, "\x08")) << "a truncated message";
  EXPECT_FALSE(pause.prepare(context, "\x78\x01")) << "an unknown field";
  EXPECT_FALSE(find_command(Kind::Launch)->is_client_write());
  EXPECT_FALSE(find_command(Kind::SetClusterVersion)->is_client_write());
}

}  // namespace
}  // namespace dkron::state
