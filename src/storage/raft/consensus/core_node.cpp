#include "storage/raft/consensus/core_node.h"

#include <set>

#include "storage/raft/log/entry.h"
#include "storage/raft/transport/address.h"
#include "storage/raft/transport/hello.h"

namespace dkron::raft {
namespace {

Error closed_error() {
  return {ErrorCode::Unavailable, "this server is shutting down"};
}

Result<void> check_initial_voters(const std::vector<InitialVoter>& voters,
                                  const std::string& own_name) {
  const auto bad = [](const std::string& why) {
    return fail(ErrorCode::InvalidArgument, "the initial Raft configuration " + why);
  };
  if (voters.size() > Node::kMaxInitialVoters)
    return bad("has more than " + std::to_string(Node::kMaxInitialVoters) + " servers");
  std::set<std::string> names;
  for (const InitialVoter& voter : voters) {
    if (auto checked = check_server(voter.node_name, voter.address); !checked) return checked;
    if (!names.insert(voter.node_name).second) return bad("lists " + voter.node_name + " twice");
  }
  if (!names.contains(own_name)) return bad("does not list " + own_name);
  return {};
}

}  // namespace

Result<void> check_server(const std::string& node_name, const std::string& address) {
  const auto bad = [](std::string text) {
    return fail(ErrorCode::InvalidArgument, std::move(text));
  };
  if (node_name.empty() || node_name.find('\0') != std::string::npos) {
    return bad("the node name must not be empty");
  }
  if (!find_host_port(address))
    return bad("\"" + address + "\" is not an address of the form host:port");
  if (server_address(node_name, address).size() > kAddressLimitBytes) {
    return bad("the node name and address together exceed " + std::to_string(kAddressLimitBytes) +
               " bytes");
  }
  return {};
}

void CoreNode::propose(std::vector<Command> commands, ProposeCallback callback, bool may_linger) {
  std::size_t bytes = 0;
  for (const Command& command : commands) {
    const std::size_t size = encoded_size(command);
    if (entry_size(size) > kEntryLimitBytes) {
      return answer(
          std::move(callback),
          fail(ErrorCode::TooLarge, "a command of " + std::to_string(command.payload.size()) +
                                        " bytes does not fit into a Raft entry of " +
                                        std::to_string(kEntryLimitBytes) + " bytes"));
    }
    bytes += size;
  }
  if (commands.empty()) return answer(std::move(callback), std::vector<Outcome>());

  std::atomic<std::size_t>& queued_bytes = shared().queued_bytes;
  if (queued_bytes.fetch_add(bytes) + bytes > kQueueLimitBytes) {
    queued_bytes -= bytes;
    return answer(
        std::move(callback),
        fail(ErrorCode::Overloaded, "too many writes are queued for the Raft log; retry later"));
  }
  auto proposal = std::make_shared<Proposal>();
  proposal->commands = std::move(commands);
  proposal->callback = std::move(callback);
  proposal->may_linger = may_linger;
  proposal->queued_at = clock_.steady();
  proposal->bytes = bytes;
  if (shared().inbox.put(std::move(proposal))) tell_of_proposals();
}

void CoreNode::together(const Task& proposing) {
  const bool must_tell = shared().inbox.expect();
  proposing();
  if (must_tell) tell_of_proposals();
}

void CoreNode::tell_of_proposals() {
  if (post_to_core([](Core& core) { core.take_proposals(); })) return;
  for (const auto& refused : shared().inbox.take()) {
    shared().queued_bytes -= refused->bytes;
    answer(std::move(refused->callback), fail(closed_error()));
  }
}

void CoreNode::order(OnDone done, std::function<void(Core&, OnDone)> call) {
  if (!post_to_core([done, call = std::move(call)](Core& core) { call(core, done); })) {
    answer(std::move(done), closed_error());
  }
}

void CoreNode::barrier(std::function<void(Result<void>)> callback) {
  order(std::move(callback), [](Core& core, OnDone done) { core.barrier(std::move(done)); });
}

void CoreNode::snapshot(std::function<void(Result<void>)> callback) {
  order(std::move(callback), [](Core& core, OnDone done) { core.snapshot(std::move(done)); });
}

void CoreNode::found(OnDone done) {
  order(std::move(done), [](Core& core, OnDone d) { core.found(std::move(d)); });
}

void CoreNode::adopt(std::uint64_t cluster_id, std::uint64_t recovery_epoch, OnDone done) {
  order(std::move(done),
        [=](Core& core, OnDone d) { core.adopt(cluster_id, recovery_epoch, std::move(d)); });
}

void CoreNode::bootstrap(std::uint64_t cluster_id, std::vector<InitialVoter> voters, OnDone done) {
  if (auto checked = check_initial_voters(voters, identity().node_name); !checked) {
    return answer(std::move(done), checked.error());
  }
  order(std::move(done), [cluster_id, voters = std::move(voters)](Core& core, OnDone d) {
    core.bootstrap(cluster_id, voters, std::move(d));
  });
}

void CoreNode::settle_initial_voter(std::string node_name, OnDone done) {
  order(std::move(done), [name = std::move(node_name)](Core& core, OnDone d) {
    core.settle_initial_voter(name, std::move(d));
  });
}

void CoreNode::add_server(std::string node_name, std::string address, OnDone done) {
  if (auto checked = check_server(node_name, address); !checked) {
    return answer(std::move(done), checked.error());
  }
  order(std::move(done),
        [name = std::move(node_name), address = std::move(address)](Core& core, OnDone d) {
          core.add_server(name, address, std::move(d));
        });
}

void CoreNode::promote(std::string node_name, OnDone done) {
  order(std::move(done),
        [name = std::move(node_name)](Core& core, OnDone d) { core.promote(name, std::move(d)); });
}

void CoreNode::demote(std::string node_name, OnDone done) {
  order(std::move(done),
        [name = std::move(node_name)](Core& core, OnDone d) { core.demote(name, std::move(d)); });
}

void CoreNode::remove_server(std::uint64_t id, OnDone done) {
  order(std::move(done), [id](Core& core, OnDone d) { core.remove_server(id, std::move(d)); });
}

void CoreNode::transfer_leadership(Successor successor, OnDone done) {
  order(std::move(done), [successor = std::move(successor)](Core& core, OnDone d) {
    core.transfer_leadership(successor, std::move(d));
  });
}

void CoreNode::answer(ProposeCallback callback, Result<std::vector<Outcome>> result) {
  post_answers_([callback = std::move(callback), result = std::move(result)] { callback(result); });
}

void CoreNode::answer(OnDone done, Error error) {
  post_answers_([done = std::move(done), error = std::move(error)] { done(fail(error)); });
}

}  // namespace dkron::raft
