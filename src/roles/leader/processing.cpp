#include "roles/leader/processing.h"

#include <unistd.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/state/outbox/events.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

// Reads the jobs.
constexpr const char* kStoreLane = "store";

std::map<std::string, std::string> fluent_environment() {
  std::map<std::string, std::string> environment;
  for (const char* const* entry = ::environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (text.starts_with("FLUENTBIT_"))
      environment[text.substr(0, text.find('='))] = text.substr(text.find('=') + 1);
  }
  return environment;
}

}  // namespace

Processing::ProcessorList Processing::make_processors() {
  ProcessorList all;
  all.push_back(processor::make_log_processor());
  all.push_back(processor::make_files_processor());
  all.push_back(processor::make_syslog_processor());
  all.push_back(processor::make_fluent_processor(fluent_environment()));
  return all;
}

Processing::Processing(net::Loop& loop, const store::Store& store, telemetry::Metrics& metrics,
                       ProcessorList processors)
    : loop_(loop),
      store_(store),
      processors_(std::move(processors)),
      failures_(metrics.counters("dkron.processor_failures_total",
                                 "Times a processor failed to handle the output of an execution.",
                                 "processor")) {}
Processing::~Processing() {
  *self_ = nullptr;
  processors_.stop();
}

void Processing::process(std::uint64_t uid, model::Execution execution, OnProcessed done) {
  const Key key{execution.node_name, {uid, execution.group, execution.attempt}};
  const auto [found, is_new] = items_.try_emplace(key);
  Item& item = found->second;
  item.waiting.push_back(std::move(done));
  if (!is_new) return;
  const Duration age = system_clock().wall() - execution.finished_at;
  const Duration patience = std::clamp<Duration>(kLimit - age, kLimitOfOld, kLimit);
  item.late_at = system_clock().steady() + (slow_.contains(uid) ? Duration(0) : patience);
  // The outbox sends what the alert processors say of failed attempts.
  if (!execution.success) execution.alert_output = std::make_shared<const std::string>();
  item.execution = std::make_shared<const model::Execution>(std::move(execution));
  const auto work = [this, key, shared = item.execution] { start(key, shared); };
  const std::size_t size_bytes = item.execution->output.size();
  if (!lookups_.try_post(kStoreLane, work, size_bytes)) answer(key, std::nullopt);
}

// On a thread of `lookups_`.
void Processing::start(const Key& key, const ExecutionPtr& execution) {
  const auto found = state::find_job(store_.reader(), key.second.uid);
  // Otherwise a node could send any text to the processors of any job.
  const bool is_awaited =
      state::awaits_result(store_.reader(), key.second, key.first).value_or(false);
  model::Job job = is_awaited && found && *found ? **found : model::Job();
  loop_.poster()([self = self_, key, execution] {
    if (*self != nullptr) (*self)->on_job_read(key, execution);
  });
  if (execution->alert_output != nullptr)
    std::erase_if(job.processors,
                  [](const auto& one) { return state::is_alert_processor(one.first); });
  processors_.process(
      job.processors, execution, lanes_,
      [&known = processors_, failures = failures_, name = execution->job_name](
          const std::string& processor, const Error& error) {
        // A job can name any processor, and must not create labels.
        failures.add(known.has(processor) ? processor : "unknown");
        log::error("agent: A processor failed",
                   {{"processor", processor}, {"job_name", name}, {"error", error}});
      },
      [self = self_, key, execution, began_at = system_clock().steady(),
       post = loop_.poster()](std::optional<std::string> note) {
        post([self, key, execution, began_at, note = std::move(note)]() mutable {
          if (*self != nullptr) (*self)->on_processed(key, execution, began_at, std::move(note));
        });
      });
}

// A result that was recorded any earlier would no longer be awaited, and would skip its processors.
void Processing::on_job_read(const Key& key, const ExecutionPtr& execution) {
  Item& item = items_.at(key);
  DK_ASSERT(item.execution == execution && item.timer == nullptr);
  item.timer = loop_.make_timer();
  item.timer->start(std::max(item.late_at - system_clock().steady(), Duration(0)),
                    [this, key] { on_late(key); });
}

void Processing::on_late(const Key& key) {
  if (slow_.insert(key.second.uid).second) {
    log::error("agent: The job's processors timed out; storing its output unchanged",
               {{"job_name", items_.at(key).execution->job_name}});
  }
  answer(key, std::nullopt);
}

void Processing::on_processed(const Key& key, const ExecutionPtr& execution, Duration began_at,
                              std::optional<std::string> note) {
  if (system_clock().steady() - began_at < kLimit) slow_.erase(key.second.uid);
  // If it was late, the key may now belong to a further delivery of the same result.
  const auto found = items_.find(key);
  if (found != items_.end() && found->second.execution == execution) answer(key, std::move(note));
}

void Processing::answer(const Key& key, std::optional<std::string> note) {
  const auto item = items_.extract(key);
  DK_ASSERT(!item.empty());
  model::Execution execution = *item.mapped().execution;
  if (note && execution.alert_output != nullptr)
    execution.alert_output = std::make_shared<const std::string>(execution.output);
  if (note) execution.output = std::move(*note);
  for (const OnProcessed& done : item.mapped().waiting) done(execution);
}

}  // namespace dkron::leader
