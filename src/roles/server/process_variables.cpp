#include "roles/server/process_variables.h"

#include <algorithm>

#include "core/state/views.h"
#include "domain/config/secrets.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/heap.h"
#include "lib/base/log.h"

namespace dkron::server {
namespace {

constexpr std::size_t kMostEntries = 10'000;

std::string masked(const std::vector<std::string>& arguments) {
  std::string json = "[\"dkron\"";
  for (const std::string& argument : config::mask_command_line(arguments)) {
    json += ',';
    model::append_json_string(&json, argument);
  }
  return json + "]";
}

// "Job: a, scheduled at: @every 1s, tags:map[k:v]"
std::string describe_job(const model::Job& job) {
  std::string text =
      "Job: " + job.name + ", scheduled at: " + model::schedule_text(job) + ", tags:map[";
  if (job.tags) {
    for (const auto& [key, value] : *job.tags)
      text += (text.ends_with('[') ? "" : " ") + key + ":" + value;
  }
  return text + "]";
}

std::string list_entries(const store::Reader& reader) {
  std::string json = "{";
  std::size_t count = 0;
  const auto visited = state::visit_jobs(reader, [&](const model::Job& job) {
    if (job.disabled) return true;
    if (count > 0) json += ", ";
    model::append_json_string(&json, job.name);
    json += ": ";
    model::append_json_string(&json, describe_job(job));
    return ++count < kMostEntries;
  });
  if (!visited)
    log::error("agent: Could not list the jobs for /debug/vars", {{"error", visited.error()}});
  return json + "}";
}

// Those of the reference's memory statistics that mean something here.
std::string describe_memory() {
  const auto [allocated, resident] = read_heap_use();
  const auto member = [](const char* name, std::size_t value) {
    return "\"" + std::string(name) + "\":" + std::to_string(value);
  };
  return "{" + member("Alloc", allocated) + "," + member("Sys", resident) + "," +
         member("HeapAlloc", allocated) + "," + member("HeapSys", resident) + "," +
         member("HeapIdle", resident - std::min(resident, allocated)) + "," +
         member("HeapInuse", allocated) + "}";
}

}  // namespace

std::string variables_text(const ProcessVariables& variables, const store::Reader& reader) {
  std::string text = "{\n\"cmdline\": " + masked(variables.command_line) + ",\n\"cron_entries\": " +
                     (variables.is_scheduling ? list_entries(reader) : "{}") +
                     ",\n\"memstats\": " + describe_memory() + ",\n\"node\": ";
  model::append_json_string(&text, variables.node_name);
  return text + ",\n\"scheduler_started\": " + (variables.is_scheduling ? "1" : "0") + "\n}\n";
}

}  // namespace dkron::server
