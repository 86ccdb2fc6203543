#include "incidents/record.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace dkron::sim {
namespace {

// All times are seconds.
class ReportedIncidents : public testing::Test {
 protected:
  static Instant time_of(int second) { return Instant::from_unix(1'800'000'000 + second); }
  void add_problem(const std::string& key, int from, int to) {
    for (int second = from; second < to; ++second) problems_[second].insert(key);
  }
  void add_outage(int from, int to) {
    add_problem("outage", from, to);
    record_.on_new_leader(time_of(to));
  }
  void add_incident(const std::string& key, int from, int to) {
    for (const int second : {from, to}) {
      store::AlertMessage message;
      message.set_id(key + std::to_string(second));
      message.set_key("cluster/" + key);
      message.set_title("title");
      message.set_at_ns(time_of(second).unix_nanos());
      message.set_state(second == from ? store::AlertMessage::OPEN : store::AlertMessage::RESOLVED);
      record_.on_accepted(message);
    }
  }
  // A pause costs the job some work, and the job has failed again when that is dismissed at 300.
  void add_failure_after_pause() {
    add_problem("scheduler_paused", 0, 100);
    add_problem("job/export", 100, 500);
    add_incident("scheduler_paused", 30, 299);
  }
  [[noreturn]] void check() {
    for (int second = 0; second < 2'000; ++second)
      record_.observe(time_of(second), problems_[second], {});
    record_.check_end();
    std::_Exit(0);
  }

  IncidentRecord record_;
  std::map<int, std::set<std::string>> problems_;
};

TEST_F(ReportedIncidents, an_outage_can_wait_for_a_leader_that_lasts) {
  add_outage(0, 100);
  add_outage(110, 800);
  add_incident("outage", 820, 900);
  EXPECT_EXIT(check(), testing::ExitedWithCode(0), "");
}

TEST_F(ReportedIncidents, an_outage_that_a_lasting_leader_has_not_reported_is_a_fault) {
  add_outage(0, 100);
  add_outage(200, 800);
  add_incident("outage", 820, 900);
  EXPECT_EXIT(check(), testing::ExitedWithCode(1), "is never reported");
}

TEST_F(ReportedIncidents, a_job_can_get_its_own_a_few_seconds_after_a_shared_one) {
  add_failure_after_pause();
  add_incident("job/export", 305, 510);
  EXPECT_EXIT(check(), testing::ExitedWithCode(0), "");
}

TEST_F(ReportedIncidents, a_longer_gap_after_a_shared_one_is_a_fault) {
  add_failure_after_pause();
  add_incident("job/export", 320, 510);
  EXPECT_EXIT(check(), testing::ExitedWithCode(1), "but has no incident");
}

}  // namespace
}  // namespace dkron::sim
