#include "sim_nodes.h"

#include <algorithm>

#include "core/runner/admission.h"
#include "random_job.h"

namespace dkron::sim {

SimNodes::SimNodes(SimLoop& loop, const Clock& clock, const Faults& faults,
                   SimRunClient::Surroundings world, std::size_t spare,
                   std::function<void(const state::AttemptOpened&)> on_dispatch, Sites sites)
    : loop_(loop),
      faults_(faults),
      world_(std::move(world)),
      spare_(spare),
      on_dispatch_(std::move(on_dispatch)),
      sites_(std::move(sites)),
      peers_(clock, sites_.region_of(world_.server)),
      client_(world_, [this](const std::string& node, const RunKey& key) {
        under_way_.erase({node, key});
      }) {
  if (sites_.servers_are_nodes) return;
  for (const std::string& server : sites_.servers) add_server(server);
}

// It always seems alive.
void SimNodes::add_server(const std::string& name) {
  gossip::Member member;
  member.name = name;
  member.status = gossip::MemberStatus::Alive;
  member.meta = gossip::encode_tags(server_tags(name));
  peers_.apply(member);
}

gossip::Tags SimNodes::server_tags(const std::string& name) const {
  gossip::Tags tags{
      {"role", "dkron"},
      {"server", "true"},
      {"rpc_addr", name},
      {"region", sites_.region_of(name)},
      {std::string(cluster::kPassiveTag), "1"},
      {std::string(cluster::kMaxVersionTag), std::to_string(state::kMaxClusterVersion)},
      {std::string(cluster::kLedgerTag), "1"},
      {std::string(cluster::kPriorityTag), std::to_string(sites_.priority_of(name))}};
  if (sites_.is_witness(name)) tags[std::string(cluster::kWitnessTag)] = "1";
  return tags;
}

std::unique_ptr<runner::Nodes> SimNodes::attach(leader::RemoteRuns& remote) {
  // The leader owns its Nodes, and this object must exist before the leader does.
  class View final : public runner::Nodes {
   public:
    explicit View(SimNodes& nodes) : nodes_(nodes) {}
    std::vector<state::RunTarget> select(const model::Job&,
                                         const std::optional<model::StringMap>& tags,
                                         const needs::Needs& needs) override {
      return nodes_.select(tags, needs);
    }
    bool is_alive(const std::string& node) const override { return nodes_.is_alive(node); }
    bool is_drained(const std::string& node) const override {
      return nodes_.peers().is_drained(node) || nodes_.peers().is_standby(node);
    }
    bool matches_drained_node(const model::Job& job) const override {
      return nodes_.peers().matches_drained_node(job.tags);
    }
    std::uint32_t limit_of(const std::string& node) const override { return node_limit(node); }
    std::uint64_t journal_of(const std::string& node) const override {
      return nodes_.journal_of(node);
    }
    void dispatch(const state::AttemptOpened& attempt) override { nodes_.dispatch(attempt); }
    void cancel(const state::CancelOrdered& order) override { nodes_.cancel(order); }
    std::size_t waiting() const override { return nodes_.waiting(); }
    runner::Backlog backlog(const std::string& node) const override { return nodes_.backlog(node); }

   private:
    SimNodes& nodes_;
  };
  remote_ = &remote;
  for (const std::string& node : world_.fleet.names()) {
    believe(node, !sites_.servers_are_nodes || world_.reaches(node));
    watch(node);
  }
  return std::make_unique<View>(*this);
}

void SimNodes::watch(const std::string& node) {
  const Duration most = is_alive(node) ? seconds(10) : seconds(1);
  loop_.post_after(any_duration(world_.random, milliseconds(1), most), [this, node] {
    believe(node, world_.reaches(node) && !happens(world_.random, faults_.suspicion_permille));
    watch(node);
  });
}

needs::Program SimNodes::program_of(const std::string& node) const {
  return sites_.programs.contains(node) ? sites_.programs.at(node)
                                        : needs::Program{false, state::kMaxClusterVersion};
}

void SimNodes::believe(const std::string& node, bool alive) {
  // Only a node that is heard of tells of a new journal.
  const needs::Program program = program_of(node);
  const std::uint64_t journal =
      alive && !program.is_dkron4 ? world_.fleet.journal_of(node) : journal_of(node);
  if (alive == is_alive(node) && journal == journal_of(node)) return;
  gossip::Member member;
  member.name = node;
  member.status = alive ? gossip::MemberStatus::Alive : gossip::MemberStatus::Failed;
  const bool is_server = std::ranges::contains(sites_.servers, node);
  gossip::Tags tags{{"role", "dkron"},
                    {"region", sites_.region_of(node)},
                    {"rpc_addr", node},
                    {"pool", "main"},
                    {"kind", is_server ? "server" : "agent"},
                    {"host", sites_.host_tag(node)},
                    {std::string(cluster::kMaxVersionTag), std::to_string(program.version)},
                    {std::string(cluster::kLedgerTag), std::to_string(journal)}};
  if (is_server) tags.merge(server_tags(node));
  member.meta = gossip::encode_tags(tags);
  peers_.apply(member);
  on_peer_change ? on_peer_change(node) : remote_->on_peer_change(node);
}

std::vector<state::RunTarget> SimNodes::select(const std::optional<model::StringMap>& tags,
                                               const needs::Needs& needs) {
  std::vector<state::RunTarget> targets;
  model::StringMap wanted = tags.value_or(model::StringMap());
  wanted.try_emplace("pool", "main");  // Servers have that tag only if they run jobs.
  for (const std::string& node : peers_.select(wanted, world_.random, nullptr, needs))
    targets.push_back({node, journal_of(node)});
  return targets;
}

void SimNodes::on_change(const state::DrainChanged& change) {
  std::set<std::string> names;
  for (const store::DrainedNode& node : change.nodes.list()) names.insert(node.name());
  peers_.set_drained(std::move(names));
}

std::uint64_t SimNodes::journal_of(const std::string& node) const {
  const cluster::Peer* peer = peers_.find(node);
  return peer == nullptr ? 0 : peer->journal;
}

void SimNodes::dispatch(const state::AttemptOpened& attempt) {
  on_dispatch_(attempt);
  const RunKey key{attempt.job->uid, attempt.group, attempt.attempt};
  under_way_.insert({attempt.node, key});
  if (!attempt.canceled_by.empty()) client_.on_canceled(attempt.node, key);
  remote_->dispatch(attempt);
}

void SimNodes::cancel(const state::CancelOrdered& order) {
  const RunKey key{order.uid, order.group, order.attempt};
  client_.on_canceled(order.node, key);
  remote_->cancel(order.node, key, "by " + order.by);
}

// The launcher's limit is large; a small fleet pretends that most of it is taken. It is told all
// that waits, also for nodes that are gone, so that the Fleet can hold it to its limit.
std::size_t SimNodes::waiting() const {
  return runner::Admission::kPlaces - spare_ + world_.fleet.waiting() + under_way_.size();
}

void SimNodes::on_change(const state::AttemptFinished& change) {
  const model::Execution& run = change.execution;
  under_way_.erase({run.node_name, {change.uid, run.group, run.attempt}});
}

void SimNodes::on_change(const state::AttemptMoved& change) {
  under_way_.erase({change.node, {change.uid, change.group, change.attempt}});
}

void SimNodes::on_change(const state::JobDeleted& change) {
  std::erase_if(under_way_, [&](const auto& order) { return order.second.uid == change.uid; });
}

void SimNodes::on_change(const state::DeletedRunChanged& change) {
  const store::DeletedRun& run = change.run;
  if (!change.is_open) under_way_.erase({run.node(), {run.uid(), run.group(), run.attempt()}});
}

void SimNodes::stop() {
  under_way_.clear();
  client_.on_leadership_lost();
}

}  // namespace dkron::sim
