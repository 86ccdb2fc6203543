#include "coordination/recover/join_mark.h"

#include <sstream>
#include <string_view>

namespace dkron::recover {
namespace {

constexpr std::string_view kJoinsOnlyText = "until a leader has taken it in\n";
constexpr std::size_t kJoinsOnlyLimitBytes = 1024;

}  // namespace

Result<void> JoinTarget::check_leader(std::uint64_t leader_cluster_id,
                                      std::uint64_t leader_epoch) const {
  if (leader_cluster_id != cluster_id || leader_epoch >= min_epoch) return {};
  return fail(ErrorCode::Conflict,
              "the server was reset and waits for a later recovery of this cluster. To add it "
              "anyway, delete the file joins-only in its data directory and restart it");
}

Result<void> write_join_mark(const Path& directory, const JoinTarget& target) {
  std::string text = std::string(kJoinsOnlyText) + target.gossip_address;
  if (target.min_epoch != 0)
    text += "\n" + std::to_string(target.cluster_id) + " " + std::to_string(target.min_epoch);
  return write_file_durably(directory / kJoinsOnly, text);
}

bool joins_only(const Path& data) {
  std::error_code error;
  return std::filesystem::exists(data / kJoinsOnly, error) &&
         !std::filesystem::exists(data / "identity.json", error);
}

JoinTarget read_join_target(const Path& data) {
  if (!joins_only(data)) return {};
  const std::string text = read_file(data / kJoinsOnly, kJoinsOnlyLimitBytes).value_or("");
  if (!text.starts_with(kJoinsOnlyText)) return {};
  std::istringstream lines(text.substr(kJoinsOnlyText.size()));
  JoinTarget target;
  std::getline(lines, target.gossip_address);
  lines >> target.cluster_id >> target.min_epoch;
  return target;
}

}  // namespace dkron::recover
