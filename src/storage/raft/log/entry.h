// The bytes of one raft entry: a group of commands under one checksum.
//
// All integers are little-endian. The format number comes first and outside of the checksum, so
// that a later format may choose another one.
//
//    0  u16  format            3
//    2  u16  flags             0; a set bit is a feature that this version does not know
//    4  u32  zero
//    8  u64  checksum          XXH3-64 over bytes 16 .. 48 + length
//   16  u32  command count     >= 1
//   20  u32  length            bytes of all commands
//   24  u64  committed         up to which entry the leader knew the log to be committed when it
//                              made this one: what a survivor may be certain of after an outage
//   32  u64  applied           up to which entry its state held the log then, and
//   40  u64  history           its StateMachine::history(): who differs has other data
//   48       commands, each    u16 kind, u16 version, u32 payload length, u64 request id, payload
//            padding           zeros up to a multiple of 8, which libraft demands
//
// Format 2, which logs of earlier versions hold, has no numbers at 32 and 40: its commands begin
// there.
//
// decode_entry() believes nothing: it is fed with bytes from disk and from peers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "storage/raft/node.h"

namespace dkron::raft {

constexpr std::size_t kEntryHeaderBytes = 48;
constexpr std::size_t kCommandHeaderBytes = 16;

// What the leader knew when it made an entry.
struct Standpoint {
  std::uint64_t committed = 0;
  std::uint64_t applied = 0;
  std::uint64_t history = 0;

  bool operator==(const Standpoint&) const = default;
};

// Bytes that the command takes inside an entry.
std::size_t encoded_size(const Command& command);
// Bytes of an entry whose commands take `commands_bytes` together.
std::size_t entry_size(std::size_t commands_bytes);

// Writes entry_size(sum of the commands) bytes to `out`.
void encode_entry(std::span<const Command* const> commands, const Standpoint& leader, char* out);

// The views point into `bytes`. Unsupported for a newer format or an unknown flag; Corrupt for
// everything else that encode_entry() does not write.
Result<std::vector<CommandView>> decode_entry(std::string_view bytes);

// Of an entry that decode_entry() accepts; zeros for what is too short to be one.
Standpoint standpoint_of(std::string_view bytes);

}  // namespace dkron::raft
