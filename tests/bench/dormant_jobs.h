// Very many one-off jobs that are not due.
//
// The API would take too long, so they are written into a stopped server's store, at its cluster
// version. The server then adds its own indexes.
#pragma once

#include <cstdint>
#include <string>

#include "server_process.h"

namespace dkron::bench {

inline constexpr double kDormantTimeoutSeconds = 600;

std::string dormant_name(std::int64_t number);
// Copies the job dormant_name(0) until there are `count`. They are due in the year from the Unix
// second `earliest`. A failure is fatal.
void copy_dormant_job(const ServerProcess& stopped, std::int64_t count, std::int64_t earliest);
// Waits until the server has built its indexes, and its compactions have ended.
void wait_until_settled(const ServerProcess& server);

}  // namespace dkron::bench
