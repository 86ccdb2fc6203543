// `dkron debug`: writes a support archive (docs/operations/monitoring.md).
#include <fcntl.h>

#include <array>
#include <cstdio>

#include "agent/daemon.h"
#include "core/archive/tar.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/cluster/debug_collector.h"
#include "tools/cli/commands.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kDebugOptions{
    Option{kApiAddr.name, kApiAddr.type, kApiAddr.standard,
           "Addresses of the servers to collect from, separated by commas\n"
           "(environment: DKRON_API_ADDR)"},
    Option{"output", Type::String, "", "File to create. Defaults to dkron-debug-TIME.tar.gz."}};

constexpr std::string_view kDebugRoot = "dkron-debug/";

// Writes the archive, and prints its index as it grows.
class SupportArchive {
 public:
  SupportArchive(int file, Instant time, const std::string& path) : tar_(file, time, path) {
    add_index_line("Collected at " + format_rfc3339(time) + " by dkron " +
                   std::string(agent::version()));
  }

  Result<void> add_server(const std::string& address, ServerDiagnostics server) {
    const std::string directory = "server-" + std::to_string(++server_count_) + "/";
    std::string failures;
    for (const std::string& failure : server.failures) failures += failure + "\n";
    if (!failures.empty()) server.files.push_back({"errors.txt", failures});
    const std::string state =
        !server.has_responded ? " (no response)"
        : failures.empty()    ? ""
                              : " (" + count_text(server.failures.size(), "failed request") + ")";
    add_index_line(directory + " from " + address + state);
    for (const DebugFile& file : server.files) {
      if (auto added = add_file(directory + file.name, file.content); !added) return added;
      add_index_line("  " + file.name + " (" + count_text(file.content.size(), "byte") + ")");
    }
    return {};
  }

  Result<void> finish() {
    if (auto added = add_file("index.txt", index_); !added) return added;
    return tar_.close();
  }

 private:
  Result<void> add_file(const std::string& name, const std::string& content) {
    return tar_.add_member((std::string(kDebugRoot) + name).c_str(), content);
  }

  void add_index_line(const std::string& line) {
    index_ += line + "\n";
    print_line(with_shown_times(line));
    std::fflush(stdout);
  }

  archive::Tar tar_;
  std::string index_;
  std::size_t server_count_ = 0;
};

// Returns whether any server responded.
Result<bool> write_support_archive(const ApiClient& client, int file, Instant time,
                                   const std::string& path) {
  SupportArchive support(file, time, path);
  bool has_response = false;
  for (const std::string& url : client.base_urls()) {
    ServerDiagnostics server = collect_diagnostics(client.pinned_to(url));
    has_response |= server.has_responded;
    if (auto added = support.add_server(without_credentials(url), std::move(server)); !added)
      return fail(added.error());
  }
  if (auto finished = support.finish(); !finished) return fail(finished.error());
  return has_response;
}

std::string default_debug_path(Instant time) {
  std::string stamp = format_rfc3339(time);
  std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
  return "dkron-debug-" + stamp + ".tar.gz";
}

Result<UniqueFd> create_debug_file(const std::string& path) {
  if (path.empty() || path == "-") return usage_error("--output must be the name of a new file");
  auto file = open_file(path, O_CREAT | O_EXCL | O_WRONLY, 0600);
  std::error_code ignored;
  if (file || !std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) return file;
  return fail(ErrorCode::Conflict,
              path + " already exists: remove it, or choose another name with --output");
}

Result<Reply> run_debug(const Flags& flags) {
  const ApiClient client = client_of(flags);
  if (auto checked = check_api_addresses(client.base_urls()); !checked)
    return fail(checked.error());
  const Instant now = Instant::from_unix(system_clock().wall().unix_seconds());
  const std::string path =
      flags.has("output") ? flags.get("output", kDebugOptions) : default_debug_path(now);
  const auto file = create_debug_file(path);
  if (!file) return fail(file.error());
  const auto has_response = write_support_archive(client, file->get(), now, path);
  if (!has_response) {
    std::error_code ignored;
    std::filesystem::remove(path, ignored);
    return fail(has_response.error());
  }
  Reply reply{
      .data = json::object{{"file", path}, {"has_response", *has_response}},
      .text = "Saved " + path +
              ". Secrets are masked or left out; names, addresses, tags and schedules are not."};
  if (*has_response) return reply;
  reply.error =
      Error{ErrorCode::Unavailable,
            "no server responded, so the archive holds only the errors. Check that the servers "
            "are running, or set their addresses with --api-addr or DKRON_API_ADDR"};
  return reply;
}

}  // namespace

Command debug_command() {
  Command command;
  command.name = "debug";
  command.summary = "Save a support archive without secrets";
  command.description =
      "Collects the health, members, configuration, metrics and job schedules from every listed\n"
      "server into a .tar.gz file. It needs no leader. Failed requests are recorded in the\n"
      "archive, and the command exits with 1 only if no server responds.";
  command.options = kDebugOptions;
  command.run = run_debug;
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
