// Reads the replicated audit log. Each series is a list of batches in the order of the Raft log.
//
// list_audit() reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/audit_record.h"
#include "security.pb.h"
#include "storage/store/store.h"

namespace dkron::state {

inline constexpr std::string_view kAuditStateKey = "m/audit";
std::string audit_batch_key(std::size_t series, std::uint64_t number);
bool has_audit_record(const store::AuditState& state, const store::AuditRecord& record);

struct AuditQuery {
  std::size_t limit = 100;
  Instant since{};  // Inclusive; zero: no bound.
  Instant until{};  // Exclusive; zero: no bound.
  std::function<bool(const store::AuditRecord&)> matches = [](const auto&) { return true; };
};

// The newest records that match, newest first. They come from the stored batches, from `pending`,
// and from the list of recoveries, which also has those that were done offline.
Result<std::vector<store::AuditRecord>> list_audit(const store::Reader& reader,
                                                   const store::AuditBatch& pending,
                                                   const AuditQuery& query);

}  // namespace dkron::state
