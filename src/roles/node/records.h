// The records of the run journal, made of runs and read back (proto/journal.proto). Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "roles/node/node_runs.h"

namespace dkron::node {

// The run that a record is about; the zero key for the header.
RunKey key_of(const journal::Record& record);
// The journal's id that the records tell, or a new one.
std::uint64_t id_of(const std::vector<journal::Record>& records, Random& random);

journal::Record header_record(std::uint64_t id);
// `boot` is the checksum of the kernel's boot id, here and below; 0 when it is not known.
// `config` is what the order's executor wants to be kept.
journal::Record starting_record(const RunOrder& order, const executor::Config& config,
                                Instant started_at, std::uint64_t boot);
journal::Record process_record(const RunKey& key, const executor::Handle& work, std::uint64_t boot,
                               Instant started_at);
journal::Record finished_record(const RunKey& key, Instant started_at, Instant finished_at,
                                const executor::RunResult& result, const std::string& canceled_by);
journal::Record ended_record(const RunKey& key, const EndedRun& run);
EndedRun to_ended(const journal::Ended& record);
// 0 is no time.
Instant to_instant(std::int64_t nanos);
std::int64_t to_nanos(Instant instant);

}  // namespace dkron::node
