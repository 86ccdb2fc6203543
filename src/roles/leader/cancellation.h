// Cancels all runs that a request names, however many commands that takes.
//
// One command cancels up to state::kRunsCanceledAtOnce runs. The request succeeds only when no run
// is left that was in progress when it began. Otherwise its error says how many were canceled, and
// it is safe to repeat. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/state/request.h"
#include "lib/base/task_loop.h"
#include "lib/base/time_zone.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::leader {

struct CancellationServices {
  TaskLoop& loop;
  Workers& workers;
  const store::Store& store;
  // Responds with the payload of the outcome. A refusal by the state machine is an error.
  std::function<void(const store::CancelRunsCommand&, state::OnWritten)> propose;
  // Set if the job's overdue times are to be canceled too.
  std::function<void(const store::MissCommand&, state::OnWritten)> propose_miss{};
  TimeZone server_zone = TimeZone::utc();
};

// `command` has no range of groups yet.
void cancel_in_batches(CancellationServices services, store::CancelRunsCommand command,
                       state::OnResponseTo<state::CancelRuns> done);

}  // namespace dkron::leader
