// The routes for runs across jobs, and what they share.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "history.pb.h"
#include "roles/api/handlers.h"

namespace dkron::api {

void add_run_list_route(Router& router, const Services& services);

std::string_view run_outcome_name(store::RunSummary::Outcome outcome);
// Whether the run has an execution with this ID.
bool has_execution(const store::Reader& reader, std::uint64_t uid, std::int64_t group,
                   std::string_view id);
// Null for 0.
std::optional<Instant> nanos_or_null(std::int64_t time);
Result<std::size_t> read_limit(const Exchange& exchange, std::size_t standard, std::size_t most);

}  // namespace dkron::api
