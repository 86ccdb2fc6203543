// The routes of destinations, incidents and silences.
#pragma once

#include <string>

#include "roles/api/handlers.h"

namespace dkron::api {

void add_destination_routes(Router& router, const Services& services);
void add_silence_routes(Router& router, const Services& services);

inline auth::Action destination_action(auth::Verb verb, const std::string& name) {
  return {auth::kByPath, auth::bit(verb), "/v1/destinations/" + auth::as_one_segment(name)};
}

inline bool may_read_destination(const auth::Grant& grant, const std::string& name) {
  return auth::authorize(grant.shared_principal(), destination_action(auth::Verb::Read, name))
      .has_value();
}

}  // namespace dkron::api
