#include "coordination/gossip/serf/recipients/query_follow_up.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::gossip {
namespace {

struct QueryFollowUp {
  QueryHandlers handlers;
  std::set<std::string> replied;
  Timers::Handle timer;
};

void send_to_unresponsive(const std::string& message, const std::set<std::string>& replied,
                          const MemberTable& members, Memberlist& memberlist) {
  std::size_t sent = 0;
  for (const auto& [name, known] : members.all()) {
    const Member& member = known->member;
    if (member.status != MemberStatus::Alive || replied.contains(member.name)) continue;
    memberlist.send_user(member.endpoint, message, false);
    if (++sent == kQueryFollowUpLimit) return;
  }
}

}  // namespace

QueryHandlers with_follow_up(const Query& query, QueryHandlers handlers, const MemberTable& members,
                             Memberlist& memberlist, Timers& timers) {
  DK_ASSERT(query.timeout > Duration{0});
  const auto state = std::make_shared<QueryFollowUp>();
  state->handlers = std::move(handlers);
  state->replied.insert(memberlist.name());
  state->timer =
      timers.after(query.timeout / 2,
                   [message = encode(query), &replied = state->replied, &members, &memberlist] {
                     send_to_unresponsive(message, replied, members, memberlist);
                   });
  QueryHandlers noting;
  noting.on_ack = [state](const std::string& from) {
    state->replied.insert(from);
    if (state->handlers.on_ack) state->handlers.on_ack(from);
  };
  noting.on_response = [state](const std::string& from, std::string_view payload) {
    state->replied.insert(from);
    if (state->handlers.on_response) state->handlers.on_response(from, payload);
  };
  noting.on_done = state->handlers.on_done;
  return noting;
}

}  // namespace dkron::gossip
