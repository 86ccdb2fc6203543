// How a node's tags are written in gossip, so that every kind of member reads them correctly.
//
// The tags that Dkron 4 does not have carry the prefix "dkron:", so a user can have a tag such as
// cluster_id. Earlier builds read them without the prefix, and their agents may join at any cluster
// version, so gossip has two forms. Neither repeats a tag, because all must fit in 512 bytes.
//
//   form        dkron's cluster ID  the user's cluster_id  read correctly by
//   compatible  cluster_id          dkron:user:cluster_id  every build
//   prefixed    dkron:cluster_id    cluster_id             this build, and Dkron 4
//
// The compatible form is recognized by a number in run_journal. The tags of a Dkron 4 node are
// therefore all its user's.
//
// A Dkron 4 leader makes every member of its region with server=true and a port tag a voter, and
// dispatches runs to every member of its region. A hidden server gossips server=pending:REGION and
// no region tag, and a server may omit its port; dkron4_guard.h says when. Our nodes undo both when
// they read tags, so only gossip shows it. Pure functions.
#pragma once

#include "coordination/cluster/peer_table.h"
#include "coordination/gossip/serf/member.h"

namespace dkron::cluster {

gossip::Tags hide_server(gossip::Tags tags);
// From the prefixed form.
gossip::Tags to_compatible_form(gossip::Tags tags);
// Whether the compatible form renames one of these tags of a user.
bool has_renamed_tag(const gossip::Tags& user_tags);
// Restores the port, and undoes hide_server() and to_compatible_form().
// Each prefixed tag is also returned under its
// unprefixed name, which programs and jobs know from release 0.1.0, unless the user has that name.
gossip::Tags reveal_server(gossip::Tags tags);

}  // namespace dkron::cluster
