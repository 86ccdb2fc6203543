// What keeps starting runs after a cancellation. Reads the disk: worker threads only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "domain/auth/authorize.h"
#include "storage/store/store.h"

namespace dkron::api {

// A warning for each backfill and each request to finish owed times, of the jobs or of their roots.
Result<std::vector<std::string>> warn_of_continuing_work(const store::Reader& reader,
                                                         const auth::Principal& caller,
                                                         const std::set<std::string>& jobs);

}  // namespace dkron::api
