// The identity of a finding across time, and the messages about it. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "coordination/cluster/health/finding.h"
#include "core/state/cluster/announced_findings.h"

namespace dkron::cluster {

// All critical findings share this key, because the diagnosis of one outage changes as it goes on.
inline constexpr std::string_view kOutageKey = "outage";

// Equal for two findings about the same problem, also if another leader reports it.
std::string announcement_key(const Finding& finding);
bool is_about_backups(std::string_view code);
// The code of the finding that turns into this one when it gets worse, or else the code itself.
std::string_view mildest_form_of(std::string_view code);

// The finding that explains an outage, and then the degraded ones. Empty if there is no outage.
// With `is_blocked`, a full disk keeps the leader from noticing that it cannot commit.
Findings find_outage_causes(const Findings& findings, bool is_blocked);

inline constexpr Duration kFindingRepeatInterval = minutes(15);
// Whether an open finding has become worse, so that its last message would hide a new problem.
bool has_worsened(const store::AnnouncedFinding& sent, const Finding& finding, Duration age);

// `open` is null unless the finding has been sent. It then keeps the code that it opened with.
state::FindingUpdate describe_appearance(const Finding& finding, Instant since,
                                         const store::AnnouncedFinding* open);
state::FindingUpdate describe_clearing(const store::AnnouncedFinding& finding);

}  // namespace dkron::cluster
