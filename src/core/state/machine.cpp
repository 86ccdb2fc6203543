#include "core/state/machine.h"

#include <algorithm>
#include <tuple>

#include "core/state/backup/manifest.h"
#include "core/state/history/rules.h"
#include "core/state/history_checksum.h"
#include "core/state/stored_versions.h"
#include "core/state/txn.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// What else a client that may ask twice has said; 0 for all others.
std::uint64_t fingerprint_of(const raft::CommandView& command) {
  if (static_cast<Kind>(command.kind) != Kind::Transaction) return 0;
  store::TransactionCommand message;
  message.ParseFromArray(command.payload.data(), static_cast<int>(command.payload.size()));
  return message.fingerprint();
}

}  // namespace

Machine::Machine(store::Store& store, OnChanges on_changes)
    : store_(store), on_changes_(std::move(on_changes)) {}
Machine::~Machine() = default;

Result<std::unique_ptr<Machine>> Machine::open(store::Store& store, OnChanges on_changes) {
  std::unique_ptr<Machine> machine(new Machine(store, std::move(on_changes)));
  DK_TRY(machine->load());
  return machine;
}

void Machine::set_tap(Tap tap) {
  tap_ = std::move(tap);
  if (tap_) tap_(applied_index_, applied_index_, history_, {});
}

Result<void> Machine::load() {
  ancestry_.reset();
  DK_ASSIGN(auto row, store_.reader().get(keys::kApplied));
  const std::string_view numbers = row ? std::string_view(*row) : std::string_view();
  applied_index_ = keys::read_u64(numbers);
  history_ = numbers.size() > 8 ? keys::read_u64(numbers.substr(8)) : 0;
  // A row that cannot be read is reported as damage by the code that needs the rest of it.
  if (const auto cluster = read_cluster(store_.reader())) {
    cluster_version_ = cluster_version_of(*cluster);
    DK_TRY(check_stored_versions(*cluster, "the store"));
  }
  return requests_.load(store_.reader());
}

Result<std::vector<raft::Outcome>> Machine::apply(std::uint64_t index,
                                                  std::span<const raft::CommandView> commands) {
  DK_ASSERT(index > applied_index_);
  std::vector<raft::Outcome> outcomes;
  outcomes.reserve(commands.size());
  if (changes_.empty()) changes_.reserve(2 * commands.size());  // A job and its attempt.
  Txn txn(store_.batch(), index, changes_, &definitions_, &ancestry_);
  const auto apply_all = [&]() -> Result<void> {
    for (const raft::CommandView& command : commands) {
      DK_ASSIGN(auto outcome, apply_once(command, txn));
      outcomes.push_back(std::move(outcome));
    }
    return write_run_index(txn);
  };
  if (const auto result = apply_all(); !result) {
    store_.discard();
    changes_.clear();
    std::ignore = load();  // Without this entry's requests. The first error is the one to tell.
    return fail(result.error());
  }
  txn.finish();
  requests_.write(&store_.batch());
  std::string applied;
  keys::append_u64(&applied, index);
  // A state from before there were histories never gets one: it would begin elsewhere on each
  // server.
  const bool has_history = history_ != 0 || applied_index_ == 0;
  const std::uint64_t history = has_history ? history_after(history_, index, commands) : 0;
  keys::append_u64(&applied, history);
  store_.batch().put(keys::kApplied, applied);
  DK_TRY(store_.commit());
  if (tap_) tap_(applied_index_, index, history, commands);
  applied_index_ = index;
  history_ = history;
  for (const Change& change : changes_) {
    if (const auto* raised = std::get_if<ClusterVersionRaised>(&change))
      cluster_version_ = raised->version;
  }
  return outcomes;
}

constexpr ClusterVersion kErrorDetailVersion = 11;

// A request that comes again gets the answer of its first time.
Result<raft::Outcome> Machine::apply_once(const raft::CommandView& command, Txn& txn) {
  if (command.request_id == 0) return apply_command(txn, command);
  const std::uint64_t fingerprint = fingerprint_of(command);
  DK_ASSIGN(const auto before, requests_.find(store_.batch(), command.request_id));
  if (const std::optional<store::RememberedOutcome>& first = before) {
    if (first->fingerprint() != fingerprint) {
      return refuse(ErrorCode::Conflict,
                    "the idempotency key has already been used for a different request");
    }
    return raft::Outcome{static_cast<ErrorCode>(first->code()), first->message(), first->payload(),
                         first->has_detail() ? static_cast<ErrorDetail>(first->detail())
                                             : read_error_detail("", first->message())};
  }
  auto outcome = apply_command(txn, command);
  // A client may ask again under its key for what was refused: it did nothing.
  if (!outcome || (fingerprint != 0 && outcome->code != ErrorCode::Ok)) return outcome;
  store::RememberedOutcome* kept = requests_.add(command.request_id);
  kept->set_code(static_cast<std::uint32_t>(outcome->code));
  kept->set_message(outcome->message);
  kept->set_fingerprint(fingerprint);
  if (outcome->code != ErrorCode::Ok) {
    DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
    if (version >= kErrorDetailVersion)
      kept->set_detail(static_cast<std::uint32_t>(outcome->detail));
  }
  if (outcome->payload.size() <= kRememberedPayloadBytes) kept->set_payload(outcome->payload);
  return outcome;
}

void Machine::publish() {
  if (changes_.empty()) return;
  on_changes_(std::exchange(changes_, {}), applied_index_);
}

Result<std::string> Machine::take_snapshot() {
  const std::string name = std::to_string(applied_index_);
  DK_ASSIGN(auto checkpoint, store_.make_checkpoint(name));
  store::SnapshotManifest manifest;
  manifest.set_format(kManifestFormat);
  manifest.set_applied_index(applied_index_);
  manifest.set_checkpoint(name);
  for (const auto& file : checkpoint.files) {
    auto* entry = manifest.add_files();
    entry->set_name(file.name);
    entry->set_size_bytes(file.size_bytes);
  }
  return manifest.SerializeAsString();
}

// Raft keeps two snapshots, so two checkpoints stay; and those that are being sent. What was
// fetched from elsewhere and is not complete is not needed when this server writes snapshots
// itself.
void Machine::snapshot_stored(std::string_view bytes) {
  auto manifest = parse_manifest(bytes);
  if (!manifest) return;
  set_newest_checkpoint(manifest->checkpoint());
  store_.discard_incoming();
  std::erase_if(sent_, [](const auto& sent) { return sent.second.expired(); });
  for (const std::string& name : store_.checkpoints()) {
    const bool is_kept =
        name == newest_checkpoint_ || name == previous_checkpoint_ || is_held(name);
    if (!is_kept) store_.remove_checkpoint(name);
  }
}

void Machine::set_newest_checkpoint(const std::string& name) {
  if (name != newest_checkpoint_) previous_checkpoint_ = std::exchange(newest_checkpoint_, name);
}

bool Machine::is_held(const std::string& checkpoint) const {
  const auto found = sent_.find(checkpoint);
  return found != sent_.end() && !found->second.expired();
}

Result<void> Machine::restore(std::string_view bytes) {
  DK_ASSIGN(auto manifest, parse_manifest(bytes));
  set_newest_checkpoint(manifest.checkpoint());
  if (manifest.applied_index() <= applied_index_) return {};
  if (auto restored = store_.restore_checkpoint(checkpoint_of(manifest)); !restored) {
    return restored;
  }
  DK_TRY(load());
  if (applied_index_ != manifest.applied_index()) {
    return fail(ErrorCode::Corrupt, "checkpoint " + manifest.checkpoint() +
                                        " is at the unexpected index " +
                                        std::to_string(applied_index_));
  }
  log::info("state: Restored from a checkpoint", {{"index", applied_index_}});
  if (tap_) tap_(applied_index_, applied_index_, history_, {});
  on_changes_({StateReplaced{}}, applied_index_);
  return {};
}

// ---- Snapshots of others

Result<bool> Machine::holds(std::string_view bytes) {
  DK_ASSIGN(auto manifest, parse_manifest(bytes));
  if (manifest.applied_index() > applied_index_) {
    return store_.has_checkpoint(checkpoint_of(manifest));
  }
  // restore() will keep the present state, so that must survive a crash: behind a snapshot there is
  // no log to apply again.
  DK_TRY(store_.flush());
  return true;
}

Result<raft::SnapshotSource> Machine::snapshot_source(std::string_view bytes) {
  DK_ASSIGN(auto manifest, parse_manifest(bytes));
  if (!store_.has_checkpoint(checkpoint_of(manifest))) {
    return fail(ErrorCode::NotFound,
                "the checkpoint " + manifest.checkpoint() + " no longer exists");
  }
  raft::SnapshotSource source{store_.checkpoint_path(manifest.checkpoint()), files_of(manifest),
                              nullptr};
  auto& sent = sent_[manifest.checkpoint()];
  source.hold = sent.lock();
  if (source.hold == nullptr) {
    source.hold = std::make_shared<int>();
    sent = source.hold;
  }
  return source;
}

Result<raft::SnapshotTarget> Machine::snapshot_target(std::string_view bytes) {
  DK_ASSIGN(auto manifest, parse_manifest(bytes));
  DK_ASSIGN(auto incoming, store_.begin_incoming(manifest.checkpoint()));
  return raft::SnapshotTarget{std::move(incoming.directory), files_of(manifest),
                              std::move(incoming.donors)};
}

Result<void> Machine::snapshot_received(std::string_view bytes) {
  DK_ASSIGN(auto manifest, parse_manifest(bytes));
  return store_.finish_incoming(manifest.checkpoint());
}

}  // namespace dkron::state
