// An inspection together with its outlook, which needs the log to be replayed on a copy of the
// state. If that fails, the outlook is not known. Blocks on the disk.
#pragma once

#include "coordination/recover/inspect.h"
#include "storage/store/store.h"

namespace dkron::recover {

// From the files alone.
Result<Inspection> report_on_directory(const Path& data_directory, Instant now);
// Of the server that runs in this process with the store `live`.
Result<Inspection> report_on_server(const store::Store& live, const Path& data_directory,
                                    Instant now);

}  // namespace dkron::recover
