// What the users of the other simulations do with owed work, whatever the advice is.
#pragma once

#include "core/state/control.h"
#include "lib/base/random.h"
#include "storage/store/store.h"

namespace dkron::sim {

// Finishes, marks or dismisses a few times of a random entry, or withdraws a request.
void request_owed_change(Random& random, const store::Reader& reader, state::Control& leader);

}  // namespace dkron::sim
