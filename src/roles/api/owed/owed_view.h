// Owed entries as one caller may see them. It must not outlive its arguments.
// Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/owed/finish_plan.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/attention/outage_log.h"
#include "roles/api/attention/run_causes.h"

namespace dkron::api {

class OwedView {
 public:
  OwedView(const store::Reader& reader, const auth::Principal& caller, const OutageLog& outages)
      : reader_(reader), caller_(caller), outages_(outages), causes_(reader, caller) {}

  const store::Reader& reader() const { return reader_; }
  bool is_shown(const std::string& job) const;
  bool may_run(const std::string& job) const {
    return auth::may(caller_, auth::Capability::Run, job);
  }
  std::string name_of(const std::string& job) const { return is_shown(job) ? job : "(hidden)"; }
  const PastOutage* outage_of(const state::OwedEntry& entry) const;
  bool was_lost_in_outage(const state::OwedEntry& entry) const;
  // By a recovery, a takeover or a restore of the whole state, as opposed to one of single jobs.
  bool was_replaced(const state::OwedEntry& entry) const;
  // "step pdf failed: exit code 1: no fonts".
  Result<std::string> cause_of(const state::FoundJob& job, const state::OwedEntry& entry);
  // These two write fields into an open object.
  Result<void> write_entry(JsonWriter& json, const state::FoundJob& job,
                           const state::TimesInProgress& running, const state::OwedEntry& entry);
  void write_run(JsonWriter& json, const state::OwedEntry& entry) const;

 private:
  Result<std::string> describe_outcome(const state::FoundJob& job, const state::OwedEntry& entry);

  const store::Reader& reader_;
  const auth::Principal& caller_;
  const OutageLog& outages_;
  RunCauses causes_;
};

// Whether a recovery or a restore has canceled the backfill of these times.
bool is_canceled_backfill(const state::OwedEntry& entry);

}  // namespace dkron::api
