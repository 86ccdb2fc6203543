#include "roles/server/process_variables.h"

#include <algorithm>

#include "core/state/views.h"
#include "domain/config/secrets.h"
#include "lib/base/heap.h"
#include "lib/base/log.h"
#include "lib/base/text/json_writer.h"

namespace dkron::server {
namespace {

constexpr std::size_t kMostEntries = 10'000;

std::string masked(const std::vector<std::string>& arguments) {
  auto json = JsonWriter::array();
  json.value("dkron");
  for (const std::string& argument : config::mask_command_line(arguments)) json.value(argument);
  return json.take();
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
  auto json = JsonWriter::object();
  std::size_t count = 0;
  const auto visited = state::visit_jobs(reader, [&](const model::Job& job) {
    if (job.disabled) return true;
    json.space(count > 0 ? " " : "").key(job.name).space(" ").value(describe_job(job));
    return ++count < kMostEntries;
  });
  if (!visited)
    log::error("agent: Could not list the jobs for /debug/vars", {{"error", visited.error()}});
  return json.take();
}

// Those of the reference's memory statistics that mean something here.
std::string describe_memory() {
  const auto [allocated, resident] = read_heap_use();
  auto json = JsonWriter::object();
  json.field("Alloc", allocated).field("Sys", resident);
  json.field("HeapAlloc", allocated).field("HeapSys", resident);
  json.field("HeapIdle", resident - std::min(resident, allocated));
  return json.field("HeapInuse", allocated).take();
}

}  // namespace

std::string variables_text(const ProcessVariables& variables, const store::Reader& reader) {
  auto json = JsonWriter::object();
  const auto add_line = [&json](std::string_view name, const auto& value) {
    json.space("\n").key(name).space(" ").value(value);
  };
  add_line("cmdline", RawJson{masked(variables.command_line)});
  add_line("cron_entries", RawJson{variables.is_scheduling ? list_entries(reader) : "{}"});
  add_line("memstats", RawJson{describe_memory()});
  add_line("node", variables.node_name);
  add_line("scheduler_started", variables.is_scheduling ? 1 : 0);
  return json.end("\n").take() + "\n";
}

}  // namespace dkron::server
