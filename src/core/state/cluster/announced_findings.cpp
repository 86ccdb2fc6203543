#include "core/state/cluster/announced_findings.h"

#include <algorithm>

#include "core/state/txn.h"

namespace dkron::state {
namespace {

int position_of_finding(const store::AnnouncedFindings& announced, std::string_view key) {
  const auto& list = announced.list();
  const auto is_before = [key](const store::AnnouncedFinding& one) { return one.key() < key; };
  return static_cast<int>(std::partition_point(list.begin(), list.end(), is_before) - list.begin());
}

}  // namespace

const store::AnnouncedFinding* find_announced(const store::AnnouncedFindings& announced,
                                              std::string_view key) {
  const int position = position_of_finding(announced, key);
  const bool exists = position < announced.list_size() && announced.list(position).key() == key;
  return exists ? &announced.list(position) : nullptr;
}

bool update_announced(const FindingUpdate& update, store::AnnouncedFindings* announced) {
  const store::AnnouncedFinding* open = find_announced(*announced, update.finding().key());
  const bool is_open = open != nullptr;
  if (is_open && !update.is_cleared() && update.finding().revision() <= open->revision())
    return false;
  const int position = position_of_finding(*announced, update.finding().key());
  auto& list = *announced->mutable_list();
  if (is_open) list.DeleteSubrange(position, 1);
  if (update.is_cleared()) return is_open;
  *list.Add() = update.finding();
  for (int i = list.size() - 1; i > position; --i) list.SwapElements(i, i - 1);
  return true;
}

Alert make_finding_alert(const FindingUpdate& update, Instant at) {
  return {.news = update.is_cleared() ? model::News::FindingCleared : model::News::Finding,
          .at = at,
          .reason = update.finding().code(),
          .text = update.text(),
          .page = "/cluster",
          .node = update.finding().node()};
}

Result<Outcome> apply_announce_findings(Txn& txn, const store::AnnounceFindingsCommand& command) {
  if (command.updates_size() > kFindingUpdatesPerCommand)
    return refuse(ErrorCode::TooLarge, "a command can update at most 64 findings");
  DK_ASSIGN(auto announced, txn.read<store::AnnouncedFindings>(kAnnouncedFindingsKey));
  for (const FindingUpdate& update : command.updates()) {
    if (update.ByteSizeLong() > kFindingUpdateLimitBytes)
      return refuse(ErrorCode::TooLarge, "a finding exceeds 16 KiB");
    if (update_announced(update, &announced) && !update.text().empty())
      txn.publish(make_finding_alert(update, Instant::from_unix_nanos(command.at_ns())));
  }
  if (announced.list_size() > kAnnouncedFindingsLimit)
    return refuse(ErrorCode::TooLarge, "at most 1000 findings can be open");
  txn.put(kAnnouncedFindingsKey, announced);
  return Outcome{};
}

}  // namespace dkron::state
