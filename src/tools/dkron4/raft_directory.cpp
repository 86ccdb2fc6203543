#include "tools/dkron4/raft_directory.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <boost/json.hpp>
#include <limits>
#include <tuple>
#include <utility>

#include "lib/base/text/base64.h"
#include "lib/codec/json_fields.h"
#include "lib/codec/msgpack.h"
#include "tools/dkron4/bolt_file.h"

namespace dkron::dkron4 {
namespace {

namespace json = boost::json;
using codec::MsgpackReader;

constexpr std::size_t kMetaLimitBytes = std::size_t{1024} * 1024;
constexpr std::size_t kStateLimitBytes = std::size_t{4} * 1024 * 1024 * 1024;
constexpr std::uint64_t kAnyNumber = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t kCommand = 0;  // Kinds of entries; the others say nothing about jobs.
constexpr std::uint64_t kConfiguration = 5;

struct Snapshot {
  Path directory;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  std::string sum;  // Base64 of the CRC of state.bin.
  std::vector<Server> servers;
};

std::vector<Server> servers_of(const json::object& meta) {
  std::vector<Server> servers;
  const json::value* configuration = meta.if_contains("Configuration");
  if (configuration == nullptr || !configuration->is_object()) return servers;
  const json::value* list = configuration->get_object().if_contains("Servers");
  if (list == nullptr || !list->is_array()) return servers;
  for (const json::value& server : list->get_array()) {
    if (server.is_object())
      servers.push_back({codec::string_of(server.get_object(), "ID"),
                         codec::string_of(server.get_object(), "Address")});
  }
  return servers;
}

Result<Snapshot> read_meta(const Path& directory) {
  const auto text = read_file(directory / "meta.json", kMetaLimitBytes);
  if (!text) return fail(text.error());
  boost::system::error_code error;
  const json::value value = json::parse(*text, error);
  if (error || !value.is_object())
    return fail(ErrorCode::Corrupt, (directory / "meta.json").string() + " is damaged");
  const json::object& meta = value.get_object();
  return Snapshot{directory, codec::find_count(meta, "Term").value_or(0),
                  codec::find_count(meta, "Index").value_or(0), codec::string_of(meta, "CRC"),
                  servers_of(meta)};
}

// CRC-64 with the polynomial of ECMA-182, as in xz.
std::string sum_of(std::string_view state) {
  constexpr std::uint64_t kOnes = std::numeric_limits<std::uint64_t>::max();
  boost::crc_optimal<64, 0x42F0E1EBA9EA3693, kOnes, kOnes, true, true> crc;
  crc.process_bytes(state.data(), state.size());
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8)
    bytes += static_cast<char>(crc.checksum() >> static_cast<unsigned>(shift) & 0xFFU);
  return encode_base64(bytes);
}

// The newest first. Unfinished ones end in ".tmp".
std::vector<Snapshot> list_snapshots(const Path& directory, std::vector<std::string>& damaged) {
  std::vector<Snapshot> snapshots;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    if (!entry.is_directory(error) || entry.path().extension() == ".tmp") continue;
    if (auto snapshot = read_meta(entry.path())) {
      snapshots.push_back(std::move(*snapshot));
    } else {
      damaged.push_back(snapshot.error().message);
    }
  }
  std::ranges::sort(snapshots, std::greater(), [](const Snapshot& snapshot) {
    return std::tuple(snapshot.term, snapshot.index, snapshot.directory);
  });
  return snapshots;
}

struct Entry {
  std::uint64_t index = 0;
  std::uint64_t kind = 0;
  std::string_view data;
};

Result<Entry> read_entry(std::string_view bytes) {
  MsgpackReader in(bytes);
  Entry entry;
  const std::size_t members = in.map();
  for (std::size_t i = 0; i < members && !in.failed(); ++i) {
    const std::string_view name = in.raw();
    if (name == "Index") {
      entry.index = in.unsigned_number(kAnyNumber);
    } else if (name == "Type") {
      entry.kind = in.unsigned_number(kAnyNumber);
    } else if (name == "Data") {
      entry.data = in.raw();
    } else {
      in.skip();
    }
  }
  if (in.failed()) return fail(ErrorCode::Corrupt, "the Raft log contains a damaged entry");
  return entry;
}

// {Servers: [{Suffrage, ID, Address}]}.
std::vector<Server> read_servers(std::string_view data) {
  MsgpackReader in(data);
  std::vector<Server> servers;
  for (std::size_t members = in.map(); members > 0 && !in.failed(); --members) {
    if (in.raw() != "Servers") {
      in.skip();
      continue;
    }
    for (std::size_t left = in.list(); left > 0 && !in.failed(); --left) {
      Server& server = servers.emplace_back();
      for (std::size_t parts = in.map(); parts > 0 && !in.failed(); --parts) {
        const std::string_view name = in.raw();
        if (name == "ID") {
          server.name = in.raw();
        } else if (name == "Address") {
          server.address = in.raw();
        } else {
          in.skip();
        }
      }
    }
  }
  return servers;
}

// The newest snapshot that is whole; none is no error.
Result<void> take_snapshot(const Path& directory, const RaftReaders& readers, RaftState& state) {
  for (Snapshot& snapshot : list_snapshots(directory, state.damaged_snapshots)) {
    const Path file = snapshot.directory / "state.bin";
    const auto bytes = read_file(file, kStateLimitBytes);
    if (!bytes || sum_of(*bytes) != snapshot.sum) {
      state.damaged_snapshots.push_back(bytes ? file.string() + " does not match its checksum"
                                              : bytes.error().message);
      continue;
    }
    state.servers = std::move(snapshot.servers);
    state.snapshot_index = state.last_index = snapshot.index;
    return readers.on_snapshot(*bytes);
  }
  return {};
}

}  // namespace

Result<RaftState> read_raft_directory(const Path& directory, const RaftReaders& readers) {
  const auto log = BoltFile::open(directory / "raft.db");
  if (!log) return fail(log.error());
  RaftState state;
  if (auto taken = take_snapshot(directory / "snapshots", readers, state); !taken)
    return fail(taken.error());
  auto read =
      log->read_bucket("logs", [&](std::string_view, std::string_view value) -> Result<void> {
        const auto entry = read_entry(value);
        if (!entry) return fail(entry.error());
        if (entry->index <= state.snapshot_index) return {};
        if (entry->index != state.last_index + 1) {
          return fail(ErrorCode::Corrupt, directory.string() + " is missing entries " +
                                              std::to_string(state.last_index + 1) + " to " +
                                              std::to_string(entry->index - 1) +
                                              " of its Raft log");
        }
        state.last_index = entry->index;
        if (entry->kind == kConfiguration) state.servers = read_servers(entry->data);
        return entry->kind == kCommand ? readers.on_command(entry->data) : Result<void>();
      });
  if (!read) return fail(read.error());
  return state;
}

}  // namespace dkron::dkron4
