// What the witness knows of consensus: one history, and who may lead.
#include <algorithm>

#include "core/state/invariants.h"
#include "lib/base/checksum.h"
#include "report.h"
#include "witness.h"

namespace dkron::sim {
namespace {

std::uint64_t checksum_of(const raft::Command& command) {
  return checksum64(std::to_string(command.kind) + "/" + std::to_string(command.request_id) + "/" +
                    command.payload);
}

std::uint64_t checksum_of(const store::MemoryStore::Rows& rows) {
  std::string bytes;
  for (const auto& [key, value] : rows) {
    bytes += std::to_string(key.size()) + "/" + std::to_string(value.size()) + "/";
    bytes += key;
    bytes += value;
  }
  return checksum64(bytes);
}

bool is_same(const std::vector<raft::Command>& a, std::span<const raft::CommandView> b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const raft::Command& x, const raft::CommandView& y) {
                      return x.kind == y.kind && x.version == y.version &&
                             x.request_id == y.request_id && x.payload == y.payload;
                    });
}

store::MemoryStore& copy_rows(const store::MemoryStore& from, store::MemoryStore& to) {
  for (const auto& [key, value] : from.rows()) to.batch().put(key, value);
  must(to.commit());
  return to;
}

}  // namespace

Witness::Witness(const SimTime& time, const store::MemoryStore& first)
    : time_(time), sites_(), predicts_(false), state_(open_store(copy_rows(first, store_))) {
  machine_ = must(state::Machine::open(*state_, [](const state::Changes&, std::uint64_t) {}));
  first_index_ = machine_->applied_index();
}

std::vector<raft::CommandView> views_of(const Entry& entry) {
  std::vector<raft::CommandView> views;
  for (const raft::Command& c : entry.commands)
    views.push_back({c.kind, c.version, c.request_id, c.payload});
  return views;
}

bool same_outcomes(const std::vector<raft::Outcome>& a, const std::vector<raft::Outcome>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const raft::Outcome& x, const raft::Outcome& y) {
                      return x.code == y.code && x.message == y.message && x.payload == y.payload;
                    });
}

const Entry& Witness::on_apply(const std::string& server, std::uint64_t before, std::uint64_t index,
                               std::span<const raft::CommandView> commands) {
  if (index > last_index()) {
    define(server, before, index, commands);
    return entries_.back();
  }
  const auto known =
      std::lower_bound(entries_.begin(), entries_.end(), index,
                       [](const Entry& entry, std::uint64_t i) { return entry.index < i; });
  const std::string what = server + " applies entry " + std::to_string(index);
  if (known->index != index || !is_same(known->commands, commands)) {
    fail_simulation(what + ", which others have seen with other commands");
  }
  const std::uint64_t expected = known == entries_.begin() ? first_index_ : std::prev(known)->index;
  if (before != expected) {
    fail_simulation(what + " behind entry " + std::to_string(before) + " and leaves out entry " +
                    std::to_string(expected));
  }
  return *known;
}

void Witness::define(const std::string& server, std::uint64_t before, std::uint64_t index,
                     std::span<const raft::CommandView> commands) {
  if (before != last_index()) {
    fail_simulation(server + " applies the new entry " + std::to_string(index) + " behind entry " +
                    std::to_string(before) + ", but entry " + std::to_string(last_index()) +
                    " is committed");
  }
  Entry& entry = entries_.emplace_back();
  entry.index = index;
  for (const raft::CommandView& c : commands) {
    entry.commands.push_back({c.kind, c.version, c.request_id, std::string(c.payload)});
    committed_.insert(checksum_of(entry.commands.back()));
  }
  if (predicts_) start_promises_.before_entry(entry, cluster_version());
  if (predicts_) pipelines_.before_entry(index, entry.commands);
  auto outcomes = machine_->apply(index, commands);
  if (!outcomes) fail_simulation("the witness cannot apply: " + outcomes.error().message);
  entry.outcomes = std::move(*outcomes);
  changes_.clear();
  machine_->publish();
  // The invariants cost far more than everything else, and a broken one rarely heals.
  constexpr std::size_t kEntriesPerCheck = 64;
  if (predicts_ || entries_.size() % kEntriesPerCheck == 1) check_invariants();
  if (!predicts_) return;
  read_entry(entry);
  start_promises_.after_entry(entry, changes_);
}

void Witness::check_invariants() {
  const std::uint64_t since = std::exchange(checked_index_, last_index());
  for (const std::string& violation : must(state::check_invariants(reader(), since)))
    fail_simulation("after entry " + std::to_string(last_index()) + ": " + violation);
}

void Witness::on_state(const std::string& server, std::uint64_t index,
                       const store::MemoryStore& store) {
  const std::uint64_t sum = checksum_of(store.rows());
  if (index == last_index()) {
    check_replica(server, store);
  } else if (states_.emplace(index, sum).first->second != sum) {
    fail_simulation(server + " has another state at entry " + std::to_string(index));
  }
  states_[index] = sum;
}

void Witness::on_leader(const std::string& server, std::uint64_t term,
                        std::uint64_t last_log_index) {
  const bool is_newest = leaders_.empty() || leaders_.rbegin()->first < term;
  const std::string& leader = leaders_.emplace(term, server).first->second;
  if (leader != server) {
    fail_simulation(leader + " and " + server + " both lead in term " + std::to_string(term));
  }
  if (is_newest) promises_.on_new_leader();
  if (is_newest) start_promises_.on_new_leader();
  if (is_newest && last_log_index < last_index()) {
    fail_simulation(server + " leads in term " + std::to_string(term) + " with a log up to entry " +
                    std::to_string(last_log_index) + ", but entry " + std::to_string(last_index()) +
                    " is committed");
  }
}

void Witness::on_stored(const std::string& server, std::uint64_t index, const DiskEntry& entry) {
  const std::uint64_t sum = checksum64(std::to_string(entry.type) + "/" + entry.bytes);
  if (stored_.emplace(std::pair(index, entry.term), sum).first->second != sum) {
    fail_simulation(server + " has another entry " + std::to_string(index) + " of term " +
                    std::to_string(entry.term) + " than others");
  }
}

void Witness::on_confirmed(const std::vector<raft::Command>& commands) const {
  for (const raft::Command& command : commands) {
    if (committed_.count(checksum_of(command)) == 0) {
      fail_simulation("a command of kind " + std::to_string(command.kind) +
                      " was confirmed and is not committed");
    }
  }
}

}  // namespace dkron::sim
