// From stored events to the reports that messages are made of.
#pragma once

#include "extensions/notify/router.h"
#include "outbox.pb.h"
#include "storage/store/store.h"

namespace dkron::leader {

notify::Report report_of(const store::NotificationEvent& event);

// Adds the other attempts of a finished run and the result before it, if they are still stored.
// Reads the disk.
Result<void> add_run_history(const store::Reader& reader, notify::Report* report);

// Those that are in force now. It reads nothing if they could not matter to the events of runs.
Result<alerts::SilenceSet> read_silences(const store::Reader& reader, const notify::Router& router);

}  // namespace dkron::leader
