// Puts a new server to use, so that its idle memory includes the code and data that any use needs.
#pragma once

#include "server_process.h"

namespace dkron::bench {

// Runs a shell job, and requests what a browser does for the first page of the web UI. The job
// stays, and is never due. Ends the program with a message if a request fails.
void run_job_and_load_ui(const ServerProcess& server);

}  // namespace dkron::bench
