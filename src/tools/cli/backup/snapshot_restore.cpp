// `dkron snapshot restore`: the state of a snapshot becomes that of a running cluster, or of a new
// one.
#include <fcntl.h>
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
#include "core/state/access/access_rows.h"
#include "core/state/alerts/alert_rows.h"
#include "core/state/restrictions.h"
#include "lib/base/clock.h"
#include "lib/base/paths.h"
#include "lib/base/random.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/backup/backup_state.h"
#include "tools/cli/backup/restore_notes.h"
#include "tools/cli/backup/restore_upload.h"
#include "tools/cli/backup/snapshot_continuous.h"
#include "tools/cli/backup/snapshot_location.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/setup/node_keys.h"
#include "tools/cli/setup/service.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kRestoreOptions{
    kApiAddr,
    Option{"yes", Type::Bool, "", "Do not ask for confirmation"},
    Option{"dry-run", Type::Bool, "", "Show what would be restored, and change nothing"},
    kTimeline,
    kUntilMoment,
    Option{"only", Type::Bool, "",
           "Restore only the names after FILE: jobs, calendars/NAME, pools/NAME,\n"
           "destinations/NAME or secrets/NAME"},
    Option{"deleted", Type::Bool, "",
           "Restore only the jobs, calendars, pools, destinations and secrets that the cluster\n"
           "no longer has"},
    Option{"as-new-cluster", Type::Bool, "",
           "Create the data directory of a new cluster. Needs no running server."},
    Option{"disable-jobs", Type::Bool, "",
           "With --as-new-cluster, disable all jobs in the new cluster"},
    Option{"paused", Type::Bool, "",
           "A new cluster waits for `dkron scheduler resume`, unless you add --paused=false"},
    kSecretsKeyFile,
    Option{"data-dir", Type::String, "",
           "With --as-new-cluster, the data directory to create. It must be empty or absent."},
    Option{"node-name", Type::String, "",
           "With --as-new-cluster, the name of the server that will use the directory"}};

// ---- What it changes

void print_difference(const char* what, const archive::Difference::Objects& objects) {
  if (objects.count == 0) return;
  std::string names = joined(objects.names);
  if (objects.count > objects.names.size()) names += " ...";
  print_line("    " + std::to_string(objects.count) + " " + what + ": " + names);
}

void print_differences(const archive::Differences& differences, bool is_other_cluster) {
  if (is_other_cluster) print_line("  the snapshot is from a different cluster");
  for (const auto& [prefix, objects] : differences) {
    const state::RowKind& kind = *state::find_object_kind(prefix);
    if (kind.restore == state::Restore::Merged) {
      print_line("  " + std::string(kind.json_name) + ": the current ones are kept");
      if (is_other_cluster)
        print_difference("added, unless that cluster was restored here before", objects.added);
      continue;
    }
    print_line("  " + std::string(kind.json_name) + ":");
    print_difference("added", objects.added);
    print_difference("changed", objects.changed);
    print_difference("removed", objects.removed);
    print_difference(prefix == state::kHoldObjects ? "kept" : "kept paused", objects.kept);
    print_line("    " + std::to_string(objects.same) + " unchanged");
    if (prefix == state::kDestinationRows && objects.removed.count + objects.changed.count > 0) {
      print_line(
          "warning: if a destination is removed, or gets an earlier address back, its open\n"
          "incidents are not resolved at its receiver. Check `dkron notify incidents` first, and\n"
          "`dkron notify test` afterwards.");
    }
  }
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
             ") will be replaced with the snapshot from " + readable_time(meta.time) + " (" +
             count_text(meta.jobs, "job") + "):");
  print_differences(difference, meta.cluster_id != present.meta.cluster_id);
  print_line(
      "Running backfills are canceled. The snapshot's unfinished runs are recorded as lost,\n"
      "and its queued runs are skipped. `dkron owed` then lists what is left of its work.");
  return {};
}

// What is sent to a running cluster.
struct RestorePlan {
  Path file;
  archive::Contents contents;
  std::optional<archive::Selection> selection{};  // Nullopt: the whole snapshot.
  std::unique_ptr<Scratch> scratch{};             // Holds the file of a selection.
};

// Also shows the plan. `current` is a snapshot of the cluster, with the contents `present`.
Result<RestorePlan> plan_restore(const Path& file, const archive::Contents& contents,
                                 const Path& current, const archive::Contents& present,
                                 const Flags& flags) {
  RestorePlan plan{file, contents};
  if (!flags.is_on("only") && !flags.is_on("deleted")) {
    DK_TRY(show_difference(current, file, present));
    return plan;
  }
  const std::vector<std::string> names(flags.positional.begin() + 1, flags.positional.end());
  DK_ASSIGN(plan.selection, archive::select_objects(file, current, names));
  if (plan.selection->steps.empty()) {
    print_line(
        "The cluster has every job, calendar, pool, destination and secret of the snapshot.");
    return plan;
  }
  DK_ASSIGN(plan.scratch, Scratch::make());
  plan.file = plan.scratch->path() / "selection";
  DK_TRY(archive::write_selection(file, *plan.selection, plan.file));
  DK_ASSIGN(plan.contents, archive::decode(plan.file));
  DK_ASSIGN(const auto differences, archive::compare(current, plan.file, &plan.selection->keys));
  print_line("Only these objects will be restored from the snapshot from " +
             readable_time(contents.meta.time) + ":");
  print_differences(differences, contents.meta.cluster_id != present.meta.cluster_id);
  if (plan.contents.meta.jobs > 0) {
    print_line("The snapshot has " + count_text(plan.contents.meta.executions, "execution") +
               " of these jobs. Added jobs continue with their next scheduled time.");
  }
  for (const std::string& name : plan.selection->missing_secrets)
    print_line("warning: a job uses secrets/" + name + ", which the cluster does not have");
  for (const std::string& name : plan.selection->ephemeral_jobs) {
    print_line("warning: the ephemeral job " + name +
               " may have deleted itself after it succeeded, and would then run again");
  }
  return plan;
}

Result<std::string> file_to_restore(const Flags& flags) {
  const bool has_names = flags.positional.size() > 1;
  if (flags.is_on("deleted") && has_names)
    return usage_error("--deleted selects the objects itself; give either names or --deleted");
  if (flags.is_on("deleted")) return flags.positional.front();
  if (flags.is_on("only") && !has_names) return usage_error("expected FILE --only NAME...");
  if (!flags.is_on("only") && has_names) {
    return usage_error("unexpected argument " + go::quote(flags.positional[1]) +
                       ": to restore chosen objects, add --only");
  }
  return flags.positional.front();
}

// `server` is null for a new cluster.
Result<void> warn_about_secrets(const Path& file, const archive::Contents& contents,
                                const std::optional<secrets::Keyring>& keys,
                                const ApiClient* server) {
  const auto warn = [](const std::string& problem) {
    if (!problem.empty()) print_line("warning: " + problem);
  };
  if (keys) DK_TRY(check_secrets(file, *keys).transform(warn));
  if (server != nullptr) return check_secrets(file, contents, *server).transform(warn);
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

Result<void> check_free(const Path& data) {
  if (is_free(data)) return {};
  return fail(
      ErrorCode::Conflict,
      data.string() + " is not empty: a new cluster requires a new or empty data directory");
}

// Whole or not at all, also when the directory is a mount: by the switch that recoveries use.
Result<std::uint64_t> fill_directory(const Path& file, const Path& data,
                                     const std::string& node_name, archive::Jobs jobs,
                                     bool is_paused) {
  DK_TRY(check_free(data));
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

Result<Reply> make_new_cluster(const Path& file, const Flags& flags) {
  const std::string directory = flags.get("data-dir", kRestoreOptions);
  const std::string node_name = flags.get("node-name", kRestoreOptions);
  if (directory.empty() || node_name.empty())
    return usage_error("--as-new-cluster requires --data-dir and --node-name");
  const bool is_disabled = config::read_bool(flags.get("disable-jobs", kRestoreOptions));
  const bool is_paused = starts_paused(flags);
  DK_ASSIGN(auto keys, read_key_file(flags));
  DK_ASSIGN(const auto contents, check(file));
  if (!keys && !contents.secrets.empty()) keys = find_own_keys(directory, flags);
  DK_TRY(warn_about_secrets(file, contents, keys, nullptr));
  report_restrictions(contents.meta);
  if (flags.is_on("dry-run")) {
    DK_TRY(check_free(directory));
    return Reply{.data = json::object{{"data_dir", directory}, {"restored", false}},
                 .text = "would restore " + count_text(contents.meta.jobs, "job") + " from " +
                         readable_time(contents.meta.time) + " into " + directory +
                         "\nDry run: nothing was changed."};
  }
  DK_ASSIGN(const NodeUser user, NodeUser::of_data(directory));
  std::unique_ptr<Scratch> scratch;
  DK_ASSIGN(const Path readable, user.readable_copy(file, &scratch));
  DK_TRY(user.make_directory(directory));
  const auto jobs = is_disabled ? archive::Jobs::Disabled : archive::Jobs::AsTheyWere;
  std::uint64_t cluster = 0;
  DK_TRY(user.run([&]() -> Result<void> {
    DK_ASSIGN(cluster, fill_directory(readable, directory, node_name, jobs, is_paused));
    return {};
  }));
  print_line("created data directory " + directory + " for server " + node_name +
             " in new cluster " + std::to_string(cluster));
  // A snapshot does not show whether certificates or single sign-on protected its cluster, so the
  // command is never complete without a configuration.
  // As root, the server would run its jobs as root, and leave files that the service cannot use.
  const std::string as_user = user.is_service() ? "runuser -u " + user.name() + " -- " : "";
  print_line("start it with: " + as_user + "dkron agent --server --node-name=" + node_name +
             " --data-dir=" + directory +
             (contents.kinds.contains(state::kAccessRows) ? " --acl-enabled" : "") +
             " --config=<file>");
  print_line(
      "a snapshot has no settings: <file> needs the old cluster's TLS, ACL, gossip encryption and "
      "secrets settings");
  if (has_service() && is_same_path(directory, kSystemDataDir))
    print_line(
        "to run it as the service, put all these settings in its dkron.yml, and run `systemctl "
        "start dkron`");
  if (!is_disabled && contents.kinds.contains(state::kDestinationRows))
    print_line(kRestoredDestinationsNote);
  if (is_paused) print_line("the scheduler is paused; start it with `dkron scheduler resume`");
  return Reply{.data = json::object{{"data_dir", directory},
                                    {"node_name", node_name},
                                    {"cluster_id", std::to_string(cluster)}}};
}

}  // namespace

std::span<const Option> restore_options() {
  return kRestoreOptions;
}

Result<Reply> restore_snapshot(const Flags& flags) {
  DK_ASSIGN(const std::string name, file_to_restore(flags));
  DK_ASSIGN(const auto source, fetch_restored_state(name, flags));
  const Path& file = source.file;
  if (config::read_bool(flags.get("as-new-cluster", kRestoreOptions)))
    return make_new_cluster(file, flags);
  DK_ASSIGN(const auto keys, read_key_file(flags));
  DK_ASSIGN(const auto contents, check(file));
  const ApiClient servers = client_of(flags);
  const bool is_dry_run = flags.is_on("dry-run");
  DK_ASSIGN(const auto scratch, Scratch::make());
  const std::string stem =
      source.source == name ? name : name + (name.ends_with('/') ? "state" : "/state");
  DK_ASSIGN(const auto reserved,
            reserve_safety_file(is_dry_run ? (scratch->path() / "state").string() : stem));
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
  json::object result{{"file", name}, {"restored", false}};
  const auto plan = plan_restore(file, contents, safety, *present, flags);
  if (!plan || (plan->selection && plan->selection->steps.empty())) {
    std::filesystem::remove(safety, ignored);
    return plan.transform([&result](const RestorePlan&) { return Reply{.data = result}; });
  }
  DK_TRY(warn_about_secrets(plan->file, plan->contents, keys, &client));
  if (is_dry_run) return Reply{.data = result, .text = "Dry run: nothing was changed."};
  const auto confirmed = is_confirmed(flags);
  if (!confirmed || !*confirmed) {
    std::filesystem::remove(safety, ignored);
    if (!confirmed) return fail(confirmed.error());
    return Reply{.data = result, .text = "nothing was changed", .status = 1};
  }
  // Anew: while the question stood, the cluster went on.
  DK_TRY(save_snapshot(client, safety, false));
  if (auto stored = reserved.store(); !stored)
    return fail(stored.error().code, stored.error().message + "; nothing was changed");
  print_line("saved the current state to " + reserved.name());
  std::fflush(stdout);  // What follows takes its time.
  result["restored"] = true;
  result["previous_state"] = reserved.name();
  if (plan->selection) {
    DK_TRY(upload_selection(client, plan->file, *plan->selection));
    const std::size_t count = plan->selection->keys.size();
    result["objects"] = count;
    return Reply{.data = result,
                 .text = "restored " + count_text(count, "object") + " from " + name};
  }
  DK_TRY(upload_whole_snapshot(client, file));
  return Reply{
      .data = result, .text = "restored " + name, .notes = {"Replaced the state of " + target}};
}

}  // namespace dkron::cli
