#include "lib/telemetry/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::telemetry {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Metrics, shows_a_counter_with_zero_from_its_declaration_on) {
  Metrics metrics;
  const Counter counter = metrics.counter("dkron_things", "Things.");
  EXPECT_THAT(metrics.text(), HasSubstr("# TYPE dkron_things counter\ndkron_things 0\n"));
  counter.add();
  counter.add(2);
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_things 3\n"));
}

TEST(Metrics, gives_the_same_instrument_for_the_same_name_and_labels) {
  Metrics metrics;
  metrics.counter("dkron_skips", "Skips.", {{"reason", "overload"}}).add();
  metrics.counter("dkron_skips", "Skips.", {{"reason", "overload"}}).add();
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_skips{reason=\"overload\"} 2\n"));
}

TEST(Metrics, series_can_be_kept_out_of_the_readings) {
  Metrics metrics;
  const Series series{
      .name = "dkron.runs", .help = "", .label = "job_name", .by_label = {{"b", 1}}};
  metrics.add_series([&series] { return std::vector{series}; }, Metrics::Shown::OnlyInText);
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_runs{job_name=\"b\"} 1\n"));
  EXPECT_TRUE(metrics.take_readings().empty());
}

TEST(Metrics, refreshes_gauges_before_each_text) {
  Metrics metrics;
  const Gauge gauge = metrics.gauge("dkron_now", "Now.");
  int calls = 0;
  metrics.on_collect([&] { gauge.set(++calls); });
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_now 1\n"));
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_now 2\n"));
}

TEST(Metrics, shows_quantiles_of_what_was_timed) {
  Metrics metrics;
  const Timer timer = metrics.timer("dkron.work");
  EXPECT_THAT(metrics.text(), HasSubstr("dkron_work_count 0\n"));
  for (int i = 1; i <= 2000; ++i) timer.observe(milliseconds(i));
  metrics.timer("dkron.work").observe(milliseconds(2001));
  const std::string text = metrics.text();
  EXPECT_THAT(text, HasSubstr("# TYPE dkron_work summary\n"));
  EXPECT_THAT(text, HasSubstr("dkron_work_count 2001\n"));
  EXPECT_THAT(text, HasSubstr("dkron_work{quantile=\"0.5\"} 1490\n"));  // Of the newest ones.
}

TEST(Metrics, times_by_label_are_one_family) {
  Metrics metrics;
  metrics.timer("dkron.call", {{"peer", "a"}}).observe(milliseconds(3));
  metrics.timer("dkron.call", {{"peer", "b"}}).sample(0.5);
  metrics.timer("dkron.call.a").observe(milliseconds(3));
  const std::string text = metrics.text();
  EXPECT_THAT(text, HasSubstr("dkron_call_sum{peer=\"a\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("dkron_call_sum{peer=\"b\"} 0.5\n"));
  EXPECT_THAT(text, HasSubstr("dkron_call_a_sum 3\n"));
  const std::string head = "# TYPE dkron_call summary\n";
  EXPECT_EQ(text.find(head), text.rfind(head));
}

TEST(Metrics, takes_any_word_for_a_name) {
  Metrics metrics;
  metrics.counter("dkron.events.a\xC3\xBC{b}\n").add();
  EXPECT_THAT(metrics.text(), HasSubstr("\ndkron_events_a___b__ 1\n"));
}

TEST(Metrics, shows_series_that_come_and_go) {
  Metrics metrics;
  std::vector<Series> series{{Reading::Kind::Counter, "dkron.job.done", "", {{{{"job", "a"}}, 2}}},
                             {Reading::Kind::Gauge, "dkron.job.bytes", "Bytes.", {}}};
  metrics.add_series([&] { return series; });
  std::string text = metrics.text();
  EXPECT_THAT(text, HasSubstr("# TYPE dkron_job_done counter\ndkron_job_done{job=\"a\"} 2\n"));
  EXPECT_THAT(text, Not(HasSubstr("dkron_job_bytes")));
  series = {{Reading::Kind::Gauge, "dkron.job.bytes", "Bytes.", {{{{"job", "b"}}, 7}}}};
  text = metrics.text();
  EXPECT_THAT(text, HasSubstr("# HELP dkron_job_bytes Bytes.\n"));
  EXPECT_THAT(text, HasSubstr("dkron_job_bytes{job=\"b\"} 7\n"));
  EXPECT_THAT(text, Not(HasSubstr("dkron_job_done{")));
}

TEST(Metrics, counts_into_buckets) {
  Metrics metrics;
  const Histogram lag = metrics.histogram("dkron_lag_seconds", "Lag.", {0.1, 1});
  lag.observe(0.05);
  lag.observe(5);
  const std::string text = metrics.text();
  EXPECT_THAT(text, HasSubstr("dkron_lag_seconds_bucket{le=\"0.1\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("dkron_lag_seconds_bucket{le=\"+Inf\"} 2\n"));
}

TEST(Metrics, describes_the_process) {
  Metrics metrics;
  add_process_metrics(metrics);
  const std::string text = metrics.text();
  EXPECT_THAT(text, HasSubstr("process_resident_memory_bytes "));
  EXPECT_THAT(text, Not(HasSubstr("process_open_fds 0\n")));
}

}  // namespace
}  // namespace dkron::telemetry
