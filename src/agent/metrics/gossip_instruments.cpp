#include "agent/metrics/gossip_instruments.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/clock.h"

namespace dkron::agent {

using Counters = gossip::Memberlist::Counters;
using gossip::MemberStatus;

namespace {

constexpr std::array kShownStatuses{MemberStatus::Alive, MemberStatus::Leaving, MemberStatus::Left,
                                    MemberStatus::Failed};

constexpr std::array kNodeStates{"alive", "suspect", "dead", "left"};  // By gossip::NodeState.

// In the order of MemberEvent::Type; the second word is Serf's own.
constexpr std::pair<std::string_view, std::string_view> kEvents[] = {{"join", "join"},
                                                                     {"leave", "left"},
                                                                     {"failed", "failed"},
                                                                     {"update", "update"},
                                                                     {"reap", "reap"}};

}  // namespace

GossipInstruments::GossipInstruments(telemetry::Metrics& metrics)
    : metrics_(metrics),
      health_score_(metrics.gauge("dkron.gossip_health_score",
                                  "Gossip health of this node, from 0 (healthy) to 7 (degraded).")),
      reference_health_score_(metrics.gauge("dkron.memberlist.health.score")),
      user_events_(metrics.counter("dkron.serf.events")),
      queries_(metrics.counter("dkron.serf.queries")),
      flaps_(metrics.counter("dkron.serf.member.flap")),
      answers_{metrics.counter("dkron.serf.query_acks"),
               metrics.counter("dkron.serf.query_duplicate_acks"),
               metrics.counter("dkron.serf.query_responses"),
               metrics.counter("dkron.serf.query_duplicate_responses")},
      coordinates_refused_(metrics.counter("dkron.serf.coordinate.rejected")),
      pings_without_time_(metrics.counter("dkron.serf.coordinate.zero-rtt")),
      coordinate_moves_(metrics.timer("dkron.serf.coordinate.adjustment-ms")),
      queues_{metrics.timer("dkron.serf.queue.Intent"), metrics.timer("dkron.serf.queue.Query"),
              metrics.timer("dkron.serf.queue.Event"),
              metrics.timer("dkron.memberlist.queue.broadcasts")},
      rounds_(metrics.timer("dkron.memberlist.gossip")),
      probes_(metrics.timer("dkron.memberlist.probeNode")),
      exchanges_(metrics.timer("dkron.memberlist.pushPullNode")),
      messages_in_(metrics.timer("dkron.serf.msgs.received")),
      messages_out_(metrics.timer("dkron.serf.msgs.sent")),
      states_in_(metrics.timer("dkron.memberlist.size.remote")),
      state_out_(metrics.gauge("dkron.memberlist.size.local")),
      streams_{metrics.counter("dkron.memberlist.tcp.accept"),
               metrics.counter("dkron.memberlist.tcp.connect"),
               metrics.counter("dkron.memberlist.tcp.sent")} {
  const auto add = [&](const char* name, const char* help, std::uint64_t Counters::*source) {
    counters_.push_back({metrics.counter(name, help), source});
  };
  add("dkron.gossip_packets_received_total", "Gossip packets received.", &Counters::packets_in);
  add("dkron.gossip_packets_sent_total", "Gossip packets sent.", &Counters::packets_out);
  add("dkron.gossip_received_bytes_total", "Bytes of gossip packets received.",
      &Counters::bytes_in);
  add("dkron.gossip_sent_bytes_total", "Bytes of gossip packets sent.", &Counters::bytes_out);
  add("dkron.gossip_packets_dropped_total",
      "Gossip packets dropped because they were corrupt, truncated or encrypted with an unknown "
      "key.",
      &Counters::packets_dropped);
  add("dkron.gossip_messages_dropped_total",
      "Gossip messages dropped because they were malformed or came from a rejected node.",
      &Counters::messages_dropped);
  add("dkron.gossip_suspicions_total", "Times a member was suspected of having failed.",
      &Counters::suspicions);
  add("dkron.gossip_deaths_total", "Times a member was declared failed.", &Counters::deaths);
  add("dkron.gossip_refutations_total", "Times this node refuted a report that it had failed.",
      &Counters::refutations);
  add("dkron.memberlist.udp.sent", "", &Counters::bytes_out);
  add("dkron.memberlist.udp.received", "", &Counters::bytes_in);
  add("dkron.memberlist.msg.alive", "", &Counters::alives);
  add("dkron.memberlist.degraded.probe", "", &Counters::probes_in_bad_health);
  add("dkron.memberlist.degraded.timeout", "", &Counters::lonely_deaths);
  add("dkron.memberlist.msg.suspect", "", &Counters::suspicions);
  add("dkron.memberlist.msg.dead", "", &Counters::deaths);
  for (const char* state : kNodeStates) {
    instances_.push_back(
        metrics.gauge("dkron.memberlist.node.instances", "", {{"node_state", state}}));
  }
  for (const auto& [event, serf] : kEvents) {
    events_.push_back(metrics.counter("dkron.agent.event_received.member-" + std::string(event)));
    serf_events_.push_back(metrics.counter("dkron.serf.member." + std::string(serf)));
  }
  for (const MemberStatus status : kShownStatuses) {
    members_.push_back(metrics.gauge("dkron.members",
                                     "Number of members in the gossip pool, by status.",
                                     {{"status", std::string(to_string(status))}}));
  }
}

void GossipInstruments::count(const gossip::MemberEvent& event) {
  const auto type = static_cast<std::size_t>(event.type);
  events_[type].add();
  serf_events_[type].add(static_cast<double>(event.members.size()));
  count_flaps(event);
}

void GossipInstruments::count_flaps(const gossip::MemberEvent& event) {
  using Type = gossip::MemberEvent::Type;
  const Duration now = system_clock().steady();
  std::erase_if(failed_at_, [now](const auto& failed) { return now - failed.second > kFlapLimit; });
  for (const gossip::Member& member : event.members) {
    if (event.type == Type::Failed) failed_at_[member.name] = now;
    if (event.type == Type::Join && failed_at_.erase(member.name) > 0) flaps_.add();
  }
}

// ---- gossip::Observer

void GossipInstruments::took(Work what, Duration length) {
  (what == Work::Probe ? probes_ : exchanges_).observe(length);
}

void GossipInstruments::time_round(const Task& round) {
  const Duration began = system_clock().steady();
  round();
  rounds_.observe(system_clock().steady() - began);
}

void GossipInstruments::saw(Size what, std::size_t bytes) {
  const auto size = static_cast<double>(bytes);
  switch (what) {
    case Size::MessageIn: return messages_in_.sample(size);
    case Size::MessageOut: return messages_out_.sample(size);
    case Size::StateIn: return states_in_.sample(size);
    case Size::StateOut: return state_out_.set(size);
  }
}

void GossipInstruments::count(Count what, std::uint64_t number) {
  streams_[static_cast<std::size_t>(what)].add(static_cast<double>(number));
}

void GossipInstruments::count_name(const std::string& kind, const std::string& name, Names& names) {
  auto known = names.find(name);
  if (known == names.end()) {
    if (names.size() >= kNameLimit) return;
    known = names.emplace(name, metrics_.counter(kind + name)).first;
  }
  known->second.add();
}

// ---- What is read

void GossipInstruments::show(const gossip::Serf& serf) {
  const auto follow = [](const telemetry::Counter& counter, std::uint64_t value) {
    counter.add(static_cast<double>(value) - counter.value());
  };
  const Counters& counters = serf.memberlist().counters();
  for (const Mirror& mirror : counters_) follow(mirror.counter, counters.*mirror.source);
  follow(user_events_, serf.counters().events);
  follow(queries_, serf.counters().queries);
  const gossip::OpenQueries::Counters& answers = serf.answers();
  follow(answers_[0], answers.acks);
  follow(answers_[1], answers.duplicate_acks);
  follow(answers_[2], answers.responses);
  follow(answers_[3], answers.duplicate_responses);
  follow(coordinates_refused_, serf.counters().coordinates_refused);
  follow(pings_without_time_, serf.counters().pings_without_time);
  using Kind = gossip::SerfBroadcasts::Kind;
  for (const Kind kind : {Kind::Intent, Kind::Query, Kind::Event})
    queues_[static_cast<std::size_t>(kind)].sample(static_cast<double>(serf.waiting(kind)));
  queues_.back().sample(static_cast<double>(serf.memberlist().waiting()));
  health_score_.set(serf.memberlist().health_score());
  reference_health_score_.set(serf.memberlist().health_score());
  std::array<int, kShownStatuses.size()> members{};
  for (const gossip::Member& member : serf.members()) {
    for (std::size_t i = 0; i < kShownStatuses.size(); ++i) {
      if (member.status == kShownStatuses[i]) ++members[i];
    }
  }
  for (std::size_t i = 0; i < members.size(); ++i) members_[i].set(members[i]);
  std::array<int, kNodeStates.size()> nodes{};
  for (const auto& node : serf.memberlist().nodes().nodes())
    ++nodes[static_cast<std::size_t>(node->record.state)];
  for (std::size_t i = 0; i < nodes.size(); ++i) instances_[i].set(nodes[i]);
}

}  // namespace dkron::agent
