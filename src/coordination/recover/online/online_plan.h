// The decisions of an online recovery, from a survey and the survivors' reports. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "coordination/recover/online/survey.h"
#include "coordination/recover/plan.h"

namespace dkron::recover {

// The reachable servers that hold data of the cluster and epoch of the surveying server. If that
// server is empty, the latest epoch that responded takes its place.
// Conflict: a server has a leader, or the recovery cannot be made from here; the text says why.
Result<std::vector<rpc::Standing>> find_survivors(const Survey& survey);

struct OnlinePlan {
  // Its id is a digest of the survivors and their logs. If the plan expires, a hyphen and that Unix
  // time follow, so that any server can check it.
  Plan plan;
  rpc::RecoveryOrder order;
  std::string chosen_address;
  bool has_only_witnesses = false;  // Then the recovered cluster does not become ready.
};

// `reports` are those of find_survivors(survey). Errors as for make_plan().
Result<OnlinePlan> make_online_plan(const Survey& survey, const std::vector<Inspection>& reports,
                                    Instant now, PlanOptions options = {});

// Gives `current` the id that the operator confirmed. Conflict: that plan is outdated.
Result<void> confirm(const std::string& id, Instant now, OnlinePlan* current);

// For servers that would count as lost, but that respond to gossip.
Error refusal_for_live_servers(const Survey& survey, const std::vector<std::string>& names);

// The fields of a plan file, and "text" and "stale_seconds" for the operator.
std::string to_json(const OnlinePlan& plan);

}  // namespace dkron::recover
