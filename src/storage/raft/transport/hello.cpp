#include "storage/raft/transport/hello.h"

#include <fmt/format.h>

#include <algorithm>

#include "lib/base/assert.h"
#include "storage/raft/bytes.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

constexpr std::string_view kMessagesMagic = "DKRAFT1";
constexpr std::string_view kSnapshotMagic = "DKSNAP1";
constexpr std::size_t kManifestIdBytes = 8;

}  // namespace

std::string encode_hello(const Hello& hello) {
  DK_ASSERT(!hello.sender_address.empty() && hello.sender_address.size() <= kAddressLimitBytes);
  std::string bytes(kHelloHeadBytes, '\0');
  const std::string_view magic = hello.manifest_id ? kSnapshotMagic : kMessagesMagic;
  bytes.replace(0, magic.size(), magic);
  DK_ASSERT(hello.cluster_version <= UINT8_MAX);
  store(bytes.data() + 7, static_cast<std::uint8_t>(hello.cluster_version));
  store(bytes.data() + 8, hello.cluster_id);
  store(bytes.data() + 16, hello.recovery_epoch);
  store(bytes.data() + 24, hello.sender_id);
  store(bytes.data() + 32, static_cast<std::uint8_t>(hello.sender_address.size()));
  bytes += hello.sender_address;
  if (hello.manifest_id) {
    bytes.resize(bytes.size() + kManifestIdBytes);
    store(bytes.data() + bytes.size() - kManifestIdBytes, *hello.manifest_id);
  }
  return bytes;
}

Result<std::size_t> hello_size(std::string_view head) {
  const bool is_snapshot = head.starts_with(kSnapshotMagic);
  if (head.size() < kHelloHeadBytes || (!is_snapshot && !head.starts_with(kMessagesMagic))) {
    return fail(ErrorCode::Corrupt, "not a Raft connection");
  }
  const std::size_t address_size = load<std::uint8_t>(head.data() + 32);
  if (address_size == 0) return fail(ErrorCode::Corrupt, "the sender has no address");
  return kHelloHeadBytes + address_size + (is_snapshot ? kManifestIdBytes : 0);
}

Result<Hello> decode_hello(std::string_view bytes) {
  auto size = hello_size(bytes);
  if (!size) return fail(size.error());
  if (bytes.size() != *size) return fail(ErrorCode::Corrupt, "the handshake has the wrong length");
  Hello hello;
  hello.cluster_version = std::max<std::uint64_t>(load<std::uint8_t>(bytes.data() + 7), 1);
  hello.cluster_id = load<std::uint64_t>(bytes.data() + 8);
  hello.recovery_epoch = load<std::uint64_t>(bytes.data() + 16);
  hello.sender_id = load<std::uint64_t>(bytes.data() + 24);
  hello.sender_address = bytes.substr(kHelloHeadBytes, load<std::uint8_t>(bytes.data() + 32));
  if (bytes.starts_with(kSnapshotMagic)) {
    hello.manifest_id = load<std::uint64_t>(bytes.data() + bytes.size() - kManifestIdBytes);
  }
  if (hello.sender_address.find('\0') != std::string::npos) {
    return fail(ErrorCode::Corrupt, "the sender's address contains a NUL byte");
  }
  return hello;
}

Result<void> check_hello(const Hello& hello, const Identity& ours, const Versions& versions,
                         bool has_accepted_ours) {
  if (hello.cluster_id != ours.cluster_id) {
    return fail(ErrorCode::Conflict,
                "this server belongs to cluster " + std::to_string(ours.cluster_id) +
                    ", the sender to cluster " + std::to_string(hello.cluster_id));
  }
  if (hello.recovery_epoch != ours.recovery_epoch) {
    const std::uint64_t own_count = recovery_count(ours.recovery_epoch);
    const std::uint64_t count = recovery_count(hello.recovery_epoch);
    const char* const who = count < own_count ? "the sender has data from an earlier recovery epoch"
                            : count > own_count
                                ? "this server has data from an earlier recovery epoch"
                                : "this server and the sender were recovered separately";
    return fail(ErrorCode::Conflict, std::string(who) + " (recovery epochs " +
                                         std::to_string(ours.recovery_epoch) + " here, " +
                                         std::to_string(hello.recovery_epoch) + " there)");
  }
  if (hello.cluster_version > versions.highest) {
    return fail(ErrorCode::Conflict,
                "the cluster is at version " + std::to_string(hello.cluster_version) +
                    ", but server \"" + ours.node_name + "\" supports only up to " +
                    std::to_string(versions.highest) + "; upgrade that server");
  }
  const std::string name = split_server_address(hello.sender_address).node_name;
  if (hello.sender_id != server_id(name)) {
    return fail(ErrorCode::Conflict, "the sender's ID " + std::to_string(hello.sender_id) +
                                         " does not match its name \"" + name + "\"");
  }
  if (name == ours.node_name) {
    return fail(ErrorCode::Conflict,
                "the sender has the same name as this server: \"" + name + "\"");
  }
  // The previous release announces what it has applied, which is little if it is new or behind.
  // That is certain once the floor is committed, and for a server that supports it and has applied
  // none.
  const bool is_only_behind = versions.committed >= versions.floor ||
                              (hello.cluster_version == Versions().committed && has_accepted_ours);
  if (hello.cluster_version < versions.floor && !is_only_behind) {
    return fail(ErrorCode::Conflict,
                fmt::format("the cluster is at version {}, but this release needs {}: upgrade the "
                            "cluster to {} first, or stop all nodes and upgrade them together. "
                            "Remove any max-cluster-version below {} (\"{}\" refuses \"{}\")",
                            hello.cluster_version, versions.floor, versions.floor_release,
                            versions.floor, ours.node_name, name));
  }
  return {};
}

std::string encode_answer(const Result<void>& answer) {
  if (answer) return std::string(1, '\0');
  const std::string text = answer.error().message.empty()
                               ? "refused"
                               : answer.error().message.substr(0, kRefusalLimitBytes);
  return static_cast<char>(text.size()) + text;
}

}  // namespace dkron::raft
