// A write that is asked for a dry run performs one or is refused, wherever and however it is asked.
//
// The router applies this rule before any handler, so a route that knows nothing of dry runs is
// safe. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

#include "lib/base/error.h"
#include "lib/codec/json.h"
#include "lib/net/http/http.h"

namespace dkron::api {

struct DryRunRule {
  // Where the handler reads `dry_run`. Always: the route never changes anything.
  enum class Place : std::uint8_t { Nowhere, Query, Body, Always };
  // Which bodies can ask for something. Any other is a user's data, such as a secret or a calendar.
  enum class Options : std::uint8_t { InAnyBody, InJsonObject, InNoBody };

  Place place = Place::Nowhere;
  Options options = Options::InAnyBody;
};

// From the route's operation in openapi.json: its parameter or field `dry_run`,
// `x-changes-nothing`, and the media types of its `requestBody`.
DryRunRule find_dry_run_rule(net::Method method, std::string_view pattern);

// It skips a body of more than 1 MiB, which would hold up the main thread. The handler of such a
// route must refuse unknown fields, or call the functions below on a worker.
Result<void> check_dry_run(std::string_view pattern, const net::Request& request);
Result<void> check_no_dry_run_field(const codec::JsonValue& object);
Result<void> check_no_dry_run_part(std::string_view multipart_body);

}  // namespace dkron::api
