#include "tools/cli/jobs/job_files.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "agent/executors.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/convert/conversion.h"

namespace dkron::cli {
namespace {

// The descriptors refer to a loop and a spawner. Nothing runs, so the spawner has no connection.
struct IdleExecutors {
  IdleExecutors() {
    config::Config config;
    config.allows_privileged_containers = true;  // Each node decides that for itself.
    agent::describe_builtin_executors(config, loop, spawner, &registry);
  }

  net::Loop loop;
  process::Spawner spawner{loop, UniqueFd()};
  executor::Registry registry;
};

}  // namespace

void add_job_file_commands(Command* group) {
  for (Command& command : job_apply_commands()) group->commands.push_back(std::move(command));
  for (Command& command : job_export_commands()) group->commands.push_back(std::move(command));
  group->commands.push_back(job_convert_command());
  group->commands.push_back(job_create_command());
  group->commands.push_back(job_edit_command());
  std::ranges::sort(group->commands, {}, &Command::name);
}

bool wants_json_file(const Flags& flags) {
  return flags.get("format", {}) == "json";
}

Result<model::StringMap> read_one_node_tags(const Flags& flags) {
  if (!flags.has("tag")) return jobfile::ConvertOptions().tags;
  model::StringMap tags;
  for (const std::string& pair : list_values(flags, "tag")) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == pair.npos) return usage_error("--tag must be key=value");
    const bool has_count = pair.find(':', equals) != pair.npos;
    tags[pair.substr(0, equals)] = pair.substr(equals + 1).append(has_count ? "" : ":1");
  }
  return tags;
}

const executor::Registry& executors_for_checks() {
  static const IdleExecutors kExecutors;
  return kExecutors.registry;
}

void print_notes(const std::string& prefix, const std::vector<std::string>& notes) {
  std::fflush(stdout);
  for (const std::string& note : notes)
    std::fprintf(stderr, "%s%s\n", prefix.c_str(), escape_control_characters(note).c_str());
}

void print_warnings(std::vector<std::string> warnings, const std::string& prefix) {
  for (std::string& warning : warnings) warning = with_shown_times(warning);
  print_notes(prefix, warnings);
}

Result<Reply> print_job_file(const std::string& text) {
  print(text);
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    return fail_errno("cannot write to standard output", errno);
  if (text.size() > jobfile::kFileLimitBytes)
    print_warnings(
        {"this output exceeds 16 MiB, the limit of one job file; split it into several "
         "files of one directory before you apply it"});
  return Reply{};
}

}  // namespace dkron::cli
