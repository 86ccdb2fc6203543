#include "core/state/reports/test_commands.h"

#include "domain/model/rows.h"

namespace dkron::state::testing_support {

raft::Command settle_command(const store::UncertainTimes& times) {
  store::SettleTimesCommand settle;
  *settle.add_jobs() = times;
  return make_command(Kind::SettleTimes, settle);
}

raft::Command random_node_facts(Random& random, Instant now) {
  const std::string name = "n" + std::to_string(random.below(2));
  if (random.below(3) == 0) {
    store::UpdateRosterCommand update;
    update.add_nodes()->set_name(name);
    update.mutable_nodes(0)->set_journal(1);
    update.add_removed("n" + std::to_string(random.below(4)));
    return make_command(Kind::UpdateRoster, update);
  }
  store::RecordJournalsCommand record;
  record.add_journals()->set_node(name);
  record.mutable_journals(0)->set_id(1);
  record.set_has_results(random.below(3) != 0);
  model::set_time(record.mutable_now(), now);
  return make_command(Kind::RecordJournals, record);
}

}  // namespace dkron::state::testing_support
