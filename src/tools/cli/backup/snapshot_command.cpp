// `dkron snapshot ...`: the state of a cluster as a file (docs/operations/backup.md).
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <map>
#include <set>

#include "coordination/recover/report.h"
#include "core/archive/s3_files.h"
#include "core/archive/snapshot_destination.h"
#include "core/state/calendars/calendars.h"
#include "core/state/subject.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "store.pb.h"
#include "tools/cli/backup/snapshot_continuous.h"
#include "tools/cli/backup/snapshot_location.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/commands.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kSaveOptions{
    kApiAddr,
    Option{"stale", Type::Bool, "",
           "Save without contacting the leader. The latest changes may be missing."},
    Option{"data-dir", Type::String, "", "Save from this data directory of a stopped server"}};
constexpr std::array kSnapshotInspectOptions{
    Option{"jobs", Type::Bool, "", "Also list the jobs"},
    Option{"objects", Type::Bool, "",
           "Also list every job, calendar, pool, destination, policy, token and secret by name"}};
constexpr std::array kSnapshotVerifyOptions{kSecretsKeyFile, kTimeline};

using recover::ToldEntry;

// Entries of the server's log of which nobody there knows whether they were committed.
Result<std::vector<ToldEntry>> find_uncertain(const ApiClient& client) {
  const auto text = client.call("GET", "/v1/recovery/report", {}, minutes(2));
  if (!text) return fail(text.error());
  auto report = recover::parse_report(*text);
  if (!report) return fail(report.error());
  return std::move(report->uncertain);
}

std::string tell_left_out(const std::vector<ToldEntry>& entries, std::uint64_t saved_index) {
  std::string lines;
  for (const ToldEntry& entry : entries) {
    if (entry.index <= saved_index) continue;
    for (const std::string& command : entry.commands) {
      lines += "  " + std::to_string(entry.index) + "  " + command + "\n";
    }
  }
  if (lines.empty()) return lines;
  return "warning: the snapshot omits the following log entries, which are not known to be "
         "committed.\nIf quorum is permanently lost, `dkron recover` on that server can keep "
         "them:\n" +
         lines;
}

Result<Reply> save_stopped(const Path& data_directory, const SnapshotLocation& location) {
  std::string problem;
  const auto contents = save_state_of(data_directory, location.file(), &problem);
  if (!contents) return fail(contents.error());
  if (auto stored = location.store(); !stored) return fail(stored.error());
  print_line("saved and verified " + location.name() + ": " + summary_of(*contents));
  json::object data = snapshot_summary_json(location.name(), *contents);
  if (!problem.empty()) {
    const std::string warning = "the latest changes may be missing: " + problem;
    print_line("warning: " + warning);
    data["warnings"] = json::array{json::string(warning)};
  }
  if (const auto found = recover::inspect(data_directory))
    print(tell_left_out(found->uncertain, 0));
  return Reply{.data = std::move(data)};
}

Result<Reply> save(const Flags& flags) {
  const auto file = SnapshotLocation::of(flags.positional.front());
  if (!file) return fail(file.error());
  if (flags.has("data-dir")) return save_stopped(flags.get("data-dir", kSaveOptions), *file);
  const bool is_stale = config::read_bool(flags.get("stale", kSaveOptions));
  const ApiClient client = client_of(flags);
  // Asked for first: whatever a leader commits meanwhile is in the snapshot then.
  const auto uncertain = is_stale ? find_uncertain(client) : std::vector<ToldEntry>();
  const auto contents = save_snapshot(client, file->file(), is_stale);
  if (!contents) return fail(contents.error());
  if (auto stored = file->store(); !stored) return fail(stored.error());
  print_line("saved and verified " + file->name() + ": " + summary_of(*contents));
  if (!uncertain) {
    print_line("warning: cannot check the server's log for entries that the snapshot omits: " +
               uncertain.error().message);
  } else {
    print(tell_left_out(*uncertain, contents->meta.index));
  }
  return Reply{.data = snapshot_summary_json(file->name(), *contents)};
}

// ---- inspect

std::string to_text(const archive::Contents& contents) {
  const archive::Meta& meta = contents.meta;
  std::string text;
  const auto line = [&text](std::string name, const std::string& value) {
    name += ':';
    name.resize(std::max<std::size_t>(name.size() + 1, 16), ' ');
    text += name + value + "\n";
  };
  line("Cluster", std::to_string(meta.cluster_id));
  line("Taken at", readable_time(meta.time) + " by dkron " + meta.version);
  if (!meta.written_by.empty()) line("Leader", meta.written_by);
  line("Last entry", "term " + std::to_string(meta.term) + ", index " + std::to_string(meta.index));
  for (const raft::Server& server : meta.servers) {
    line("Server",
         server.node_name + " at " + server.address + (server.is_voter ? "" : " (non-voter)"));
  }
  for (const auto& [kind, size] : contents.kinds) {
    const std::string_view noun = state::find_row_kind(kind)->noun;
    if (noun.empty()) continue;
    line("Holds", count_text(size.rows, noun) + ", " + count_text(size.bytes, "byte"));
  }
  for (const auto& [id, count] : contents.secrets)
    line("Needs key", id + ", for " + count_text(count, "secret"));
  line("File", std::to_string(contents.file_bytes) + " bytes, checksums verified");
  return text;
}

// The object is left open for further fields.
JsonWriter contents_json(const archive::Contents& contents) {
  auto out = JsonWriter::object();
  out.field("meta", RawJson{archive::to_json(contents.meta)});
  out.field("file_bytes", contents.file_bytes).key("holds").begin_object();
  for (const auto& [kind, size] : contents.kinds) {
    const std::string_view name = state::find_row_kind(kind)->json_name;
    if (name.empty()) continue;
    out.key(name).begin_object().field("rows", size.rows).field("bytes", size.bytes).end();
  }
  out.end().field("secrets_by_key", contents.secrets);
  return out;
}

void write_snapshot_job(JsonWriter& out, const store::JobDefinition& job) {
  out.begin_object().field("name", job.name()).field("schedule", job.schedule());
  out.field_if_set("schedules", job.schedules()).field("executor", job.executor());
  out.field("parent_job", job.parent_job()).field("disabled", job.disabled()).end();
}

std::string job_line(const store::JobDefinition& job) {
  std::string when;
  for (const std::string& parent : model::parents_of(job))
    when += (when.empty() ? "after " : ", ") + parent;
  if (when.empty()) when = job.schedule();
  for (const std::string& entry : job.schedules()) when += (when.empty() ? "" : "; ") + entry;
  return "  " + job.name() + ": " + when + (job.disabled() ? " (disabled)" : "") + "\n";
}

// As they come, however many they are.
Result<std::string> list_snapshot_jobs(const Path& file, bool as_json) {
  auto list = JsonWriter::array();
  std::string text = "Jobs:\n";
  DK_TRY(archive::decode(file, [&](const archive::Row& row) {
    store::JobDefinition job;
    if (!row.key.starts_with("j/") || !job.ParseFromString(row.value)) return;
    if (as_json) return write_snapshot_job(list, job);
    text += job_line(job);
  }));
  return as_json ? list.take() : text;
}

Result<std::string> list_snapshot_objects(const Path& file, bool as_json) {
  json::array objects;
  std::string text = "Objects:\n";
  DK_TRY(archive::decode(file, [&](const archive::Row& row) {
    const state::RowKind& kind = *state::find_row_kind(row.key);
    if (kind.content == nullptr) return;
    const std::string summary = kind.summary == nullptr ? "" : kind.summary(row.value);
    if (as_json) {
      objects.push_back({{"kind", kind.json_name},
                         {"name", row.key.substr(kind.prefix.size())},
                         {"summary", summary}});
    } else {
      text += "  " + state::object_id(row.key) + (summary.empty() ? "" : ": ") +
              with_shown_times(summary) + "\n";
    }
  }));
  return as_json ? json::serialize(objects) : text;
}

Result<Reply> inspect_snapshot(const Flags& flags) {
  const bool as_json = !shows_text(flags);
  const auto file = SnapshotLocation::fetch(flags.positional.front());
  if (!file) return fail(file.error());
  const auto contents = archive::decode(file->file());
  if (!contents) return fail(contents.error());
  JsonWriter out = contents_json(*contents);
  std::string text = to_text(*contents);
  for (const auto& [name, read] :
       {std::pair("jobs", &list_snapshot_jobs), std::pair("objects", &list_snapshot_objects)}) {
    if (!config::read_bool(flags.get(name, kSnapshotInspectOptions))) continue;
    DK_ASSIGN(const auto list, read(file->file(), as_json));
    if (as_json) {
      out.field(name, RawJson{list});
    } else {
      text += list;
    }
  }
  return Reply{.body = out.take(), .text = std::move(text)};
}

// ---- jobs

// For `dkron job apply`, so that single jobs can be taken from a backup.
Result<Reply> extract_jobs(const Flags& flags) {
  std::set<std::string> missing(flags.positional.begin() + 1, flags.positional.end());
  const bool takes_all = missing.empty();
  auto list = JsonWriter::array();
  const auto file = SnapshotLocation::fetch(flags.positional[0]);
  if (!file) return fail(file.error());
  const auto read = archive::decode(file->file(), [&](const archive::Row& row) {
    store::JobDefinition definition;
    if (!row.key.starts_with("j/") || !definition.ParseFromString(row.value)) return;
    if (!takes_all && missing.erase(definition.name()) == 0) return;
    list.value(RawJson{model::to_json(model::to_job(definition, {}))});
  });
  if (!read) return fail(read.error());
  if (!missing.empty())
    return fail(ErrorCode::NotFound, "job \"" + *missing.begin() + "\" is not in the snapshot");
  return Reply{.body = model::pretty(list.take())};
}

// For `dkron calendar set`.
Result<Reply> extract_calendar(const Flags& flags) {
  const std::string& name = flags.positional[1];
  DK_ASSIGN(const auto file, SnapshotLocation::fetch(flags.positional[0]));
  JsonWriter out;
  DK_TRY(archive::decode(file.file(), [&](const archive::Row& row) {
    store::Calendar calendar;
    if (row.key != "c/" + name || !calendar.ParseFromString(row.value)) return;
    model::write_calendar_fields(out.begin_object(), state::get_days(calendar),
                                 state::get_recurrence(calendar), calendar.is_complete());
  }));
  if (out.size_bytes() == 0)
    return fail(ErrorCode::NotFound, "calendar \"" + name + "\" is not in the snapshot");
  return Reply{.body = model::pretty(out.take())};
}

// ---- list

Result<std::vector<archive::SnapshotFile>> list_snapshot_location(const std::string& name) {
  if (!config::is_s3_url(name)) return archive::list_files(name);
  const auto prefix = config::parse_s3_url(name);
  if (!prefix) return fail(prefix.error());
  auto client = archive::S3Client::open(prefix->bucket);
  if (!client) return fail(client.error());
  return archive::list_objects(*client, *prefix);
}

constexpr Column kSnapshotColumns[] = {{"FILE", "file"},
                                       {"WRITTEN", "written_at", exact_time_of},
                                       {"BYTES", "bytes"},
                                       {"WRITER", "written_by", text_or_dash}};
constexpr Table kSnapshotTable{kOwnRows, kSnapshotColumns, "file"};

Result<Reply> list_snapshots(const Flags& flags) {
  const auto files = list_snapshot_location(flags.positional.front());
  if (!files) return fail(files.error());
  DK_ASSIGN(const auto automatic,
            archive::SnapshotDestination(flags.positional.front(), {}, nullptr).list());
  std::map<Path, std::string> writers;
  for (const auto& [file, meta] : automatic) writers[file.path] = meta ? meta->written_by : "";
  json::array objects;
  for (const archive::SnapshotFile& file : *files) {
    objects.emplace_back(json::object{{"file", file.path.string()},
                                      {"written_at", to_seconds_text(file.written_at)},
                                      {"bytes", file.size_bytes},
                                      {"written_by", writers[file.path]}});
  }
  Reply reply{.rows = objects};
  DK_ASSIGN(reply.text, list_continuous_backup(flags.positional.front(), &objects));
  reply.data = std::move(objects);
  reply.omits_table = files->empty() && !reply.text.empty();
  if (!files->empty() && !reply.text.empty()) reply.text.insert(0, "\n");
  return reply;
}

// ---- verify

Result<Reply> verify_location(const Flags& flags) {
  DK_ASSIGN(const auto keys, read_key_file(flags));
  DK_ASSIGN(const auto scratch, Scratch::make());
  const Path latest = keys ? scratch->path() / "snapshot" : Path();
  DK_ASSIGN(const json::array ranges, verify_continuous_backup(flags, latest));
  Reply reply{.data = json::object{{"location", flags.positional.front()},
                                   {"ranges", ranges},
                                   {"secrets_checked", keys.has_value()}}};
  if (!keys) return reply;
  DK_ASSIGN(const auto problem, check_secrets(latest, *keys));
  if (!problem.empty()) return fail(ErrorCode::Conflict, problem);
  reply.text = "the key file decrypts all secrets of the latest state";
  return reply;
}

Result<Reply> verify(const Flags& flags) {
  const std::string& name = flags.positional.front();
  if (flags.has("timeline") || is_backup_location(name)) return verify_location(flags);
  DK_ASSIGN(const auto keys, read_key_file(flags));
  const auto file = SnapshotLocation::fetch(flags.positional.front());
  if (!file) return fail(file.error());
  const auto verified = archive::verify(file->file(), {}, archive::Depth::Invariants);
  if (!verified) return fail(verified.error());
  for (const std::string& warning : verified->report.warnings) print_line("warning: " + warning);
  for (const std::string& problem : verified->report.problems) print_line("problem: " + problem);
  if (!verified->report.problems.empty()) {
    return fail(ErrorCode::Corrupt, file->name() + ": the snapshot cannot be restored");
  }
  for (const std::string& violation : verified->violations) print_line("problem: " + violation);
  if (!verified->violations.empty()) {
    return fail(ErrorCode::Corrupt, file->name() +
                                        ": the state in the snapshot is inconsistent. It can still "
                                        "be restored, with these problems");
  }
  if (keys) {
    DK_ASSIGN(const auto problem, check_secrets(file->file(), *keys));
    if (!problem.empty()) return fail(ErrorCode::Conflict, problem);
  }
  print_line(file->name() + " is valid: " + summary_of(verified->contents));
  if (!verified->contents.secrets.empty()) {
    print_line(keys ? "the key file decrypts all of its secrets"
                    : "to check that its secrets can be decrypted, add --secrets-key-file");
  }
  json::object data = snapshot_summary_json(file->name(), verified->contents);
  data["warnings"] = json::value_from(verified->report.warnings);
  data["secrets_checked"] = keys.has_value();
  return Reply{.data = std::move(data)};
}

}  // namespace

Command snapshot_subcommand(std::string name, std::string summary, std::string description,
                            std::span<const Option> options,
                            std::function<Result<Reply>(const Flags&)> run) {
  Command command;
  command.name = std::move(name);
  command.summary = std::move(summary);
  command.description = std::move(description);
  command.operands = {"FILE", "expected exactly one snapshot file"};
  command.options = options;
  command.reads_config = std::ranges::count(options, kApiAddr.name, &Option::name) > 0;
  command.run = std::move(run);
  return command;
}

std::string to_seconds_text(Instant time) {
  return format_rfc3339(Instant::from_unix(time.unix_seconds()));
}

Command snapshot_command() {
  Command group;
  group.name = "snapshot";
  group.summary = "Save and restore snapshots of the cluster state";
  Command jobs = snapshot_subcommand(
      "jobs", "Print the jobs in a snapshot",
      "Prints the definitions of the named jobs, or of all jobs, in the format that `dkron job\n"
      "apply` accepts. Needs no running server.",
      {}, extract_jobs);
  jobs.operands = {"FILE [NAME...]", "expected a snapshot file"};
  jobs.output = document_output();
  Command calendar = snapshot_subcommand(
      "calendar", "Print a calendar in a snapshot",
      "Prints a calendar in the format that `dkron calendar set` accepts. Needs no running server.",
      {}, extract_calendar);
  calendar.operands = {"FILE NAME", "expected a snapshot file and a calendar name"};
  calendar.output = document_output();
  Command listing = snapshot_subcommand(
      "list", "List the files in a snapshot directory or S3 prefix",
      "Lists the files in a directory or under s3://BUCKET/PREFIX, and who wrote them. Needs no\n"
      "running server. The other snapshot commands accept these names as FILE. Also shows the\n"
      "restorable ranges and the gaps of a continuous backup.",
      {}, list_snapshots);
  listing.operands = {"LOCATION", "expected one directory or s3:// prefix"};
  listing.output = list_of(kSnapshotTable);
  Command saving =
      snapshot_subcommand("save", "Save a snapshot of the cluster state to a file",
                          "Saves a point-in-time snapshot of the jobs, calendars, executions and "
                          "ledgers to a file,\n"
                          "and verifies the file.",
                          kSaveOptions, save);
  saving.rules = {{"api-addr", FlagRule::Kind::Excludes, "data-dir"},
                  {"stale", FlagRule::Kind::Excludes, "data-dir"}};
  Command restoring = snapshot_subcommand(
      "restore", "Restore the cluster state from a snapshot",
      "Atomically replaces the jobs, calendars, pools, destinations, secrets and history of a\n"
      "running cluster with those in a snapshot. The set of servers does not change. The command\n"
      "first saves the current state next to FILE, shows what will change, and asks for\n"
      "confirmation.\n"
      "With --only or --deleted, it restores chosen objects and changes nothing else.\n"
      "FILE may also be the directory or S3 prefix of a backup. It then restores the latest\n"
      "state, or that of --until, and saves the current one there.",
      restore_options(), restore_snapshot);
  restoring.operands.usage = "FILE [NAME...]";
  restoring.rules = {{"data-dir", FlagRule::Kind::Requires, "as-new-cluster"},
                     {"disable-jobs", FlagRule::Kind::Requires, "as-new-cluster"},
                     {"paused", FlagRule::Kind::Requires, "as-new-cluster"},
                     {"node-name", FlagRule::Kind::Requires, "as-new-cluster"},
                     {"only", FlagRule::Kind::Excludes, "as-new-cluster"},
                     {"deleted", FlagRule::Kind::Excludes, "as-new-cluster"},
                     {"api-addr", FlagRule::Kind::Excludes, "as-new-cluster"}};
  group.commands = {
      std::move(saving),
      std::move(listing),
      snapshot_log_command(),
      snapshot_build_command(),
      snapshot_subcommand(
          "inspect", "Show the contents of a snapshot",
          "Shows the origin of a snapshot and a summary of its contents. Needs no running server.",
          kSnapshotInspectOptions, inspect_snapshot),
      std::move(jobs),
      std::move(calendar),
      snapshot_subcommand(
          "verify", "Check whether a snapshot can be restored",
          "Verifies the checksums of a snapshot, decodes all of its data, and "
          "checks that the data\n"
          "is consistent. Exits with status 1 if the snapshot cannot be restored. "
          "Needs no running\n"
          "server. Given a directory or S3 prefix, it replays the continuous backup there.",
          kSnapshotVerifyOptions, verify),
      std::move(restoring)};
  group.is_ours = true;
  return group;
}

}  // namespace dkron::cli
