#include "fencing_data.h"

#include <algorithm>

#include "core/state/commands.h"
#include "report.h"
#include "sim_raft.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/snapshots/snapshot_payload.h"
#include "storage/raft/transport/address.h"
#include "storage/store/keys.h"

namespace dkron::sim {
namespace {

bool is_kind(const raft::Command& command, state::Kind kind) {
  return command.kind == static_cast<std::uint16_t>(kind);
}

std::string make_manifest(const Commands& commands, std::uint64_t index) {
  std::vector<const raft::Command*> pointers;
  std::size_t size_bytes = 0;
  for (const raft::Command& command : commands) {
    pointers.push_back(&command);
    size_bytes += raft::encoded_size(command);
  }
  std::string manifest(raft::entry_size(size_bytes), '\0');
  raft::encode_entry(pointers, {.applied = index}, manifest.data());
  return manifest;
}

void append_decoded(std::string_view entry, Commands* commands) {
  for (const raft::CommandView& view : must(raft::decode_entry(entry)))
    commands->push_back({view.kind, view.version, 0, std::string(view.payload)});
}

std::string encode_voters(const std::vector<std::string>& names) {
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  for (const std::string& name : names) {
    const std::string address = raft::server_address(name, SimRaft::address_of(name));
    raft_configuration_add(&configuration, raft::server_id(name), address.c_str(), RAFT_VOTER);
  }
  struct raft_buffer buffer = {};
  if (raft_configuration_encode(&configuration, &buffer) != 0)
    fail_simulation("a configuration cannot be encoded");
  std::string bytes(static_cast<const char*>(buffer.base), buffer.len);
  raft_free(buffer.base);
  raft_configuration_close(&configuration);
  return bytes;
}

std::vector<raft::Server> decode_servers(std::string bytes) {
  const struct raft_buffer buffer = {bytes.data(), bytes.size()};
  struct raft_configuration configuration;
  raft_configuration_init(&configuration);
  if (raft_configuration_decode(&buffer, &configuration) != 0)
    fail_simulation("a configuration cannot be decoded");
  std::vector<raft::Server> servers;
  for (const struct raft_server& server : std::span(configuration.servers, configuration.n)) {
    const raft::NamedAddress named = raft::split_server_address(server.address);
    servers.push_back({server.id, named.node_name, named.host_port, server.role == RAFT_VOTER});
  }
  raft_configuration_close(&configuration);
  return servers;
}

}  // namespace

raft::Command make_client_write(std::string payload) {
  return {static_cast<std::uint16_t>(state::Kind::SetJob), 1, 0, std::move(payload)};
}

Writes client_writes_of(const Commands& commands) {
  Writes writes;
  for (const raft::Command& command : commands) {
    if (is_kind(command, state::Kind::SetJob)) writes.insert(command.payload);
  }
  return writes;
}

Result<std::vector<raft::Outcome>> FencingMachine::apply(
    std::uint64_t index, std::span<const raft::CommandView> commands) {
  for (const raft::CommandView& view : commands) {
    commands_.push_back({view.kind, view.version, 0, std::string(view.payload)});
    apply_to_store(commands_.back());
  }
  index_ = index;
  return std::vector<raft::Outcome>(commands.size());
}

void FencingMachine::apply_to_store(const raft::Command& command) {
  if (is_kind(command, state::Kind::SetJob)) return;
  if (is_kind(command, state::Kind::RecordRecovery)) {
    store::RecordRecoveryCommand record;
    record.ParseFromString(command.payload);
    *recoveries_.add_list() = record.recovery();
  } else {
    store::SetFencedServerCommand change;
    change.ParseFromString(command.payload);
    auto& list = *fenced_.mutable_list();
    const auto found = std::ranges::find(list, change.server().name(), &store::FencedServer::name);
    if (found != list.end()) list.erase(found);
    if (!change.forget()) *list.Add() = change.server();
  }
  store_.batch().put(store::keys::kRecoveries, recoveries_.SerializeAsString());
  store_.batch().put(store::keys::kFenced, fenced_.SerializeAsString());
  must(store_.commit());
}

Result<std::string> FencingMachine::take_snapshot() {
  return make_manifest(commands_, index_);
}

Result<void> FencingMachine::restore(std::string_view manifest) {
  commands_.clear();
  recoveries_.Clear();
  fenced_.Clear();
  must(apply(raft::standpoint_of(manifest).applied, must(raft::decode_entry(manifest))));
  on_replaced_();
  return {};
}

recover::Inspection inspect_disk(const SimDisk& disk) {
  recover::Inspection report;
  if (!disk.identity) return report;
  report.node_name = disk.identity->identity.node_name;
  report.cluster_id = disk.identity->identity.cluster_id;
  report.recovery_epoch = disk.identity->identity.recovery_epoch;
  if (!disk.snapshot()) return report;  // It has been adopted, and has received nothing yet.
  report.term = disk.term;
  report.terms = {{disk.snapshot()->term, disk.snapshot()->index}};
  std::uint64_t index = disk.first_index();
  for (const DiskEntry& entry : disk.entries()) {
    if (entry.term > report.terms.back().term) report.terms.push_back({entry.term, index});
    ++index;
  }
  report.configuration = read_configuration(disk);
  report.last_term = report.terms.back().term;
  report.last_index = disk.last_index();
  report.certain_index = std::max(disk.committed, disk.snapshot()->index);
  report.digest = std::to_string(report.last_term) + "/" + std::to_string(report.last_index);
  return report;
}

std::vector<raft::Server> read_configuration(const SimDisk& disk) {
  std::string latest = disk.snapshot() ? disk.snapshot()->configuration : "";
  for (const DiskEntry& entry : disk.entries()) {
    if (entry.type == RAFT_CHANGE) latest = entry.bytes;
  }
  return decode_servers(std::move(latest));
}

Commands read_commands(const SimDisk& disk, std::uint64_t up_to) {
  Commands commands;
  if (!disk.snapshot()) return commands;
  append_decoded(must(raft::unwrap_manifest(disk.snapshot()->data)), &commands);
  std::uint64_t index = disk.first_index();
  for (const DiskEntry& entry : disk.entries()) {
    if (entry.type == RAFT_COMMAND && index > disk.snapshot()->index && index <= up_to)
      append_decoded(entry.bytes, &commands);
    ++index;
  }
  return commands;
}

void write_fresh_log(const FreshLog& log, SimDisk* disk) {
  disk->wipe();
  disk->identity = raft::StoredIdentity{log.identity, false};
  disk->term = log.term;
  const std::string manifest =
      log.manifest.empty() ? make_manifest(log.commands, log.index) : log.manifest;
  disk->install(
      {log.index, log.term, log.index, encode_voters(log.voters), raft::wrap_manifest(manifest)},
      [] {});
  disk->settle();
}

}  // namespace dkron::sim
