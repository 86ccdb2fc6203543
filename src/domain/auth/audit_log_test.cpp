#include "domain/auth/audit_log.h"

#include <gmock/gmock.h>

#include "lib/base/test_directory.h"
#include "lib/net/loop.h"
#include "security.pb.h"

namespace dkron::auth {
namespace {

class AuditLogTest : public testing::Test {
 protected:
  AuditLogTest() { restart(); }
  void restart() {
    log_.emplace(loop_, clock_, AuditLog::Options{true, "s1", spool_, lines_});
    ASSERT_TRUE(log_->open());
  }
  // Commits batches until one has a record with that action.
  store::AuditBatch replicate_until(const std::string& action) {
    store::AuditBatch committed;
    log_->replicate_with([&](const std::string& payload, const auto& done) {
      committed.MergeFromString(payload);
      done(true);
      if (committed.records().rbegin()->action() == action) loop_.stop();
    });
    loop_.run();
    return committed;
  }

  testing_support::TemporaryDirectory directory_;
  const Path spool_ = directory_.path() / "spool";
  const Path lines_ = directory_.path() / "lines";
  net::Loop loop_;
  ManualClock clock_{Instant::from_unix(1'780'000'000)};
  std::optional<AuditLog> log_;
};

TEST_F(AuditLogTest, records_survive_restarts_and_a_torn_spool_until_they_are_committed) {
  log_->record({.action = "first"});
  log_.reset();
  ASSERT_TRUE(write_file(spool_, *read_file(spool_, 1'000) + "\x40\x01"));
  restart();
  log_->record({.action = "second"});
  restart();
  const store::AuditBatch committed = replicate_until("second");
  ASSERT_EQ(committed.records_size(), 2);
  EXPECT_EQ(committed.records(0).action(), "first");
  restart();
  EXPECT_EQ(log_->pending().records_size(), 0);
}

TEST_F(AuditLogTest, a_flood_of_denials_is_counted_and_displaces_no_write) {
  for (int i = 0; i < AuditLog::kFloodBurst + 7; ++i)
    log_->record({.action = "denial", .outcome = AuditOutcome::Denied});
  log_->record({.action = "write"});
  const store::AuditBatch committed = replicate_until("records omitted");
  ASSERT_EQ(committed.records_size(), AuditLog::kFloodBurst + 2);
  EXPECT_EQ(committed.records(AuditLog::kFloodBurst).action(), "write");
  EXPECT_THAT(committed.records().rbegin()->detail(), testing::StartsWith("7 more denied"));
}

TEST_F(AuditLogTest, a_clients_text_stays_on_one_bounded_line) {
  log_->record({.address = "10.0.0.1:5", .action = "GET /\n\xff" + std::string(5'000, 'x')});
  log_.reset();
  const std::string text = read_file(lines_, 1'000).value();
  EXPECT_EQ(std::ranges::count(text, '\n'), 1);
  EXPECT_THAT(text, testing::HasSubstr(R"("address":"10.0.0.1","server":"s1")"));
}

TEST_F(AuditLogTest, a_long_list_of_names_continues_in_further_records) {
  AuditEvent event{.action = "restore", .detail = "stored"};
  for (std::size_t i = 0; i < kAuditNamesLimit + 5; ++i)
    event.names.push_back("job-" + std::to_string(i));
  log_->record(event);
  const auto& records = log_->pending().records();
  EXPECT_THAT(records.begin()->detail(), testing::StartsWith("stored: job-0, job-1, "));
  EXPECT_THAT(records.rbegin()->detail(), testing::EndsWith("and 5 more"));
  for (const char* name : {"job-0", "job-99", "job-999"})
    EXPECT_EQ(std::ranges::count_if(records, [name](auto& one) { return is_about(one, name); }), 1);
}

}  // namespace
}  // namespace dkron::auth
