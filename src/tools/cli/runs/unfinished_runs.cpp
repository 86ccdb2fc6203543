#include "tools/cli/runs/unfinished_runs.h"

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {

std::vector<json::object> fetch_runs_for_terminal(const ApiClient& client,
                                                  const std::string& outcome,
                                                  const std::string& job) {
  DK_ASSERT(outcome == "waiting" || outcome == "running");
  std::vector<json::object> runs;
  if (!prints_to_terminal()) return runs;
  // An unfinished run overlaps any recent range, which spares the server the older ones.
  const std::string since = format_rfc3339(system_clock().wall() - minutes(10));
  const std::string path = "/v1/runs?limit=1000&outcome=" + outcome +
                           "&job=" + net::encode_query(job) + "&since=" + net::encode_query(since);
  const auto page = object_from(client.call("GET", path)).value_or(json::object());
  for (const json::value& run : array_in(page, "runs")) {
    if (run.is_object()) runs.push_back(run.get_object());
  }
  return runs;
}

}  // namespace dkron::cli
