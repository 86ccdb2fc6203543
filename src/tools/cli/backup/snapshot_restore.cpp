// `dkron snapshot restore`: the state of a snapshot becomes that of a running cluster, or of a new
// one.
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include <cstdint>
#include <filesystem>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <iostream>

#include "coordination/recover/apply.h"
#include "coordination/recover/recovery.h"
#include "core/archive/compare.h"
#include "core/archive/new_cluster.h"
#include "core/archive/pages.h"
#include "core/state/access/access_rows.h"
#include "core/state/subject.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/backup/snapshot_location.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/progress_bar.h"

namespace dkron::cli {
namespace {

// A change of leadership takes seconds; every step may be repeated.
constexpr Duration kAgainFor = seconds(30);
constexpr int kAgainPauseMs = 200;

constexpr std::array kRestoreOptions{
    kApiAddr,
    Option{"yes", Type::Bool, "", "Do not ask for confirmation"},
    Option{"as-new-cluster", Type::Bool, "",
           "Create the data directory of a new cluster. Needs no running server."},
    Option{"disable-jobs", Type::Bool, "",
           "With --as-new-cluster, disable all jobs in the new cluster"},
    Option{
        "paused", Type::Bool, "",
        "With --as-new-cluster, start with the scheduler paused, until `dkron scheduler resume`"},
    kSecretsKeyFile,
    Option{"data-dir", Type::String, "",
           "With --as-new-cluster, the data directory to create. It must be empty or absent."},
    Option{"node-name", Type::String, "",
           "With --as-new-cluster, the name of the server that will use the directory"}};

// ---- The steps, see state/restore_step.h

class Upload {
 public:
  explicit Upload(const ApiClient& client)
      : client_(client), path_("/v1/snapshot/restore/" + std::to_string(make_id())) {}

  Result<void> run(const Path& file) {
    DK_ASSIGN(auto pages, archive::Pages::open(file));
    DK_TRY(ask("POST", path_, {}));
    std::error_code ignored;
    auto sent = send(&pages, std::filesystem::file_size(file, ignored));
    if (!sent) (void)client_.ask("DELETE", path_);  // It would be given up later anyway.
    return sent;
  }

 private:
  static std::uint64_t make_id() {
    std::uint64_t id = 0;
    while (id == 0) id = system_random().next();
    return id;
  }

  Result<void> send(archive::Pages* pages, std::uintmax_t file_bytes) {
    ProgressBar progress("Restoring the snapshot");
    std::uint64_t sent_bytes = 0;
    std::uint64_t number = 0;
    std::string page;
    while (true) {
      DK_ASSIGN(const auto found, pages->next(&page));
      if (!found) return ask("POST", path_ + "/finish?pages=" + std::to_string(number), {});
      DK_TRY(ask("PUT", path_ + "/" + std::to_string(++number), page));
      sent_bytes += page.size();
      progress.update(static_cast<double>(sent_bytes) / static_cast<double>(file_bytes));
    }
  }

  Result<void> ask(const std::string& method, const std::string& path, const std::string& body) {
    const Duration give_up_at = system_clock().steady() + kAgainFor;
    while (true) {
      const auto answer = client_.ask(method, path, body, Duration(0));
      if (answer && ApiClient::is_success(*answer)) return {};
      const bool may_pass = !answer || answer->status == 503;
      if (!may_pass || system_clock().steady() >= give_up_at) {
        return answer ? fail(ErrorCode::Internal, ApiClient::error_text(*answer))
                      : fail(answer.error());
      }
      ::poll(nullptr, 0, kAgainPauseMs);
    }
  }

  const ApiClient& client_;
  const std::string path_;
};

// ---- What it changes

void print_difference(const char* what, const archive::Difference::Objects& objects) {
  if (objects.count == 0) return;
  std::string names = joined(objects.names);
  if (objects.count > objects.names.size()) names += " ...";
  print_line("    " + std::to_string(objects.count) + " " + what + ": " + names);
}

Result<bool> is_confirmed(const Flags& flags) {
  if (config::read_bool(flags.get("yes", kRestoreOptions))) return true;
  if (::isatty(STDIN_FILENO) == 0) {
    return fail(ErrorCode::Conflict,
                "cannot ask for confirmation without a terminal, so nothing was changed. Use --yes "
                "to confirm");
  }
  print("Type yes to continue: ");
  std::fflush(stdout);
  std::string answer;
  return std::getline(std::cin, answer) && answer == "yes";
}

// Creates an empty file under an unused name, so that no other restore can take that name.
Result<SnapshotLocation> reserve_safety_file(const std::string& file) {
  std::string time = to_seconds_text(system_clock().wall());
  std::erase_if(time, [](char c) { return c == ':' || c == '-'; });
  const std::string stem = file + ".before-" + time;
  // A name in S3 cannot be reserved, so it gets a random part.
  if (config::is_s3_url(file))
    return SnapshotLocation::of(stem + "-" + std::to_string(system_random().below(1'000'000)));
  for (int number = 1;; ++number) {
    const std::string name = number == 1 ? stem : stem + "-" + std::to_string(number);
    const int fd = ::open(name.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0) {
      ::close(fd);
      return SnapshotLocation::of(name);
    }
    if (errno != EEXIST) return fail_errno(name, errno);
  }
}

Result<archive::Contents> check(const Path& file) {
  DK_ASSIGN(const auto verified, archive::verify(file));
  if (verified.report.problems.empty()) return verified.contents;
  return fail(ErrorCode::Corrupt, file.string() + ": the snapshot cannot be restored: " +
                                      verified.report.problems.front());
}

Result<void> show_difference(const Path& before, const Path& after,
                             const archive::Contents& present) {
  DK_ASSIGN(const auto difference, archive::compare(before, after));
  DK_ASSIGN(const auto reader, archive::Reader::open(after));
  const archive::Meta& meta = reader->meta();
  print_line("The cluster state (" + count_text(present.meta.jobs, "job") +
             ") will be replaced with the snapshot from " + to_seconds_text(meta.time) + " (" +
             count_text(meta.jobs, "job") + "):");
  if (meta.cluster_id != present.meta.cluster_id)
    print_line("  the snapshot is from a different cluster");
  for (const auto& [prefix, objects] : difference) {
    const state::RowKind& kind = *state::find_row_kind(prefix);
    if (kind.restore == state::Restore::Merged) {
      print_line("  " + std::string(kind.json_name) + ": the current ones are kept");
      if (meta.cluster_id != present.meta.cluster_id)
        print_difference("added, unless that cluster was restored here before", objects.added);
      continue;
    }
    print_line("  " + std::string(kind.json_name) + ":");
    print_difference("added", objects.added);
    print_difference("changed", objects.changed);
    print_difference("removed", objects.removed);
    print_line("    " + std::to_string(objects.same) + " unchanged");
  }
  print_line(
      "Running backfills are canceled. The snapshot's unfinished runs are recorded as lost,\n"
      "and its queued runs are skipped.");
  return {};
}

// `server` is null for a new cluster.
Result<void> warn_about_secrets(const Path& file, const archive::Contents& contents,
                                const std::optional<secrets::Keyring>& keys,
                                const ApiClient* server) {
  const auto warn = [](const std::string& problem) {
    if (!problem.empty()) print_line("warning: " + problem);
  };
  if (keys) DK_TRY(check_secrets(file, *keys).map(warn));
  if (server != nullptr) return check_secrets(file, contents, *server).map(warn);
  if (!keys && !contents.secrets.empty()) {
    warn("without the old secrets-key-file, the new cluster cannot decrypt " +
         state::describe_undecryptable(contents.secrets, {}));
  }
  return {};
}

// A directory counts as empty if it holds only the remains of an interrupted restore, or the
// lost+found directory of a new file system.
bool is_free(const Path& data) {
  std::error_code error;
  const std::filesystem::directory_iterator entries(data, error);
  return error || std::all_of(begin(entries), end(entries), [&data](const auto& entry) {
           return entry.path() == recover::preparation(data) ||
                  entry.path().filename() == "lost+found";
         });
}

// Whole or not at all, also when the directory is a mount: by the switch that recoveries use.
Result<std::uint64_t> fill_directory(const Path& file, const Path& data,
                                     const std::string& node_name, archive::Jobs jobs,
                                     bool is_paused) {
  if (!is_free(data)) {
    return fail(
        ErrorCode::Conflict,
        data.string() + " is not empty: a new cluster requires a new or empty data directory");
  }
  DK_TRY(make_directories(data));
  DK_TRY(recover::give_up(data));
  auto cluster =
      archive::make_cluster(file, recover::preparation(data), node_name, system_clock(), jobs,
                            is_paused ? std::optional(recover::operator_name()) : std::nullopt);
  const auto decided = cluster ? recover::decide(data) : recover::give_up(data);
  if (!cluster) return cluster;
  if (!decided) return fail(decided.error());
  DK_TRY(recover::finish(data));
  return cluster;
}

Result<int> make_new_cluster(const Path& file, const Flags& flags) {
  const std::string directory = flags.get("data-dir", kRestoreOptions);
  const std::string node_name = flags.get("node-name", kRestoreOptions);
  if (directory.empty() || node_name.empty())
    return usage_error("--as-new-cluster requires --data-dir and --node-name");
  const bool is_disabled = config::read_bool(flags.get("disable-jobs", kRestoreOptions));
  const bool is_paused = config::read_bool(flags.get("paused", kRestoreOptions));
  DK_ASSIGN(const auto keys, read_key_file(flags));
  DK_ASSIGN(const auto contents, check(file));
  DK_TRY(warn_about_secrets(file, contents, keys, nullptr));
  DK_ASSIGN(
      const auto cluster,
      fill_directory(file, directory, node_name,
                     is_disabled ? archive::Jobs::Disabled : archive::Jobs::AsTheyWere, is_paused));
  print_line("created data directory " + directory + " for server " + node_name +
             " in new cluster " + std::to_string(cluster));
  // A snapshot does not show whether certificates or single sign-on protected its cluster, so the
  // command is never complete without a configuration.
  print_line(
      "start it with: dkron agent --server --node-name=" + node_name + " --data-dir=" + directory +
      (contents.kinds.contains(state::kAccessRows) ? " --acl-enabled" : "") + " --config=<file>");
  print_line(
      "a snapshot has no settings: <file> needs the old cluster's TLS, ACL, gossip encryption and "
      "secrets settings");
  if (is_paused) {
    print_line("the scheduler is paused; start it with `dkron scheduler resume`");
  } else if (!is_disabled) {
    print_line(
        "jobs are scheduled as soon as it starts; to prevent that, restore with --paused or "
        "--disable-jobs");
  }
  return 0;
}

}  // namespace

std::span<const Option> restore_options() {
  return kRestoreOptions;
}

Result<int> restore_snapshot(const Flags& flags) {
  DK_ASSIGN(const auto source, single_file(flags).and_then(SnapshotLocation::fetch));
  const Path& file = source.file();
  if (config::read_bool(flags.get("as-new-cluster", kRestoreOptions)))
    return make_new_cluster(file, flags);
  DK_ASSIGN(const auto keys, read_key_file(flags));
  DK_ASSIGN(const auto contents, check(file));
  const ApiClient servers = client_of(flags);
  DK_ASSIGN(const auto reserved, reserve_safety_file(source.name()));
  const Path& safety = reserved.file();
  std::error_code ignored;
  const auto present = save_snapshot(servers, safety, false);
  if (!present) {
    std::filesystem::remove(safety, ignored);
    return fail(present.error());
  }
  // The user confirms this target, so no later request may go to another address.
  const ApiClient client = servers.pinned_to(servers.base_url());
  const std::string target = "cluster " + std::to_string(present->meta.cluster_id) + " at " +
                             without_credentials(client.base_url());
  std::fprintf(stderr, "Target: %s\n", target.c_str());
  DK_TRY(show_difference(safety, file, *present));
  DK_TRY(warn_about_secrets(file, contents, keys, &client));
  const auto confirmed = is_confirmed(flags);
  if (!confirmed || !*confirmed) {
    std::filesystem::remove(safety, ignored);
    if (!confirmed) return fail(confirmed.error());
    print_line("nothing was changed");
    return 1;
  }
  // Anew: while the question stood, the cluster went on.
  DK_TRY(save_snapshot(client, safety, false));
  if (auto stored = reserved.store(); !stored)
    return fail(stored.error().code, stored.error().message + "; nothing was changed");
  print_line("saved the current state to " + reserved.name());
  std::fflush(stdout);  // What follows takes its time.
  DK_TRY(Upload(client).run(file));
  print_line("restored " + source.name());
  std::fflush(stdout);
  std::fprintf(stderr, "Replaced the state of %s\n", target.c_str());
  return 0;
}

}  // namespace dkron::cli
