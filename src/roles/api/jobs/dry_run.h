// /v1/dry-run: the checks of the writes that `dkron job apply` makes, without storing anything.
//
// They have their own paths, because a server that does not know a query parameter would write.
// Main loop's thread.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job_defaults.h"
#include "roles/api/handlers.h"

namespace dkron::api {

// With ?import=true, a job comes from Dkron 4, and keeps its meaning.
model::JobOrigin origin_of(const Exchange& exchange);
// Parses the request's body. Fails if a part of it would be lost.
Result<model::Job> read_sent_job(const Services& services, const Exchange& exchange,
                                 bool take_computed, std::vector<std::string>* warnings);

// Reviews the job as a save would, or fails as the save would. On a worker thread.
// `new_pool` need not exist yet.
Result<model::JobReview> try_definition(const Services& services, model::Job job,
                                        model::JobOrigin origin, std::string_view new_pool = {});

// Gives the exchange the grant that the real route would.
Result<void> authorize_as(const ExchangePtr& exchange, const auth::Action& action);
Reply answer_dry_run(const Services& services, const state::Requirement& requirement,
                     const std::vector<std::string>& warnings);
// Takes the place of submitting a job that has passed the checks of POST /v1/jobs.
Reply answer_dry_save(const Services& services, model::Job job, const model::JobReview& review,
                      std::vector<std::string> warnings);
// `save` makes the checks of POST /v1/jobs, and ends in answer_dry_save().
void add_dry_run_routes(Router& router, const Services& services, const RouteHandler& save);

}  // namespace dkron::api
