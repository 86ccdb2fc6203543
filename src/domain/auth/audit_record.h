// AuditEvent: what a server reports about one request, and the forms in which it is kept and shown.
//
// Values and pure functions, thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/principal.h"
#include "lib/base/error.h"

namespace dkron::store {
class AuditRecord;
}

namespace dkron::auth {

// Both have the numbers of store::AuditRecord's enums.
enum class AuditKind : std::uint8_t { Write, Run, Login, Recovery, Export, Read };
enum class AuditOutcome : std::uint8_t { Succeeded, Denied, Failed, Unknown, Unchanged };
inline constexpr std::array<std::string_view, 6> kAuditKindNames{"write",    "run",    "login",
                                                                 "recovery", "export", "read"};
inline constexpr std::array<std::string_view, 5> kAuditOutcomeNames{"ok", "denied", "failed",
                                                                    "unknown", "unchanged"};

AuditOutcome outcome_of(ErrorCode code);

// No field may contain a secret, so neither a request's body nor its query is recorded.
struct AuditEvent {
  AuditKind kind = AuditKind::Write;
  PrincipalPtr caller = anonymous_principal();
  std::string address{};  // host:port
  std::string action{};
  std::string target{};
  AuditOutcome outcome = AuditOutcome::Succeeded;
  int status = 0;
  std::string detail{};
  // The jobs or other objects that the request changed. The record lists them after the detail.
  std::vector<std::string> names{};

  // For a request that succeeds. If it has stored nothing, its result is not "ok".
  void set_changed(bool has_changed) {
    outcome = has_changed ? AuditOutcome::Succeeded : AuditOutcome::Unchanged;
  }
};

// Each series has its own limits, so a flood of one kind of record cannot push out another.
enum class AuditSeries : std::uint8_t { Changes, Runs, Logins, Failures };
inline constexpr std::array<std::uint64_t, 4> kAuditRecordsKept{100'000, 100'000, 10'000, 10'000};
AuditSeries series_of(const store::AuditRecord& record);

inline constexpr std::size_t kAuditTextLimitBytes = 300;  // Longer texts are cut.
inline constexpr std::size_t kAuditNamesLimit = 1'000;    // Further ones are only counted.
// The detail of each record of the event: more than one if its names do not fit into one.
std::vector<std::string> details_of(const AuditEvent& event);
// Whether the record has this target, or lists this name.
bool is_about(const store::AuditRecord& record, const std::string& name);
// Leaves out the time, the server and the sequence number.
void fill_record(const AuditEvent& event, store::AuditRecord* record);
// Adds a record to an encoded AuditBatch, which is much cheaper than copying it into a message.
void append_to_batch(std::string* batch, const store::AuditRecord& record);

// One JSON object on one line.
std::string audit_json(const store::AuditRecord& record);

}  // namespace dkron::auth
