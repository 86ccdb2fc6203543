// `dkron import`: the jobs of a cluster of the original, from its API, from an export, or from the
// data directory of one of its servers.
#include <cstdio>

#include "base/file.h"
#include "cli/commands.h"
#include "cli/job_support.h"
#include "cli/job_upload.h"
#include "dkron4/data_directory.h"
#include "model/job_json.h"

namespace dkron::cli {
namespace {

constexpr Option kDisabled{"disabled", Type::Bool, "",
                           "Disable the imported jobs, so that they do not run in both clusters"};
constexpr std::array kImportOptions{kApiAddr, kDisabled};
constexpr std::size_t kExportLimitBytes = std::size_t{1024} * 1024 * 1024;
constexpr std::string_view kImportPath = "/v1/jobs";
constexpr const char* kKeyAdvice =
    "note: use a different encrypt key than the Dkron 4 cluster, or moving a node can merge the "
    "two gossip pools and cost that cluster its quorum\n";

// As its GET /v1/jobs would answer.
Result<std::string> read_data_directory(const Path& directory) {
  if (!dkron4::is_data_directory(directory)) {
    return fail(ErrorCode::NotFound,
                directory.string() + " is not a Dkron 4 data directory: raft/raft.db is missing");
  }
  const auto contents = dkron4::read_data_directory(directory);
  if (!contents) return fail(contents.error());
  std::string servers;
  for (const dkron4::Server& server : contents->raft.servers)
    servers += (servers.empty() ? "" : ", ") + server.name + " (" + server.address + ")";
  print_line(directory.string() + " contains " + count_text(contents->jobs.size(), "job") +
             "; last log index: " + std::to_string(contents->raft.last_index) +
             "; servers: " + servers);
  for (const std::string& damage : contents->raft.damaged_snapshots)
    print_line("warning: skipped a damaged snapshot: " + damage);
  for (const std::string& job : contents->unreadable)
    print_line("warning: skipped unreadable " + job);
  std::string text = "[";
  for (const auto& [name, job] : contents->jobs) {
    if (text.size() > 1) text += ',';
    model::append_job(&text, job);
  }
  return text + "]";
}

Result<std::string> read_export(const std::string& source) {
  std::error_code error;
  if (std::filesystem::is_directory(source, error)) return read_data_directory(source);
  const bool is_address =
      source.find("://") != source.npos ||
      (source.find(':') != source.npos && !std::filesystem::exists(source, error));
  if (!is_address) return read_file(source, kExportLimitBytes);
  std::string address = source;
  if (const auto path = address.find(kImportPath); path != address.npos) address.resize(path);
  auto list = ApiClient(address).get_list(std::string(kImportPath));
  if (!list) return fail(list.error());
  return std::move(list->body);
}

Result<int> import_jobs(const Flags& flags) {
  if (flags.positional.size() != 1) {
    return usage_error(
        "expected exactly one source: the address of a cluster's HTTP API, a file or a data "
        "directory");
  }
  const std::string& source = flags.positional.front();
  const auto text = read_export(source);
  if (!text) return fail(text.error());
  const bool disables = config::read_bool(flags.get("disabled", kImportOptions));
  JobUpload upload(client_of(flags), {.drop_history = true, .disable = disables});
  if (const auto added = upload.add_file(source, *text); !added)
    return fail(ErrorCode::Corrupt, source + ": " + added.error().message);
  auto status = upload.send_all();
  if (status && !upload.is_empty()) std::fputs(kKeyAdvice, stderr);
  return status;
}

}  // namespace

Command import_command() {
  Command command;
  command.name = "import";
  command.summary = "Import the jobs of a Dkron 4 cluster";
  command.description =
      "Imports the jobs of a Dkron 4 cluster. SOURCE is the address of its HTTP API, a file\n"
      "that holds its response to GET /v1/jobs, or the data directory of a stopped server. For\n"
      "a data directory, the command prints the last log index. If the servers differ, import\n"
      "from the one with the highest index.\n\n"
      "Only job definitions are imported, not counters or executions. Jobs with the same name\n"
      "are replaced, so you can repeat the import.\n\n"
      "Give the new cluster a different encrypt key than the Dkron 4 cluster. Otherwise a node\n"
      "that you move can merge the two gossip pools, and the Dkron 4 leader can lose its quorum\n"
      "by making the new servers voters.";
  command.arguments = "SOURCE";
  command.options = kImportOptions;
  command.run = import_jobs;
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
