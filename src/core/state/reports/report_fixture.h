// A test fixture for a takeover, and for what the old site then reports.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/state/cluster/run_reports.h"
#include "core/state/command_table.h"
#include "core/state/reports/fenced_report.h"
#include "core/state/reports/journal_report.h"
#include "core/state/reports/undecided.h"
#include "core/state/runs/late_fixture.h"
#include "core/state/views.h"
#include "lib/base/checksum.h"

namespace dkron::state::testing_support {

// `bench_` is the old site until take_over(), and then the standby, whose state ends at cut().
class ReportFixture : public LateFixture {
 protected:
  ReportFixture() {
    bench_.set_job(job_);
    store::UpdateRegionsCommand regions;
    regions.set_leader_region("east");
    for (const char* name : {"east", "west"}) {
      auto& server = *regions.add_servers();
      server.set_name(name);
      server.set_region(name);
    }
    bench_.apply(Kind::UpdateRegions, regions);
  }

  void cut() { ASSERT_TRUE(bench_.store.flush()); }
  void take_over(const std::string& survivor = "west") {
    fenced_ = bench_.store.snapshot();
    bench_.store.crash();
    bench_.restart();
    store::RecordRecoveryCommand record;
    record.mutable_recovery()->set_node(survivor);
    model::set_time(record.mutable_recovery()->mutable_at(), at(kStart + 15));
    bench_.apply(Kind::RecordRecovery, record);
    bench_.apply(make_pause_command(at(kStart + 15), "ann"));
  }
  template <class Command>
  std::string submit(Kind kind, Command command) {
    const auto prepared = find_command(kind)->prepare({reader(), later_, TimeZone::utc(), "ann"},
                                                      command.SerializeAsString());
    EXPECT_TRUE(command.ParseFromString(prepared.value()));
    const auto outcome = bench_.apply(kind, command);
    EXPECT_EQ(outcome.code, ErrorCode::Ok) << outcome.message;
    return outcome.payload;
  }
  void report(const std::string& server = "e1") {
    FencedReport pages(*fenced_, 0);
    for (store::ReportRunsCommand page; !page.is_last();) {
      page = pages.next_page().value();
      page.set_reporter(server);
      page.set_is_fenced_server(true);
      for (const char* voter : {"e1", "e2", "e3"}) page.add_voters(voter);
      submit(Kind::ReportRuns, page);
    }
  }
  void report_journal(const std::vector<model::KnownRun>& runs) {
    const auto pages = plan_journal_report(reader(), "n1", runs, later_).value();
    for (const auto& page : pages) bench_.apply(Kind::ReportRuns, page);
  }
  model::KnownRun success_at(std::int64_t second) const {
    const Instant time = at(kStart + second);
    return {{uid(), group_at(second), 1}, checksum64("a"), time, {}, time, time, 0, true};
  }
  void succeed(std::int64_t first, std::int64_t last) {
    for (std::int64_t second = first; second <= last; ++second) {
      launch(second);
      end(End::Success);
    }
  }
  void lose_record(std::int64_t first, std::int64_t last,
                   store::LedgerRow::Reason reason = store::LedgerRow::FAILOVER) {
    bench_.aim_at("a", first);
    store::MissCommand miss;
    miss.set_uid(uid());
    miss.set_schedule_revision(bench_.definition("a").schedule_revision());
    model::set_time(miss.mutable_first(), at(kStart + first));
    model::set_time(miss.mutable_last(), at(kStart + last));
    miss.set_count(static_cast<std::uint32_t>(last - first + 1));
    miss.set_reason(reason);
    ASSERT_EQ(bench_.apply(Kind::Miss, miss).code, ErrorCode::Ok);
  }
  std::uint64_t dismiss(std::int64_t from, std::int64_t to) {
    store::DismissTimesCommand command;
    command.set_name("a");
    model::set_time(command.mutable_from(), at(kStart + from));
    model::set_time(command.mutable_to(), at(kStart + to));
    store::DismissTimesAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(submit(Kind::DismissTimes, command)));
    return answer.count();
  }
  std::uint64_t undecided_times() {
    const model::Job job = require_job(reader(), job_.name()).value();
    std::uint64_t times = 0;
    for (const UndecidedRange& range :
         list_undecided(reader(), job, Instant(), std::max(later_, job.last_instant),
                        TimeZone::utc())
             .value())
      times += range.count;
    return times;
  }
  bool awaits_reports() { return awaits_run_reports(reader()).value(); }

  const Instant later_ = at(kStart + 20'000);
  store::JobDefinition job_ = job_named("a");
  std::unique_ptr<store::Reader> fenced_;
};

}  // namespace dkron::state::testing_support
