// The witness's rule for two regions: outside a switch, runs begin only in the active one.
#include "report.h"
#include "witness.h"

namespace dkron::sim {

void Witness::check_region(const state::Change& change) {
  if (const auto* changed = std::get_if<state::RegionsChanged>(&change)) {
    if (!regions_.active().empty() && changed->regions.active() != regions_.active()) ++switches_;
    regions_ = changed->regions;
  }
  const auto* opened = std::get_if<state::AttemptOpened>(&change);
  if (opened == nullptr || has_opened(opened->group) || regions_.active().empty() ||
      regions_.has_unfinished_switch() || sites_.region_of(opened->node) == regions_.active())
    return;
  fail_simulation("a run of " + opened->job->name + " begins on the standby node " + opened->node +
                  " at " + format_duration(time_.now()));
}

}  // namespace dkron::sim
