// The apply rules that record tenures (lineage.h) and drills.
#pragma once

#include <cstddef>
#include <string_view>

#include "backup.pb.h"
#include "core/state/txn.h"

namespace dkron::state {

inline constexpr std::string_view kDrillsKey = "m/drills";
inline constexpr std::size_t kDrillRecordLimitBytes = 8'192;

Result<Outcome> apply_record_tenure(Txn& txn, const store::RecordTenureCommand& command);
Result<Outcome> apply_record_drill(Txn& txn, const store::RecordDrillCommand& command);

}  // namespace dkron::state
