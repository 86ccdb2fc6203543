// Follows up a query to which every live member must reply.
//
// Gossip sends a query only a few times, to random members that include recently failed ones. In a
// small cluster, all copies can go to those. So halfway to the deadline, the members that have not
// replied get the same query directly. A member that already has it ignores the copy.
// Part of Serf; lives on its thread.
#pragma once

#include <cstddef>

#include "coordination/gossip/memberlist/memberlist.h"
#include "coordination/gossip/serf/member_table.h"
#include "coordination/gossip/serf/query.h"

namespace dkron::gossip {

// Further members are left to gossip, so that their replies cannot flood the socket.
inline constexpr std::size_t kQueryFollowUpLimit = 128;

// Returns the handlers to open the query with. Destroying them cancels the follow-up, and the
// other arguments must outlive them.
QueryHandlers with_follow_up(const Query& query, QueryHandlers handlers, const MemberTable& members,
                             Memberlist& memberlist, Timers& timers);

}  // namespace dkron::gossip
