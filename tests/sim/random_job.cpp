#include "random_job.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "core/state/features.h"
#include "domain/model/jobs/job_fields.h"
#include "process_values.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

struct Draw {
  Random& random;
  const JobContext& context;
  model::Job job{};

  std::string pick(std::initializer_list<const char*> choices) {
    return choices.begin()[random.below(choices.size())];
  }
  std::uint32_t count(std::uint32_t most) {
    return 1 + static_cast<std::uint32_t>(random.below(most));
  }
  Duration up_to(Duration most) { return any_duration(random, milliseconds(100), most); }
  bool has_cron_schedule() const { return !job.schedule.starts_with('@'); }
  bool is_exclusive() const { return job.concurrency == "forbid" || job.concurrency == "queue"; }
  bool notifies(const char* event) const { return std::ranges::count(job.notify_on, event) > 0; }
};

std::string random_schedule(Draw& d) {
  const Instant soon = (d.context.now + seconds(d.count(120))).floor_seconds();
  const std::uint64_t kind = d.random.below(12);
  if (kind == 0) return "@manually";
  // One in four has passed, or nearly: a new job runs within its window, or is refused.
  if (kind == 1) return "@at " + format_rfc3339(soon - seconds(d.random.below(4) == 0 ? 120 : 0));
  if (kind == 2) return "@after " + format_rfc3339(soon - seconds(20)) + " <PT1M";
  if (kind < 6) return "@every " + std::to_string(d.count(20)) + "s";
  return d.pick({"* * * * * *", "*/2 * * * * *", "*/5 * * * * *", "7,8,9 * * * * *", "0 * * * * *",
                 "30 */2 * * * *", "0 0 3 * * *", "@hourly"});
}

// SimNodes gives every node the tags pool=main and host=NAME.
std::optional<model::StringMap> random_tags(Draw& d) {
  const std::uint64_t kind = d.random.below(12);
  if (kind == 0) return std::nullopt;
  if (kind == 1) return model::StringMap{{"unknown", "tag"}};
  if (kind < 5) return model::StringMap{{"host", "node1"}};
  return model::StringMap{{"pool", kind == 5 ? "main:2" : "main:1"}};
}

struct Generator {
  std::string_view field;
  std::uint64_t one_in;  // It runs for one in this many jobs.
  void (*generate)(Draw& d);
};

// A generator may depend on the fields above it.
constexpr Generator kGenerators[] = {
    {"name", 1, [](Draw& d) { d.job.name = job_name(d.context.number); }},
    {"displayname", 1, [](Draw& d) { d.job.displayname = d.context.mark; }},
    {"schedule", 1, [](Draw& d) { d.job.schedule = random_schedule(d); }},
    {"schedules", 6,
     [](Draw& d) {
       if (d.has_cron_schedule())
         d.job.schedules = {std::exchange(d.job.schedule, ""), "*/15 * * * * *"};
     }},
    {"timezone", 8, [](Draw& d) { d.job.timezone = "Europe/Berlin"; }},
    {"dst_policy", 8,
     [](Draw& d) { d.job.dst_policy = d.pick({"reference", "run_once_after_gap", "skip"}); }},
    {"jitter", 6, [](Draw& d) { d.job.jitter = seconds(d.random.below(20)); }},
    {"only_on", 8,
     [](Draw& d) {
       if (d.has_cron_schedule()) d.job.only_on = {"workdays"};
     }},
    {"not_on", 8,
     [](Draw& d) {
       if (d.has_cron_schedule()) d.job.not_on = {d.pick({"today", "tomorrow", "tomorrow"})};
     }},
    {"starts_at", 8,
     [](Draw& d) { d.job.starts_at = d.context.now + d.up_to(minutes(2)) - minutes(1); }},
    {"expires_at", 8,
     [](Draw& d) { d.job.expires_at = d.context.now + minutes(1) + d.up_to(minutes(5)); }},
    {"missed_runs", 1,
     [](Draw& d) {
       if (d.random.below(4) != 0)
         d.job.missed_runs = {static_cast<model::MissedPolicy>(d.random.below(3)),
                              d.up_to(minutes(5))};
     }},
    {"disabled", 15, [](Draw& d) { d.job.disabled = true; }},
    {"ephemeral", 20, [](Draw& d) { d.job.ephemeral = true; }},
    {"tags", 1, [](Draw& d) { d.job.tags = random_tags(d); }},
    {"nodes", 4,
     [](Draw& d) {
       if (!model::count_in_tags(d.job)) d.job.nodes = d.pick({"1", "2", "all"});
     }},
    {"pool", 3, [](Draw& d) { d.job.pool = d.pick({"small", "paced"}); }},
    {"priority", 4, [](Draw& d) { d.job.priority = d.count(3); }},
    {"placement", 4,
     [](Draw& d) {
       if (model::has_node_count(d.job)) d.job.placement = d.pick({"least_busy", "sticky"});
     }},
    {"prefer_tags", 6,
     [](Draw& d) {
       if (model::has_node_count(d.job)) d.job.prefer_tags = model::StringMap{{"host", "node1"}};
     }},
    {"delete_after", 2,
     [](Draw& d) {
       if (d.job.schedule.starts_with("@at") && !d.job.ephemeral)
         d.job.delete_after = seconds(d.count(60));
     }},
    {"wait_for_node", 3, [](Draw& d) { d.job.wait_for_node = d.up_to(seconds(90)); }},
    {"concurrency", 1,
     [](Draw& d) {
       d.job.concurrency =
           d.pick({"allow", "allow", "forbid", "forbid", "queue", "queue", "replace"});
     }},
    {"concurrency_scope", 3,
     [](Draw& d) {
       if (d.is_exclusive()) d.job.concurrency_scope = d.pick({"node", "node", "cluster"});
     }},
    {"concurrency_key", 2,
     [](Draw& d) {
       if (d.is_exclusive()) d.job.concurrency_key = d.pick({"one", "two"});
     }},
    {"parent_job", 5,
     [](Draw& d) {
       if (d.context.number > 0) d.job.parent_job = job_name(d.random.below(d.context.number));
     }},
    {"parents", 8,
     [](Draw& d) {
       if (!d.job.is_child() && d.context.number > 1)
         d.job.parents = {job_name(d.context.number - 1), job_name(d.context.number - 2)};
     }},
    {"parents_needed", 1,
     [](Draw& d) {
       if (!d.job.parents.empty()) d.job.parents_needed = d.pick({"any", "all"});
     }},
    {"on_parent", 3,
     [](Draw& d) {
       if (d.job.is_child()) d.job.on_parent = d.pick({"failure", "always"});
       if (d.job.is_child() && d.job.parents_needed != "any" && d.count(3) == 1)
         d.job.on_parent = "finally";
     }},
    {"max_active_runs", 5,
     [](Draw& d) {
       if (!d.job.is_child()) d.job.max_active_runs = d.count(3);
     }},
    {"must_succeed", 2,
     [](Draw& d) {
       if (!d.job.is_child()) d.job.must_succeed = d.pick({"each", "each", "latest"});
     }},
    {"on_closed", 2,
     [](Draw& d) {
       if (d.job.has_calendars()) d.job.on_closed = d.pick({"skip", "next", "previous"});
     }},
    {"on_no_node", 4,
     [](Draw& d) {
       const model::MissedRuns missed = d.job.missed();
       if (!d.job.is_child() && missed.policy != model::MissedPolicy::Skip &&
           missed.window > Duration(0))
         d.job.on_no_node = d.pick({"wait", "wait", "fail"});
     }},
    {"notify", 8, [](Draw& d) { d.job.notify = {"ops"}; }},
    {"needs", 4,
     [](Draw& d) {
       if (d.job.is_child() || d.job.schedule == "@manually" || d.context.number == 0) return;
       for (auto count = d.count(4) / 4 + 1; count > 0; --count) {
         const std::string name = job_name(d.random.below(d.context.number));
         const Duration within = seconds(d.count(90));
         if (d.job.needs.empty() || d.job.needs.front().job != name)
           d.job.needs.push_back({name, within, seconds(d.count(3) == 1 ? d.count(20) : 0)});
       }
     }},
    {"max_wait", 1,
     [](Draw& d) {
       if (!d.job.needs.empty()) d.job.max_wait = seconds(d.count(20));
     }},
    {"retries", 1, [](Draw& d) { d.job.retries = d.count(4) - 1; }},
    {"retry", 6, [](Draw& d) { d.job.retry_pauses = {seconds(1), 300, seconds(4), 50}; }},
    {"retry_on", 6, [](Draw& d) { d.job.retry_on = {d.pick({"lost", "lost", "1-9"})}; }},
    {"retry_node", 4, [](Draw& d) { d.job.retry_node = "other"; }},
    {"max_run_time", 6, [](Draw& d) { d.job.max_run_time = d.up_to(seconds(5)); }},
    {"stop_on_failure", 12, [](Draw& d) { d.job.stop_on_failure = true; }},
    {"disable_after_failures", 8,
     [](Draw& d) {
       if (!d.job.stop_on_failure) d.job.disable_after_failures = d.count(4);
     }},
    {"finish_by", 5,
     [](Draw& d) {
       if (d.job.schedule != "@manually") d.job.finish_by = d.pick({"3s", "20s", "2m", "00:00"});
     }},
    {"expect_success_within", 5,
     [](Draw& d) { d.job.expect_success_within = seconds(d.count(120)); }},
    {"notify_on", 4,
     [](Draw& d) { d.job.notify_on = {d.pick({"too_long", "too_long", "late", "missed"})}; }},
    {"late_after", 1,
     [](Draw& d) {
       if (d.notifies("late")) d.job.late_after = seconds(d.count(10));
     }},
    {"too_long_after", 1,
     [](Draw& d) {
       if (d.notifies("too_long")) d.job.too_long_after = d.up_to(seconds(5));
     }},
    {"too_short_under", 12,
     [](Draw& d) {
       d.job.notify_on.emplace_back("too_short");
       d.job.too_short_under = d.up_to(seconds(5));
     }},
    {"notify_after_failures", 8, [](Draw& d) { d.job.notify_after_failures = d.count(4); }},
    {"keep_executions", 10, [](Draw& d) { d.job.keep_executions = d.count(20); }},
    {"executor", 1, [](Draw& d) { d.job.executor = "shell"; }},
    {"executor_config", 4,
     [](Draw& d) { d.job.executor_config = model::StringMap{{"command", "true"}}; }},
    {"outputs", 4,
     [](Draw& d) {
       d.job.executor_config = model::StringMap{{"command", kPrintJsonCommand}};
       d.job.outputs = model::StringMap{{json_value_name(d.job.name), kJsonPointer}};
     }},
    {"inputs", 8,
     [](Draw& d) {
       d.job.inputs = {{kUserValueName, model::DeclaredInput{false, "fast", {"fast", "full"}}}};
     }},
    {"secrets", 20, [](Draw& d) { d.job.secrets = {{{"PASSWORD", "missing"}}, {}}; }},
    {"processors", 8,
     [](Draw& d) { d.job.processors = {{"log", model::StringMap{{"forward", "true"}}}}; }},
    {"owner", 1, [](Draw& d) { d.job.owner = d.context.mark; }},
    {"description", 8, [](Draw& d) { d.job.description = d.context.mark; }},
    {"owner_email", 8, [](Draw& d) { d.job.owner_email = "ops@example.com"; }},
    {"metadata", 8,
     [](Draw& d) { d.job.metadata = model::StringMap{{"team", d.pick({"data", "web"})}}; }},
};

}  // namespace

std::string job_name(std::size_t number) {
  return "job" + std::to_string(number);
}

model::Job random_job(Random& random, const JobContext& context) {
  Draw draw{random, context};
  for (const Generator& generator : kGenerators) {
    const model::JobField* field = model::find_job_field(generator.field);
    if (field == nullptr) fail_simulation(std::string(generator.field) + " is not a job field");
    if (field->since <= context.cluster_version && random.below(generator.one_in) == 0)
      generator.generate(draw);
  }
  if (context.shares_one_key && random.below(2) == 0) {
    draw.job.concurrency = "queue";
    draw.job.concurrency_key = "one";
    draw.job.concurrency_scope.clear();
  }
  must(model::validate(draw.job, TimeZone::utc()));
  return draw.job;
}

bool can_find_node(const model::Job& job) {
  return !job.tags || !job.tags->contains("unknown");
}

void check_job_generators() {
  SeededRandom random(1);
  std::vector<model::Job> jobs(300);
  for (model::Job& job : jobs)
    job = random_job(random, {2, "mark", Instant::from_unix(2'000'000'000), UINT64_MAX});
  for (const model::JobField& field : model::job_fields()) {
    if (field.has(model::kComputed)) continue;
    if (std::ranges::count(kGenerators, field.name, &Generator::field) != 1 ||
        std::ranges::none_of(jobs, field.is_set))
      fail_simulation("random_job.cpp needs a generator that sets " + std::string(field.name));
  }
}

}  // namespace dkron::sim
