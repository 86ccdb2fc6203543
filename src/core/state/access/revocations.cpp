#include "core/state/access/revocations.h"

#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr int kRevocationsPerWrite = 500;

std::string revocation_key(std::string_view secret_hash) {
  return std::string(kRevocationRows).append(secret_hash);
}

std::string revocation_order_key(const store::Revocation& revocation) {
  std::string key(kRevocationOrderRows);
  store::keys::append_u64(&key, revocation.index());
  return key + revocation.secret_hash();
}

Result<void> forget_oldest_revocation(Txn& txn) {
  std::vector<std::string> rows;
  DK_TRY(txn.batch().scan(kRevocationOrderRows, store::keys::end_of(kRevocationOrderRows),
                          [&rows](std::string_view key, std::string_view secret_hash) {
                            rows = {std::string(key), revocation_key(secret_hash)};
                            return false;
                          }));
  for (const std::string& key : rows) txn.batch().erase(key);
  return {};
}

}  // namespace

Result<std::optional<store::Revocation>> find_revocation(const store::Reader& reader,
                                                         const std::string& secret_hash) {
  return find_message<store::Revocation>(reader, revocation_key(secret_hash));
}

bool applies_to(const store::Revocation& revocation, const store::AclToken& token) {
  return model::get_time(token.created_at()) <= model::get_time(revocation.created_at());
}

Result<void> record_revocation(Txn& txn, const store::AclToken& token) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < 9) return {};
  store::Revocation revocation;
  revocation.set_accessor(token.accessor());
  revocation.set_secret_hash(token.secret_hash());
  *revocation.mutable_created_at() = token.created_at();
  revocation.set_index(txn.index());
  return put_revocation(txn, revocation).transform([](bool) {});
}

Result<bool> put_revocation(Txn& txn, const store::Revocation& revocation) {
  DK_ASSIGN(const auto known, find_revocation(txn.batch(), revocation.secret_hash()));
  if (known && known->index() >= revocation.index()) return false;
  txn.put(revocation_key(revocation.secret_hash()), revocation);
  txn.batch().put(revocation_order_key(revocation), revocation.secret_hash());
  DK_ASSIGN(auto state, txn.read<store::RevocationState>(kRevocationStateKey));
  if (known) {
    txn.batch().erase(revocation_order_key(*known));
  } else if (state.count() >= kRevocationsLimit) {
    DK_TRY(forget_oldest_revocation(txn));
  } else {
    state.set_count(state.count() + 1);
    txn.put(kRevocationStateKey, state);
  }
  return true;
}

Result<std::vector<Write>> make_revocation_writes(const store::Reader& fenced) {
  DK_ASSIGN(const auto all, list_messages<store::Revocation>(fenced, kRevocationRows));
  std::vector<Write> writes;
  store::AdoptRevocationsCommand command;
  for (const store::Revocation& revocation : all) {
    *command.add_revocations() = revocation;
    if (command.revocations_size() < kRevocationsPerWrite && &revocation != &all.back()) continue;
    writes.push_back(make_write(Kind::AdoptRevocations, command));
    command.Clear();
  }
  return writes;
}

}  // namespace dkron::state
