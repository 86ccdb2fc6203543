#include "storage/raft/log/offline_log.h"

#include <sys/stat.h>

#include <algorithm>
#include <charconv>

#include "storage/raft/configuration.h"
#include "storage/raft/log/commit_mark.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/log/log_files.h"
#include "storage/raft/log/offline_files.h"
#include "storage/raft/log/segments.h"
#include "storage/raft/snapshots/snapshot_payload.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

Result<void> fill(struct raft_configuration* to, const std::vector<Server>& servers) {
  raft_configuration_init(to);
  for (const Server& server : servers) {
    const int role = server.is_voter ? RAFT_VOTER : RAFT_STANDBY;
    const int status = raft_configuration_add(
        to, server.id, server_address(server.node_name, server.address).c_str(), role);
    if (status != 0) {
      raft_configuration_close(to);
      return fail(ErrorCode::InvalidArgument,
                  "the server " + server.node_name +
                      " cannot be added to the Raft configuration: " + raft_strerror(status));
    }
  }
  return {};
}

LoggedEntry::Kind kind_of(const struct raft_entry& entry) {
  switch (entry.type) {
    case RAFT_BARRIER: return LoggedEntry::Kind::Barrier;
    case RAFT_CHANGE: return LoggedEntry::Kind::Configuration;
    default: return LoggedEntry::Kind::Commands;
  }
}

Result<void> take_snapshot(const struct raft_snapshot& snapshot, LogContents* contents) {
  auto payload = std::string();
  for (unsigned i = 0; i < snapshot.n_bufs; ++i) payload += bytes_of(snapshot.bufs[i]);
  auto manifest = unwrap_manifest(payload);
  if (!manifest) return fail(manifest.error());
  contents->snapshot = {snapshot.index, snapshot.term, servers_of(snapshot.configuration),
                        snapshot.configuration_index, std::string(*manifest)};
  contents->configuration = contents->snapshot->configuration;
  contents->configuration_index = snapshot.configuration_index;
  return {};
}

Result<void> take_configuration(const LoggedEntry& entry, LogContents* contents) {
  struct raft_buffer buffer = {const_cast<char*>(entry.bytes.data()), entry.bytes.size()};
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  if (const int status = raft_configuration_decode(&buffer, &configuration); status != 0) {
    return fail(ErrorCode::Corrupt, "the configuration at index " + std::to_string(entry.index) +
                                        " cannot be decoded: " + raft_strerror(status));
  }
  contents->configuration = servers_of(configuration);
  contents->configuration_index = entry.index;
  raft_configuration_close(&configuration);
  return {};
}

std::uint64_t find_certain_index(const LogContents& contents, std::uint64_t commit_mark) {
  const std::uint64_t last = contents.last_index();
  std::uint64_t certain = std::min(commit_mark, last);
  if (contents.snapshot) certain = std::max(certain, contents.snapshot->index);
  for (const LoggedEntry& entry : contents.entries) {
    if (entry.kind != LoggedEntry::Kind::Commands) continue;
    certain = std::max(certain, std::min(standpoint_of(entry.bytes).committed, last));
  }
  // A group of one commits what it writes; a group begins with its configuration as entry 1.
  const auto voters = std::count_if(contents.configuration.begin(), contents.configuration.end(),
                                    [](const Server& server) { return server.is_voter; });
  const bool is_known_group = contents.configuration_index <= std::max<std::uint64_t>(certain, 1);
  return voters == 1 && is_known_group ? last : certain;
}

Result<std::vector<std::string>> find_log_files(const Path& directory) {
  std::error_code error;
  if (!std::filesystem::exists(directory, error)) {
    return fail(ErrorCode::NotFound, "the directory " + directory.string() + " does not exist");
  }
  return list_log_files(directory);
}

// The library calls a full disk an input/output error, which looks like the end of the log.
std::unexpected<Error> copy_error(const Path& file, const Path& to, const std::error_code& error) {
  std::error_code ignored;
  const std::uintmax_t size_bytes = std::filesystem::file_size(file, ignored);
  const auto space = std::filesystem::space(to, ignored);
  if (ignored || space.available >= size_bytes) return fail_errno(file.string(), error.value());
  return fail(ErrorCode::Io, "there is not enough disk space for a copy of " + file.string() +
                                 " (" + std::to_string(size_bytes / 1'000'000) + " MB) in " +
                                 to.string());
}

Result<void> copy_files(const std::vector<std::string>& names, const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::remove_all(to, error);
  if (auto made = make_directories(to); !made) return made;
  for (const std::string& name : names) {
    std::filesystem::copy_file(from / name, to / name, error);
    if (error) return copy_error(from / name, to, error);
  }
  return {};
}

// From "snapshot-<term>-<index>-<ms since boot>"; nullopt for other files.
std::optional<FoundSnapshot> parse_snapshot_name(std::string_view name) {
  constexpr std::string_view kHead = "snapshot-";
  if (!name.starts_with(kHead)) return std::nullopt;
  const char* at = name.data() + kHead.size();
  const char* const end = name.data() + name.size();
  std::uint64_t numbers[3] = {};
  for (std::uint64_t& number : numbers) {
    if (&number != &numbers[0] && (at == end || *at++ != '-')) return std::nullopt;
    const auto [behind, error] = std::from_chars(at, end, number);
    if (error != std::errc()) return std::nullopt;
    at = behind;
  }
  if (at != end) return std::nullopt;
  return FoundSnapshot{std::string(name), numbers[1], numbers[0], {}, LoggedSnapshot()};
}

// Libraft loads the newest snapshot only, so each one is looked at in a directory of its own.
Result<LoggedSnapshot> read_snapshot(const std::string& name, const Path& directory,
                                     const Path& scratch) {
  auto copied = copy_files({name, name + ".meta"}, directory, scratch);
  if (!copied) return fail(copied.error());
  OfflineFiles files;
  if (auto opened = files.open(scratch, directory); !opened) return fail(opened.error());
  OfflineFiles::Loaded loaded;
  if (!files.load(&loaded)) return fail(ErrorCode::Corrupt, files.io().errmsg);
  if (loaded.snapshot == nullptr)
    return fail(ErrorCode::Corrupt, "the Raft library cannot load it");
  LogContents contents;
  if (auto taken = take_snapshot(*loaded.snapshot, &contents); !taken) return fail(taken.error());
  return std::move(*contents.snapshot);
}

// Puts a snapshot that can be read into `directory`, whose log begins behind it.
Result<void> put_snapshot(const LoggedSnapshot& snapshot, const Path& directory) {
  const Path made = directory / "substitute";
  if (auto written = write_fresh_log(made, snapshot.term, snapshot); !written) return written;
  auto names = list_log_files(made);
  if (!names) return fail(names.error());
  std::error_code error;
  for (const std::string& name : *names) {
    if (!name.starts_with("snapshot-")) continue;
    std::filesystem::rename(made / name, directory / name, error);
    if (error) return fail_errno((made / name).string(), error.value());
  }
  std::filesystem::remove_all(made, error);
  return {};
}

// Empty when there is none.
LoggedSnapshot newest_readable(const std::vector<FoundSnapshot>& snapshots) {
  for (const FoundSnapshot& snapshot : snapshots) {
    if (snapshot.content) return *snapshot.content;
  }
  return {};
}

struct RemoveAtEnd {
  const Path& path;
  ~RemoveAtEnd() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
};

struct Mend {
  const LoggedSnapshot* substitute = nullptr;  // Of snapshots that are left out.
  bool is_cut = false;                         // At the first damaged entry.
};

Result<LogContents> read_files(const std::vector<std::string>& names, const Path& directory,
                               const Path& scratch, const Mend& mend) {
  const RemoveAtEnd remove{scratch};
  // First: a server at work goes on, and a later mark would name entries that the copy lacks.
  const Committed mark = read_commit_mark(directory);
  if (auto copied = copy_files(names, directory, scratch); !copied) return fail(copied.error());
  if (mend.substitute != nullptr) {
    if (auto put = put_snapshot(*mend.substitute, scratch); !put) return fail(put.error());
  }
  const auto cut = mend.is_cut ? cut_at_damage(scratch) : Result<CutOff>();
  if (!cut) return fail(cut.error());
  const auto committed = told_committed(scratch);  // Before libraft mends them.
  if (!committed) return fail(committed.error());
  if (auto lengthened = lengthen_open_segments(scratch); !lengthened)
    return fail(lengthened.error());
  OfflineFiles files;
  if (auto opened = files.open(scratch, directory); !opened) return fail(opened.error());
  OfflineFiles::Loaded loaded;
  if (auto read = files.load(&loaded); !read) return fail(read.error());
  LogContents contents;
  contents.term = loaded.term;
  contents.voted_for = loaded.voted_for;
  Result<void> taken;
  if (loaded.snapshot != nullptr) taken = take_snapshot(*loaded.snapshot, &contents);
  for (std::size_t i = 0; i < loaded.count; ++i) {
    const struct raft_entry& entry = loaded.entries[i];
    contents.entries.push_back(
        {loaded.start_index + i, entry.term, kind_of(entry), std::string(bytes_of(entry.buf))});
  }
  for (const LoggedEntry& entry : contents.entries) {
    if (!taken || entry.kind != LoggedEntry::Kind::Configuration) continue;
    if (entry.index > contents.configuration_index) taken = take_configuration(entry, &contents);
  }
  if (!taken) return fail(taken.error());
  contents.certain_index = find_certain_index(contents, mark.index);
  contents.news_at = mark.at;
  const auto acknowledged = read_acknowledged(directory);
  std::uint64_t held = std::max({*committed, acknowledged.value_or(0), cut->committed, mark.index});
  // A group of one has committed what it wrote.
  if (contents.certain_index == contents.last_index()) held = std::max(held, cut->last_index);
  if (held > contents.last_index()) contents.missing_up_to = held;
  return contents;
}

}  // namespace

std::uint64_t LogContents::last_index() const {
  const std::uint64_t of_snapshot = snapshot ? snapshot->index : 0;
  return entries.empty() ? of_snapshot : std::max(of_snapshot, entries.back().index);
}

std::uint64_t LogContents::last_term() const {
  const bool is_snapshot = snapshot && snapshot->index == last_index();
  if (is_snapshot) return snapshot->term;
  return entries.empty() ? 0 : entries.back().term;
}

Result<LogContents> read_log(const Path& directory, const Path& scratch) {
  auto names = find_log_files(directory);
  if (!names) return fail(names.error());
  return read_files(*names, directory, scratch, {});
}

Result<LogContents> read_log_despite_damage(const Path& directory, const Path& scratch) {
  auto log = read_log(directory, scratch);
  if (log || log.error().code != ErrorCode::Corrupt) return log;
  auto names = find_log_files(directory);
  const auto snapshots = list_snapshots(directory, scratch);
  if (!names || !snapshots) return log;
  Mend mend;
  LoggedSnapshot substitute;
  std::string damage = log.error().message;
  if (!snapshots->empty() && !snapshots->front().content) {
    const FoundSnapshot& newest = snapshots->front();
    substitute = newest_readable(*snapshots);
    substitute.index = newest.index;
    substitute.term = newest.term;
    mend.substitute = &substitute;
    damage = "the newest snapshot is damaged: raft/" + newest.file_name + ": " +
             newest.content.error().message;
    std::erase_if(*names, [](const std::string& name) { return name.starts_with("snapshot-"); });
  }
  auto rest = read_files(*names, directory, scratch, mend);
  mend.is_cut = !rest;
  if (!rest) rest = read_files(*names, directory, scratch, mend);
  if (!rest || rest->last_index() == 0) return log;
  rest->damage = std::move(damage);
  return rest;
}

Result<std::vector<FoundSnapshot>> list_snapshots(const Path& directory, const Path& scratch) {
  const RemoveAtEnd remove{scratch};
  auto names = find_log_files(directory);
  if (!names) return fail(names.error());
  std::vector<FoundSnapshot> snapshots;
  for (const std::string& name : *names) {
    auto snapshot = parse_snapshot_name(name);
    if (!snapshot) continue;
    snapshot->content = read_snapshot(name, directory, scratch);
    struct stat status {};
    if (::stat((directory / name).c_str(), &status) == 0) {
      snapshot->taken_at = Instant::from_unix(status.st_mtim.tv_sec);
    }
    snapshots.push_back(std::move(*snapshot));
  }
  std::sort(snapshots.begin(), snapshots.end(), [](const auto& a, const auto& b) {
    return std::pair(a.term, a.index) > std::pair(b.term, b.index);
  });
  return snapshots;
}

Result<void> write_fresh_log(const Path& directory, std::uint64_t term,
                             const LoggedSnapshot& snapshot) {
  if (auto made = make_directories(directory); !made) return made;
  OfflineFiles files;
  if (auto opened = files.open(directory, directory); !opened) return opened;
  struct raft_io& io = files.io();
  // Nothing is there, but libraft writes only behind a load.
  OfflineFiles::Loaded loaded;
  if (auto read = files.load(&loaded); !read) return read;
  if (loaded.snapshot != nullptr || loaded.count != 0) {
    return fail(ErrorCode::Conflict, directory.string() + " already contains a log");
  }
  int status = io.start(
      &io, 1'000'000, [](struct raft_io*) noexcept {},
      [](struct raft_io*, struct raft_message*) noexcept {});
  if (status == 0) status = io.set_term(&io, term);
  if (status != 0) return files.failed(status);

  std::string payload = wrap_manifest(snapshot.manifest);
  struct raft_buffer buffer = {payload.data(), payload.size()};
  struct raft_snapshot stored = {};
  stored.index = snapshot.index;
  stored.term = snapshot.term;
  stored.configuration_index = snapshot.configuration_index;
  stored.bufs = &buffer;
  stored.n_bufs = 1;
  if (auto filled = fill(&stored.configuration, snapshot.configuration); !filled) return filled;
  struct Put {
    struct raft_io_snapshot_put request = {};
    bool is_done = false;
    int status = 0;
  } put;
  put.request.data = &put;
  status = io.snapshot_put(&io, 0, &put.request, &stored,
                           [](struct raft_io_snapshot_put* request, int result) noexcept {
                             auto* self = static_cast<Put*>(request->data);
                             self->is_done = true;
                             self->status = result;
                           });
  while (status == 0 && !put.is_done) files.run_once();
  raft_configuration_close(&stored.configuration);
  if (status == 0) status = put.status;
  if (status != 0) return files.failed(status);
  return fsync_directory(directory);
}

}  // namespace dkron::raft
