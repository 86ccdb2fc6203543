#include "used_server.h"

#include <string>

#include "child_process.h"
#include "http_load.h"

namespace dkron::bench {
namespace {

std::string fetch_or_exit(const ServerProcess& server, const std::string& request) {
  std::string body = fetch(server.port(), request);
  if (body.empty()) fatal("this request failed: " + request.substr(0, request.find('\r')));
  return body;
}

}  // namespace

void run_job_and_load_ui(const ServerProcess& server) {
  fetch_or_exit(server,
                make_post("/v1/jobs", R"({"name":"used","schedule":"@manually","executor":"shell",)"
                                      R"("executor_config":{"command":"echo done"}})"));
  fetch_or_exit(server, make_post("/v1/jobs/used/run?wait=true", ""));
  const std::string page = fetch_or_exit(server, make_get("/ui/"));
  std::size_t asset = page.find("assets/");
  if (asset == std::string::npos) fatal("the web UI's page names no script");
  for (; asset != std::string::npos; asset = page.find("assets/", asset + 1))
    fetch_or_exit(server, make_get("/ui/" + page.substr(asset, page.find('"', asset) - asset)));
  for (const char* path : {"/v1/jobs", "/v1/jobs/used/executions", "/v1/members", "/v1/stats",
                           "/v1/busy", "/v1/cluster/health"})
    fetch_or_exit(server, make_get(path));
}

}  // namespace dkron::bench
