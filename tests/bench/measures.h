// The measures of `compare`. Each starts its own servers and prints its rows of the table.
#pragma once

#include "comparison.h"

namespace dkron::bench {

void compare_http(const Comparison& comparison);
void compare_remote(const Comparison& comparison);
void compare_fleet(const Comparison& comparison);
void compare_overload(const Comparison& comparison);
void compare_replicated(const Comparison& comparison);
void compare_lag(const Comparison& comparison);
void compare_arrival(const Comparison& comparison);
void compare_spread(const Comparison& comparison);

void compare_burst(const Comparison& comparison);
void compare_killed(const Comparison& comparison);

void compare_dormant(const Comparison& comparison);
void compare_filter(const Comparison& comparison);
void compare_create(const Comparison& comparison);
void compare_follower(const Comparison& comparison);
void compare_failover(const Comparison& comparison);

}  // namespace dkron::bench
