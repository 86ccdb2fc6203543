#include "agent/metrics/raft_instruments.h"

namespace dkron::agent {
namespace {

using raft::Observer;

const std::string kRaft = "dkron.raft.";

std::string name_of(Observer::Count what) {
  switch (what) {
    case Observer::Count::Barriers: return "barrier";
    case Observer::Count::HeartbeatTimeouts: return "transition.heartbeat_timeout";
    case Observer::Count::LeaseTimeouts: return "transition.leader_lease_timeout";
  }
  return "";
}

std::string name_of(Observer::Level what) {
  switch (what) {
    case Observer::Level::DispatchedCommands: return "leader.dispatchNumLogs";
    case Observer::Level::CommittedCommands: return "commitNumLogs";
    case Observer::Level::RestoreMs: return "fsm.lastRestoreDuration";
  }
  return "";
}

std::string name_of(Observer::Work what) {
  switch (what) {
    case Observer::Work::WriteOwnEntries: return "leader.dispatchLog";
    case Observer::Work::StoreEntries: return "rpc.appendEntries.storeLogs";
    case Observer::Work::Apply: return "fsm.apply";
    case Observer::Work::TakeSnapshot: return "fsm.snapshot";
    case Observer::Work::StoreSnapshot: return "snapshot.persist";
    case Observer::Work::WholeSnapshot: return "snapshot.takeSnapshot";
    case Observer::Work::Restore: return "fsm.restore";
    case Observer::Work::AskForVote: return "candidate.electSelf";
    case Observer::Work::AskForPreVote: return "candidate.preElectSelf";
    case Observer::Work::AnswerHeartbeat: return "rpc.processHeartbeat";
    case Observer::Work::AnswerVote: return "rpc.requestVote";
    case Observer::Work::AnswerEntries: return "rpc.appendEntries";
    case Observer::Work::AnswerSnapshot: return "rpc.installSnapshot";
  }
  return "";
}

std::string name_of(Observer::Call what) {
  switch (what) {
    case Observer::Call::Heartbeat: return "replication.heartbeat";
    case Observer::Call::Entries: return "replication.appendEntries.rpc";
    case Observer::Call::Snapshot: return "replication.installSnapshot";
  }
  return "";
}

// One instrument for each enumerator up to `last`.
template <class Enum, class Make>
auto make_all(Enum last, Make make) {
  std::vector<decltype(make(std::string()))> all;
  for (int i = 0; i <= static_cast<int>(last); ++i)
    all.push_back(make(kRaft + name_of(static_cast<Enum>(i))));
  return all;
}

}  // namespace

RaftInstruments::RaftInstruments(telemetry::Metrics& metrics)
    : metrics_(metrics),
      counts_(make_all(Count::LeaseTimeouts,
                       [&](const std::string& name) { return metrics.counter(name); })),
      levels_(
          make_all(Level::RestoreMs, [&](const std::string& name) { return metrics.gauge(name); })),
      works_(make_all(Work::AnswerSnapshot,
                      [&](const std::string& name) { return metrics.timer(name); })),
      busy_(metrics.timer(kRaft + "thread.main.saturation")) {}

void RaftInstruments::count(Count what) {
  counts_[static_cast<std::size_t>(what)].add();
}

void RaftInstruments::set(Level what, double value) {
  levels_[static_cast<std::size_t>(what)].set(value);
}

void RaftInstruments::took(Work what, Duration length) {
  works_[static_cast<std::size_t>(what)].observe(length);
}

void RaftInstruments::took(Call what, const std::string& node_name, Duration length) {
  const Server& to = server(node_name);
  const std::size_t first = 2 * static_cast<std::size_t>(what);
  to.calls[first].observe(length);
  to.calls[first + 1].observe(length);
}

void RaftInstruments::sent_entries(const std::string& node_name, std::uint64_t count) {
  for (const telemetry::Counter& counter : server(node_name).entries)
    counter.add(static_cast<double>(count));
}

void RaftInstruments::was_busy(double share) {
  busy_.sample(share);
}

RaftInstruments::Server& RaftInstruments::server(const std::string& node_name) {
  const auto known = servers_.find(node_name);
  if (known != servers_.end()) return known->second;
  Server& added = servers_[node_name];
  const telemetry::Labels labels{{"peer_id", node_name}};
  for (const Call call : {Call::Heartbeat, Call::Entries, Call::Snapshot}) {
    const std::string name = kRaft + name_of(call);
    added.calls.push_back(metrics_.timer(name, labels));
    added.calls.push_back(metrics_.timer(name + "." + node_name));
  }
  const std::string entries = kRaft + "replication.appendEntries.logs";
  added.entries = {metrics_.counter(entries, "", labels),
                   metrics_.counter(entries + "." + node_name)};
  return added;
}

}  // namespace dkron::agent
