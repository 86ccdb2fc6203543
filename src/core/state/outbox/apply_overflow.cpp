// Counting the notifications that a full outbox drops, and summarizing them.
#include <fmt/format.h>

#include <map>

#include "core/state/outbox/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr std::size_t kOverflowJobsLimit = 50;

Alert overflow_alert(std::uint64_t count, Instant now) {
  return {.news = model::News::Overflow,
          .at = now,
          .text = fmt::format("The queue of notifications was full, so {} dropped. `dkron runs` "
                              "shows what happened to the jobs.",
                              count == 1 ? "one was" : fmt::format("{} were", count)),
          .page = "/runs"};
}

}  // namespace

Result<void> count_overflow(Txn& txn, const std::string& job_name) {
  DK_ASSIGN(auto overflow, txn.read<store::OutboxOverflow>(kOverflowKey));
  overflow.set_total(overflow.total() + 1);
  overflow.set_unreported(overflow.unreported() + 1);
  auto& jobs = *overflow.mutable_jobs();
  if (!job_name.empty() && (jobs.size() < kOverflowJobsLimit || jobs.contains(job_name)))
    ++jobs[job_name];
  txn.put(kOverflowKey, overflow);
  return {};
}

// The servers' destinations get the whole summary, and those of a job only its own count.
Result<void> report_overflow(Txn& txn, Instant now) {
  DK_ASSIGN(auto overflow, txn.read<store::OutboxOverflow>(kOverflowKey));
  std::uint64_t others = overflow.unreported();
  if (others == 0) return {};
  Alert summary = overflow_alert(others, now);
  const std::map<std::string, std::uint64_t> sorted(overflow.jobs().begin(), overflow.jobs().end());
  for (const auto& [name, count] : sorted) {
    summary.text += fmt::format("\n{}: {}", name, count);
    others -= count;
    DK_ASSIGN(const auto job, txn.find_job(name));
    if (!job) continue;
    Alert own = overflow_alert(count, now);
    own.uid = job->definition.uid();
    own.job_name = name;
    txn.publish(std::move(own));
  }
  if (others > 0) summary.text += fmt::format("\nOthers: {}", others);
  txn.publish(std::move(summary));
  overflow.set_reported(overflow.unreported());
  model::set_time(overflow.mutable_reported_at(), now);
  overflow.clear_unreported();
  overflow.clear_jobs();
  txn.put(kOverflowKey, overflow);
  return {};
}

}  // namespace dkron::state
