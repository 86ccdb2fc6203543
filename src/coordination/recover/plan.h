// The plan of a recovery: which survivor goes on, with what, and what becomes of the others.
//
// Made from the reports of all that is left, without touching any of it; carried out on each server
// by apply(). Of the survivors the one with the largest (last term, last index) holds everything
// that was committed and is not lost with the others: a server that led in the later term had it
// all, and so has who follows it. The others begin empty and are brought up by the new leader, so
// no two histories meet. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "coordination/recover/inspect.h"
#include "lib/base/time.h"

namespace dkron::recover {

// The rule of that choice, for whatever tells what a server holds. Names decide between equals, so
// that everybody comes to the same result.
template <class Holding>
bool holds_more(const Holding& a, const Holding& b) {
  return std::tie(a.last_term, a.last_index, b.node_name) >
         std::tie(b.last_term, b.last_index, a.node_name);
}

struct PlanOptions {
  std::optional<std::uint64_t> up_to;  // Entries behind it are dropped.
  bool drop_uncertain = false;         // So are those that nobody knows to be committed.
  bool despite_quorum = false;         // Enough servers are left to go on without a recovery.
  std::string asked_server{};          // Among equal standbys, those of its region are preferred.
  bool ignore_backup = false;          // Nothing is taken from the continuous backup.
  Instant stopped_at{};                // See Plan.
};

struct Plan {
  struct Chosen {
    std::string node;
    std::string address;  // Of its RPC port, as the group knew it.
    std::string digest;   // See Inspection::digest.
    std::uint64_t last_term = 0;
    std::uint64_t last_index = 0;
    std::uint64_t certain_index = 0;
    std::uint64_t kept_index = 0;
    Instant news_at;    // When it last heard of a change; zero: not known.
    std::string mends;  // What keeps it from starting without this plan; empty: nothing does.
  };
  struct Other {
    std::string node;
    std::string digest;
    std::uint64_t lacks = 0;  // Entries of the chosen one that it does not have.
    // Entries that only it has. No leader can have committed them, unless it was recovered apart.
    std::uint64_t alone = 0;
    std::uint64_t recovery_epoch = 0;
    std::string damage;  // Why it cannot be chosen, however much it holds; empty: it could be.
  };

  std::string id;  // Of its content.
  Instant made_at;
  std::uint64_t cluster_id = 0;
  std::uint64_t recovery_epoch = 0;  // Before the recovery.
  Chosen chosen;
  std::vector<Other> others;       // Best first.
  std::vector<raft::Server> lost;  // Voters of whom there is no report.
  std::vector<ToldEntry> forced;   // Take effect although nobody knows that they were committed.
  std::vector<ToldEntry> dropped;  // Behind kept_index.
  BackupReport continuous_backup;  // If it is newer, kept_index is its last one.
  // The operator states that the lost servers started nothing after this. Zero: until the recovery.
  Instant stopped_at;
  // Zero: it does not expire. It is not part of the id, which earlier releases check too.
  Instant valid_until;

  // For the operator. They are not part of the id, and parse_plan() does not restore them.
  Outlook outlook;
  std::vector<std::string> warnings;
  std::uint64_t overruled_epoch = 0;  // That fenced the survivors; 0: they are not fenced.
};

// Conflict: enough servers are left, so nothing is to be recovered; the text says what to do
// instead. InvalidArgument: the reports do not belong together, none is usable, or the options ask
// for what cannot be had.
Result<Plan> make_plan(const std::vector<Inspection>& reports, const PlanOptions& options,
                       Instant now);

std::string to_json(const Plan& plan);
Result<Plan> parse_plan(std::string_view text);

// For the operator: what is kept, what is lost, and which jobs run at once. An online recovery has
// no options to discard entries, so they are not mentioned when `is_online`.
std::string describe_effects(const Plan& plan, bool is_online);

// For the operator: what is safe, what takes effect, what is lost, and the commands that follow.
// `plan_file` is how these name the plan. `directories` holds the known data directories by node.
using DataDirectories = std::map<std::string, std::string>;
std::string describe(const Plan& plan, const std::string& plan_file,
                     const DataDirectories& directories = {});

}  // namespace dkron::recover
