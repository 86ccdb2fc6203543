// What saving a job writes, returns and tells the caches.
#include <gmock/gmock.h>

#include "core/state/test_support.h"
#include "core/state/txn.h"

namespace dkron::state::testing_support {
namespace {

// Servers of every release store these bytes for a repeated request.
TEST(SavedJob, the_response_is_the_encoding_of_both_rows) {
  for (const std::size_t size : {0U, 100U, 20'000U}) {
    Bench bench;
    store::SetJobCommand command;
    *command.mutable_definition() = job_named("a");
    command.mutable_definition()->set_displayname(std::string(size, 'x'));
    const std::string response = bench.apply(Kind::SetJob, command).payload;
    store::JobAnswer expected;
    *expected.mutable_definition() = bench.definition("a");
    *expected.mutable_state() = bench.state("a");
    EXPECT_EQ(response, to_row_bytes(expected));
    EXPECT_EQ(*bench.changes_of<JobChanged>().at(0).definition_row,
              to_row_bytes(expected.definition()));
    EXPECT_EQ(count_field(response + response, store::JobAnswer::kStateFieldNumber), 2U);
    EXPECT_EQ(count_field(response.substr(0, response.size() - 1), 1), std::nullopt);
  }
}

TEST(SavedJob, its_rows_are_cached_if_it_is_due_within_an_hour) {
  const auto cached_rows = [](std::int64_t due_in_s) {
    const store::MemoryStore empty;
    store::Overlay batch(empty.reader());
    Changes changes;
    Txn txn(batch, 1, changes);
    store::SetJobCommand command;
    *command.mutable_definition() = job_named("a");
    model::set_time(command.mutable_now(), at(kStart));
    model::set_time(command.mutable_next(), at(kStart + due_in_s));
    const raft::Command save = make_command(Kind::SetJob, command);
    EXPECT_TRUE(apply_command(txn, {save.kind, save.version, 0, save.payload}));
    return batch.expected_reads();
  };
  EXPECT_THAT(cached_rows(3'600), testing::ElementsAre("j/a", store::keys::state(1)));
  EXPECT_THAT(cached_rows(3'601), testing::IsEmpty());
}

}  // namespace
}  // namespace dkron::state::testing_support
