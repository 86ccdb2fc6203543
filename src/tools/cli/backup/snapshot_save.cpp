// How a snapshot comes from a server, or from the data directory of one, into a file.
#include <fcntl.h>
#include <unistd.h>
#include <cstdint>

#include <cerrno>
#include <functional>

#include "agent/daemon.h"
#include "coordination/recover/committed_state.h"
#include "coordination/recover/formats.h"
#include "storage/raft/identity.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/progress_bar.h"

namespace dkron::cli {
namespace {

Result<void> download(const ApiClient& client, const Path& file, bool is_stale) {
  auto opened = open_file(file, O_CREAT | O_TRUNC | O_WRONLY);
  if (!opened) return fail(opened.error());
  Result<void> written;
  ProgressBar progress("Saving the snapshot");
  std::uint64_t received_bytes = 0;
  auto fetched = client.download(is_stale ? "/v1/snapshot?stale" : "/v1/snapshot",
                                 [&](std::string_view bytes) {
                                   progress.update_bytes(received_bytes += bytes.size());
                                   written = write_all(opened->get(), bytes, file);
                                   return written.has_value();
                                 });
  if (!written) return written;
  if (!fetched) return fetched;
  if (::fsync(opened->get()) != 0) return fail_errno(file.string(), errno);
  return {};
}

Result<void> write_snapshot_rows(const store::Reader& rows, std::uint64_t cluster_id, Instant time,
                                 const Path& file) {
  auto opened = open_file(file, O_CREAT | O_TRUNC | O_WRONLY);
  if (!opened) return fail(opened.error());
  archive::Meta meta;
  meta.version = agent::version();
  meta.cluster_id = cluster_id;
  meta.time = time;
  auto written = archive::write(rows, meta, opened->get(), file);
  if (!written) return fail(written.error());
  if (::fsync(opened->get()) != 0) return fail_errno(file.string(), errno);
  return {};
}

// What state and log hold together, or the state alone: the way out when the log is damaged.
Result<void> write_state_of(const Path& data, const Path& file, std::string* problem) {
  if (auto known = recover::check_formats(data); !known) return known;
  const auto lock = lock_file(data / "LOCK");
  if (!lock) {
    return fail(lock.error().code,
                lock.error().message +
                    " (to save from a running server, use --stale instead of --data-dir)");
  }
  const auto identity = raft::read_identity(data / "raft");  // Not needed when it is damaged.
  const auto state = recover::read_stopped_state(data, recover::LogExtent::Committed, problem);
  if (!state) return fail(state.error());
  const std::uint64_t cluster_id = identity && *identity ? (*identity)->identity.cluster_id : 0;
  return write_snapshot_rows(**state, cluster_id, system_clock().wall(), file);
}

Result<void> put_in_place(const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  if (error) return fail_errno(to.string(), error.value());
  return fsync_directory(to.has_parent_path() ? to.parent_path() : Path("."));
}

// `fill` writes a file of that name.
Result<archive::Contents> save_as(const Path& file,
                                  const std::function<Result<void>(const Path&)>& fill) {
  const Path part = file.string() + ".part";
  Result<archive::Contents> contents;
  auto saved = fill(part);
  if (saved) {
    contents = archive::decode(part);
    saved = contents ? put_in_place(part, file) : fail(contents.error());
  }
  if (saved) return contents;
  std::error_code ignored;
  std::filesystem::remove(part, ignored);
  return fail(saved.error());
}

}  // namespace

Result<archive::Contents> save_snapshot(const ApiClient& client, const Path& file, bool is_stale) {
  return save_as(file, [&](const Path& part) { return download(client, part, is_stale); });
}

Result<archive::Contents> save_state_of(const Path& data_directory, const Path& file,
                                        std::string* problem) {
  return save_as(file,
                 [&](const Path& part) { return write_state_of(data_directory, part, problem); });
}

Result<archive::Contents> save_rows(const store::Reader& rows, std::uint64_t cluster_id,
                                    Instant time, const Path& file) {
  return save_as(
      file, [&](const Path& part) { return write_snapshot_rows(rows, cluster_id, time, part); });
}

json::object snapshot_summary_json(const std::string& name, const archive::Contents& contents) {
  return {{"file", name},
          {"time", format_rfc3339(contents.meta.time)},
          {"index", contents.meta.index},
          {"jobs", contents.meta.jobs},
          {"executions", contents.meta.executions},
          {"bytes", contents.file_bytes}};
}

std::string summary_of(const archive::Contents& contents) {
  return "index " + std::to_string(contents.meta.index) + ", " +
         count_text(contents.meta.jobs, "job") + ", " +
         count_text(contents.meta.executions, "execution") + ", " +
         std::to_string(contents.file_bytes) + " bytes";
}

}  // namespace dkron::cli
