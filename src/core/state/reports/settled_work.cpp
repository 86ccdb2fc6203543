#include "core/state/reports/settled_work.h"

#include <algorithm>
#include <cstdint>

#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr ClusterVersion kSettledWorkVersion = 11;

class SettledWork {
 public:
  SettledWork(const store::Reader& reader, const store::RecallRunCommand& run, Instant recovered_at)
      : reader_(reader),
        run_(run),
        root_(run.has_root() ? run.root() : pipeline_root(run.uid(), run.group())),
        recovered_at_(recovered_at) {}

  Result<bool> is_settled() const {
    DK_ASSIGN(const auto pipeline, Pipeline::find(reader_, root_));
    if (pipeline) return is_step_settled(*pipeline);
    if (run_.has_root()) return has_settled_earlier_time();
    if (!run_.has_scheduled_at()) return false;
    return is_time_settled(model::get_time(run_.scheduled_at()));
  }

 private:
  bool is_later_run(std::int64_t id) const {
    return id != run_.group() && id != root_.group() && id > recovered_at_.unix_nanos();
  }

  Result<bool> has_closure(Instant first, Instant last) const {
    // These dismissals have no date, so those of much earlier times may be of another recovery.
    DK_ASSIGN(const auto notes, read_ledger_notes(reader_, root_.uid()));
    const Instant since = std::max(first, last - minutes(1));
    for (const auto& dismissal : notes.dismissals()) {
      if (model::get_time(dismissal.first()) <= last && since <= model::get_time(dismissal.last()))
        return true;
    }
    DK_ASSIGN(const auto closures,
              read_message<store::OwedClosures>(reader_, owed_closures_key(root_.uid())));
    return std::ranges::any_of(closures.list(), [&](const auto& closure) {
      return model::get_time(closure.at()) > recovered_at_ &&
             closure.first() <= last.unix_nanos() && first.unix_nanos() <= closure.last();
    });
  }

  Result<bool> is_step_settled(const Pipeline& pipeline) const {
    const store::PipelineRun& run = pipeline.run();
    DK_ASSIGN(const auto name, reader_.get(store::keys::name_of(run_.uid())));
    const auto id = pipeline.graph().find(name.value_or(""));
    // Only the recall keeps a trigger from starting the step again.
    if (id && pipeline.phase(*id) == StepPhase::Triggered) return false;
    if (is_later_run(run.superseded_by()) || run.is_dismissed() ||
        (has_succeeded(run) && model::get_time(run.finished_at()) > recovered_at_))
      return true;
    if (!id) return false;
    DK_ASSIGN(const auto step, pipeline.step(*id));
    return !step.marked_by().empty() ||
           (!pipeline.graph().is_repeating(*id) && is_later_run(step.group()));
  }

  Result<bool> is_time_settled(Instant time) const {
    const std::uint64_t uid = root_.uid();
    DK_ASSIGN(const auto row,
              read_message<store::LedgerRow>(reader_, store::keys::ledger(uid, time)));
    DK_ASSIGN(const auto backfilled,
              read_message<store::BackfilledRun>(reader_, store::keys::backfilled(uid, time)));
    DK_ASSIGN(const auto pipeline, find_pipeline_at(reader_, uid, time));
    if (is_later_run(row.group()) || is_later_run(backfilled.group()) ||
        (pipeline && is_later_run(pipeline->root().group())))
      return true;
    return has_closure(time, time);
  }

  // A node does not know the scheduled time of a step, so any time up to its root's launch counts.
  Result<bool> has_settled_earlier_time() const {
    const Instant launched_at = Instant::from_unix_nanos(root_.group());
    bool is_found = false;
    DK_TRY(scan_rows<store::PipelineRun>(
        reader_, pipeline_key(pipeline_root(root_.uid(), recovered_at_.unix_nanos() + 1)),
        store::keys::end_of(pipelines_of(root_.uid())),
        [&](std::string_view, const store::PipelineRun& other) {
          is_found =
              other.has_scheduled_at() && model::get_time(other.scheduled_at()) <= launched_at;
          return !is_found;
        }));
    if (is_found) return true;
    return has_closure(Instant::from_unix(0), launched_at);
  }

  const store::Reader& reader_;
  const store::RecallRunCommand& run_;
  const store::Root root_;
  const Instant recovered_at_;
};

}  // namespace

Result<void> find_settled_work(Txn& txn, const store::RecallRunCommand& run, bool* is_settled) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  DK_ASSIGN(const auto recoveries, read_recoveries(txn.batch()));
  if (version < kSettledWorkVersion || recoveries.list().empty()) return {};
  const Instant recovered_at = model::get_time(recoveries.list().rbegin()->at());
  DK_ASSIGN(*is_settled, SettledWork(txn.batch(), run, recovered_at).is_settled());
  return {};
}

}  // namespace dkron::state
