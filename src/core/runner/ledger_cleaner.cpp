#include "core/runner/ledger_cleaner.h"

#include "core/state/commands.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

Result<std::optional<raft::Command>> trim_if_old(const store::Reader& reader, const model::Job& job,
                                                 Instant now) {
  auto is_old = state::has_outcomes_before(reader, job.uid, now - state::kLedgerAgeLimit);
  if (!is_old) return fail(is_old.error());
  if (!*is_old) return std::nullopt;
  store::TrimLedgerCommand command;
  command.set_uid(job.uid);
  model::set_time(command.mutable_now(), now);
  return state::make_command(state::Kind::TrimLedger, command);
}

}  // namespace

LedgerCleaner::LedgerCleaner(const Services& services)
    : walk_(services, "delete old ledger rows", trim_if_old, kPagePause), term_(services) {
  term_.begin();
  term_.after(kFirstPause, [this] { clean(); });
}

void LedgerCleaner::clean() {
  walk_.start();
  term_.after(kPause, [this] { clean(); });
}

}  // namespace dkron::runner
