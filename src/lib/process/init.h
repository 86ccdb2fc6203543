// The first process of a machine or container inherits every orphan, and has to collect them.
#pragma once

namespace dkron::process {

// As process 1 this program splits in two: the first collects, passes signals on and ends as the
// second does, which returns from here. Otherwise nothing happens. Only while there is one thread.
void leave_init_behind();

}  // namespace dkron::process
