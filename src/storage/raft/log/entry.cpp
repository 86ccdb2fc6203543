#include "storage/raft/log/entry.h"

#include <cstring>

#include "lib/base/checksum.h"
#include "lib/base/format_version.h"
#include "storage/raft/bytes.h"

namespace dkron::raft {
namespace {

constexpr std::uint16_t kFormat = 3;
constexpr std::uint16_t kFormatWithoutHistory = 2;
constexpr std::size_t kHeaderWithoutHistoryBytes = 32;
constexpr std::size_t kChecksumOffset = 8;
constexpr std::size_t kCheckedOffset = 16;
constexpr std::size_t kCommittedOffset = 24;
constexpr std::size_t kAppliedOffset = 32;
constexpr std::size_t kHistoryOffset = 40;

std::size_t padded(std::size_t size) {
  return (size + 7) / 8 * 8;
}

// By its format; 0: that is not known. `bytes` hold the smallest header at least.
std::size_t header_size(std::string_view bytes) {
  const auto format = load<std::uint16_t>(bytes.data());
  if (format == kFormatWithoutHistory) return kHeaderWithoutHistoryBytes;
  return format == kFormat ? kEntryHeaderBytes : 0;
}

std::unexpected<Error> damaged(std::string_view what) {
  return fail(ErrorCode::Corrupt, "damaged Raft entry: " + std::string(what));
}

}  // namespace

std::size_t encoded_size(const Command& command) {
  return kCommandHeaderBytes + command.payload.size();
}

std::size_t entry_size(std::size_t commands_bytes) {
  return padded(kEntryHeaderBytes + commands_bytes);
}

void encode_entry(std::span<const Command* const> commands, const Standpoint& leader, char* out) {
  char* at = out + kEntryHeaderBytes;
  for (const Command* command : commands) {
    store(at, command->kind);
    store(at + 2, command->version);
    store(at + 4, static_cast<std::uint32_t>(command->payload.size()));
    store(at + 8, command->request_id);
    at += kCommandHeaderBytes;
    std::memcpy(at, command->payload.data(), command->payload.size());
    at += command->payload.size();
  }
  const auto end = static_cast<std::size_t>(at - out);
  store(out, kFormat);
  store(out + 2, std::uint16_t{0});
  store(out + 4, std::uint32_t{0});
  store(out + 16, static_cast<std::uint32_t>(commands.size()));
  store(out + 20, static_cast<std::uint32_t>(end - kEntryHeaderBytes));
  store(out + kCommittedOffset, leader.committed);
  store(out + kAppliedOffset, leader.applied);
  store(out + kHistoryOffset, leader.history);
  store(out + kChecksumOffset, checksum64({out + kCheckedOffset, end - kCheckedOffset}));
  std::memset(at, 0, padded(end) - end);
}

Result<std::vector<CommandView>> decode_entry(std::string_view bytes) {
  if (bytes.size() < kHeaderWithoutHistoryBytes) return damaged("too short");
  if (const auto format = load<std::uint16_t>(bytes.data()); format > kFormat) {
    return newer_version("a Raft entry", "format version", format, kFormat);
  }
  const std::size_t header = header_size(bytes);
  if (header == 0) return damaged("unknown format");
  if (load<std::uint16_t>(bytes.data() + 2) != 0) {
    return fail(
        ErrorCode::Unsupported,
        "a Raft entry uses a feature that this version of dkron does not support: upgrade dkron");
  }
  if (load<std::uint32_t>(bytes.data() + 4) != 0) return damaged("reserved bytes are set");
  const std::size_t length = load<std::uint32_t>(bytes.data() + 20);
  if (bytes.size() != padded(header + length)) return damaged("wrong length");
  const std::size_t end = header + length;
  if (bytes.find_first_not_of('\0', end) != std::string_view::npos)
    return damaged("padding is set");
  const auto checksum = load<std::uint64_t>(bytes.data() + kChecksumOffset);
  if (checksum != checksum64(bytes.substr(kCheckedOffset, end - kCheckedOffset))) {
    return damaged("wrong checksum");
  }
  const std::size_t count = load<std::uint32_t>(bytes.data() + 16);
  std::string_view rest = bytes.substr(header, length);
  if (count == 0 || count > rest.size() / kCommandHeaderBytes) return damaged("wrong count");

  std::vector<CommandView> commands(count);
  for (CommandView& command : commands) {
    if (rest.size() < kCommandHeaderBytes) return damaged("a command is truncated");
    command.kind = load<std::uint16_t>(rest.data());
    command.version = load<std::uint16_t>(rest.data() + 2);
    const std::size_t size = load<std::uint32_t>(rest.data() + 4);
    command.request_id = load<std::uint64_t>(rest.data() + 8);
    rest.remove_prefix(kCommandHeaderBytes);
    if (rest.size() < size) return damaged("a payload is truncated");
    command.payload = rest.substr(0, size);
    rest.remove_prefix(size);
  }
  if (!rest.empty()) return damaged("bytes after the last command");
  return commands;
}

Standpoint standpoint_of(std::string_view bytes) {
  if (bytes.size() < kHeaderWithoutHistoryBytes) return {};
  const std::size_t header = header_size(bytes);
  if (header == kHeaderWithoutHistoryBytes)
    return {load<std::uint64_t>(bytes.data() + kCommittedOffset), 0, 0};
  if (header == 0 || bytes.size() < header) return {};
  return {load<std::uint64_t>(bytes.data() + kCommittedOffset),
          load<std::uint64_t>(bytes.data() + kAppliedOffset),
          load<std::uint64_t>(bytes.data() + kHistoryOffset)};
}

}  // namespace dkron::raft
