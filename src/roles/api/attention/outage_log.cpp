#include "roles/api/attention/outage_log.h"

#include <algorithm>
#include <array>

#include "core/state/cluster/outages.h"
#include "core/state/machine.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"

namespace dkron::api {

bool PastOutage::overlaps(Instant first, Instant last) const {
  return first <= until && last >= since - state::kOutagePrecision;
}

std::string PastOutage::text() const {
  return "the outage from " + format_rfc3339(since.floor_seconds()) + " to " +
         format_rfc3339(until.floor_seconds()) + ": " + cause;
}

std::string PastOutage::to_json() const {
  auto json = JsonWriter::object();
  json.field("since", since).field("until", until).field("code", code).field("cause", cause);
  return json.field("recovered", has_recovery).take();
}

Result<OutageLog> OutageLog::read(const store::Reader& reader, Instant now) {
  DK_ASSIGN(const auto stored, state::read_message<store::Outages>(reader, state::kOutagesKey));
  DK_ASSIGN(const auto recoveries, state::read_recoveries(reader));
  DK_ASSIGN(const auto restore, state::read_restore(reader));
  OutageLog outages;
  outages.replaced_at_ = model::get_time(restore.decided_until());
  for (const store::Recovery& recovery : recoveries.list())
    outages.replaced_at_ = std::max(outages.replaced_at_, model::get_time(recovery.at()));
  for (const store::Outage& row : stored.list()) {
    PastOutage outage{Instant::from_unix_nanos(row.since_ns()),
                      Instant::from_unix_nanos(row.until_ns()),
                      state::outage_cause_name(row.cause()), state::describe_outage_cause(row)};
    outage.has_alert = row.has_alert();
    if (outage.until > now + state::kClockBack) continue;  // A wrong clock has measured it.
    for (const store::Recovery& recovery : recoveries.list()) {
      const Instant at = model::get_time(recovery.at());
      outage.has_recovery = outage.has_recovery || (outage.since <= at && at <= outage.until);
    }
    outages.outages_.push_back(std::move(outage));
  }
  return outages;
}

std::string OutageLog::to_json(Instant first, Instant last) const {
  auto json = JsonWriter::array();
  for (const PastOutage& outage : outages_) {
    if (outage.overlaps(first, last)) json.value(RawJson{outage.to_json()});
  }
  return json.take();
}

const PastOutage* OutageLog::blame(Instant first, Instant last,
                                   store::LedgerRow::Reason reason) const {
  using Row = store::LedgerRow;
  if (!state::has_trait(reason, state::kOutageMayCause)) return nullptr;
  // A recovery pauses the scheduler, and that pause also covers the times of the outage.
  const auto found = std::find_if(outages_.rbegin(), outages_.rend(), [&](const PastOutage& one) {
    return one.overlaps(first, last) && (reason != Row::PAUSED || one.has_recovery);
  });
  return found == outages_.rend() ? nullptr : &*found;
}

}  // namespace dkron::api
