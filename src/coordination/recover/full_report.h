// An inspection together with its outlook, which needs the log to be replayed on a copy of the
// state. If that fails, the outlook is not known. It also says what the continuous backup adds.
// Blocks on the disk and on the backup.
#pragma once

#include "coordination/recover/inspect.h"
#include "storage/store/store.h"

namespace dkron::recover {

class BackupSource;

// From the files alone. Without `backup`, both read the one that the data directory names.
Result<Inspection> report_on_directory(const Path& data_directory, Instant now,
                                       BackupSource* backup = nullptr);
// Of the server that runs in this process with the store `live`.
Result<Inspection> report_on_server(const store::Store& live, const Path& data_directory,
                                    Instant now, BackupSource* backup = nullptr);

}  // namespace dkron::recover
