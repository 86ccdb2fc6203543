#include "core/state/recent_requests.h"

#include "core/state/machine.h"
#include "core/state/typed_rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

// Earlier versions wrote nothing but one id into such a row; a message is longer.
bool is_bare_id(std::string_view row) {
  return row.size() == sizeof(std::uint64_t);
}

std::optional<store::RememberedOutcome> outcome_in(const store::RememberedOutcomes& row,
                                                   std::uint64_t request_id) {
  for (const store::RememberedOutcome& outcome : row.list()) {
    if (outcome.request_id() == request_id) return outcome;
  }
  return std::nullopt;
}

std::unexpected<Error> unreadable_requests() {
  return fail(ErrorCode::Corrupt, "store: unreadable row of recent requests");
}

}  // namespace

Result<void> RecentRequests::load(const store::Reader& reader) {
  *this = RecentRequests();
  bool is_readable = true;
  store::RememberedOutcomes outcomes;
  const auto take = [&](std::string_view key, std::string_view value) {
    outcomes.Clear();
    if (is_bare_id(value)) {
      outcomes.add_list()->set_request_id(keys::read_u64(value));
    } else if (!outcomes.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      return is_readable = false;
    }
    const std::uint64_t sequence = keys::read_u64(key.substr(keys::kRequests.size()));
    rows_.push_back(
        {sequence, static_cast<std::uint32_t>(outcomes.list_size()), is_bare_id(value)});
    for (const store::RememberedOutcome& outcome : outcomes.list()) {
      ids_.push_back(outcome.request_id());
      sequences_[outcome.request_id()] = sequence;
    }
    next_sequence_ = sequence + 1;
    return true;
  };
  auto scanned = reader.scan(keys::kRequests, keys::end_of(keys::kRequests), take);
  return is_readable ? std::move(scanned) : unreadable_requests();
}

Result<std::optional<store::RememberedOutcome>> RecentRequests::find(
    const store::Reader& reader, std::uint64_t request_id) const {
  const auto known = sequences_.find(request_id);
  if (known == sequences_.end()) return std::nullopt;
  if (known->second == next_sequence_) return outcome_in(unwritten_, request_id);
  const auto row = reader.get(keys::request_sequence(known->second));
  if (!row) return fail(row.error());
  if (*row && is_bare_id(**row)) {
    const auto apart = reader.get(keys::request(request_id));
    if (!apart) return fail(apart.error());
    store::RememberedOutcome outcome;
    if (!*apart || !outcome.ParseFromString(**apart)) return unreadable_requests();
    return outcome;
  }
  store::RememberedOutcomes outcomes;
  if (!*row || !outcomes.ParseFromString(**row)) return unreadable_requests();
  return outcome_in(outcomes, request_id);
}

store::RememberedOutcome* RecentRequests::add(std::uint64_t request_id) {
  ids_.push_back(request_id);
  sequences_[request_id] = next_sequence_;
  store::RememberedOutcome* outcome = unwritten_.add_list();
  outcome->set_request_id(request_id);
  return outcome;
}

void RecentRequests::write(store::Batch* batch) {
  if (unwritten_.list().empty()) return;
  batch->put(keys::request_sequence(next_sequence_), to_row_bytes(unwritten_));
  rows_.push_back({next_sequence_++, static_cast<std::uint32_t>(unwritten_.list_size())});
  unwritten_.Clear();
  while (ids_.size() - rows_.front().requests >= kRememberedRequests) forget_oldest(batch);
}

void RecentRequests::forget_oldest(store::Batch* batch) {
  const Row row = rows_.front();
  rows_.pop_front();
  batch->erase(keys::request_sequence(row.sequence));
  if (row.is_apart) batch->erase(keys::request(ids_.front()));
  for (std::uint32_t i = 0; i < row.requests; ++i) {
    sequences_.erase(ids_.front());
    ids_.pop_front();
  }
}

}  // namespace dkron::state
