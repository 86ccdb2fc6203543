// A leader whose jobs have deadlines, and the reports that it has published.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/runner/deadlines/deadline_list.h"
#include "core/runner/pipeline_fixture.h"
#include "security.pb.h"

namespace dkron::runner::testing_support {

// The root "a" is due at the seconds 100, 200 and so on.
class Deadlines : public PipelineFixture {
 protected:
  using PipelineFixture::PipelineFixture;

  void root(const std::string& fields = "", std::int64_t first = 100,
            const std::string& schedule = "@every 100s") {
    const std::string now = std::to_string(leader_.clock.wall().unix_seconds());
    save("a", fields + " changed_at <seconds: " + now + ">", first, schedule);
  }
  void chain(const std::string& last = "") {
    root();
    step("b", "a");
    step("c", "b", "finish_by: '50s' " + last);
  }
  // Each step of the chain takes ten seconds.
  void run_chain(std::int64_t start) {
    for (const char* job : {"a", "b", "c"}) {
      pass_until(start += 10);
      end(job);
    }
  }
  // "JOB@TIME risk|missed: REASON" for each report.
  Texts reports() const {
    Texts texts;
    for (const state::Alert& alert : published<state::Alert>()) {
      const bool is_missed = alert.news == model::News::DeadlineMissed;
      if (!is_missed && alert.news != model::News::DeadlineAtRisk) continue;
      texts.push_back(alert.job_name + "@" +
                      std::to_string(alert.scheduled_at.unix_seconds() - kStart) +
                      (is_missed ? " missed: " : " risk: ") + alert.reason);
    }
    return texts;
  }
  std::string last_text() const { return published<state::Alert>().back().text; }
  std::string status(const std::string& job) const { return bench_.state(job).deadline_status(); }
  void add_policy(const std::string& rules) {
    apply<store::SetPolicyCommand>(state::Kind::SetPolicy,
                                   "policy <name: 'team' rules: '{\"job\": {" + rules + "}}'>");
  }
  void outage_until(std::int64_t second) {
    step_down();
    leader_.loop.pass(at(kStart + second) - leader_.clock.wall());
    fail_over();
  }
  std::vector<DeadlineView> preview(ForecastOptions::Resume resume) const {
    return list_deadlines(bench_.store.reader(), {{leader_.clock.wall(), {}, resume}, 10, true})
        ->deadlines;
  }
};

}  // namespace dkron::runner::testing_support
