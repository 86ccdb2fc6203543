#include "storage/raft/identity.h"

#include <algorithm>
#include <boost/json.hpp>

#include "lib/base/random.h"
#include "lib/base/text/numbers.h"

namespace dkron::raft {
namespace {

constexpr std::size_t kFileLimitBytes = std::size_t{64} * 1024;

Result<std::uint64_t> number_member(const boost::json::object& object, std::string_view key) {
  const boost::json::value* value = object.if_contains(key);
  const boost::json::string* text = value != nullptr ? value->if_string() : nullptr;
  if (const auto number = text != nullptr ? whole_number(*text) : std::nullopt) return *number;
  return fail(ErrorCode::Corrupt, std::string(key) + " must be a decimal number in a string");
}

Result<std::vector<InitialVoter>> parse_initial_voters(const boost::json::value* list) {
  const auto malformed = fail(ErrorCode::Corrupt,
                              "initial_voters must be a list of objects with a node_name, an "
                              "address and a directory_id");
  std::vector<InitialVoter> voters;
  if (list == nullptr) return voters;
  if (!list->is_array()) return malformed;
  for (const boost::json::value& value : list->get_array()) {
    const boost::json::object* voter = value.if_object();
    if (voter == nullptr) return malformed;
    const boost::json::value* name = voter->if_contains("node_name");
    const boost::json::value* address = voter->if_contains("address");
    const auto id = number_member(*voter, "directory_id");
    if (name == nullptr || !name->is_string() || address == nullptr || !address->is_string() || !id)
      return malformed;
    voters.push_back({std::string(name->get_string()), std::string(address->get_string()), *id});
  }
  return voters;
}

Result<StoredIdentity> parse(std::string_view text) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(text, error);
  const boost::json::object* object = error ? nullptr : value.if_object();
  if (object == nullptr) return fail(ErrorCode::Corrupt, "not a JSON object");
  const boost::json::value* name = object->if_contains("node_name");
  if (name == nullptr || !name->is_string() || name->get_string().empty()) {
    return fail(ErrorCode::Corrupt, "node_name must be a string");
  }
  auto cluster_id = number_member(*object, "cluster_id");
  if (!cluster_id) return fail(cluster_id.error());
  auto epoch = number_member(*object, "recovery_epoch");
  if (!epoch) return fail(epoch.error());
  const boost::json::value* founding = object->if_contains("is_founding");
  if (founding != nullptr && !founding->is_bool()) {
    return fail(ErrorCode::Corrupt, "is_founding must be true or false");
  }
  auto voters = parse_initial_voters(*epoch == 0 ? object->if_contains("initial_voters") : nullptr);
  if (!voters) return fail(voters.error());
  return StoredIdentity{{std::string(name->get_string()), *cluster_id, *epoch, std::move(*voters)},
                        founding != nullptr && founding->get_bool()};
}

Path path_of(const Path& raft_directory) {
  return raft_directory.parent_path() / "identity.json";
}

}  // namespace

Result<std::optional<StoredIdentity>> read_identity(const Path& raft_directory) {
  const Path path = path_of(raft_directory);
  auto content = read_file(path, kFileLimitBytes);
  if (!content && content.error().code == ErrorCode::NotFound) return std::nullopt;
  if (!content) return fail(content.error());
  auto stored = parse(*content);
  if (!stored) {
    return fail(stored.error().code, path.string() + ": " + stored.error().message);
  }
  return std::optional(std::move(*stored));
}

Result<void> check_not_of_dkron4(const Path& raft_directory) {
  std::error_code error;
  if (std::filesystem::exists(path_of(raft_directory), error) ||
      !std::filesystem::exists(raft_directory / "raft.db", error)) {
    return {};
  }
  const std::string directory = raft_directory.parent_path().string();
  return fail(ErrorCode::Conflict,
              directory +
                  " contains the data of a Dkron 4 server (raft/raft.db) and was not changed. "
                  "Start with another --data-dir, and then import the jobs with `dkron import " +
                  directory + "`");
}

Result<std::optional<StoredIdentity>> read_identity(const Path& raft_directory,
                                                    const std::string& node_name) {
  auto found = read_identity(raft_directory);
  if (!found || !*found) return found;
  const auto& stored = *found;
  const Path path = path_of(raft_directory);
  const std::string& stored_name = stored->identity.node_name;
  if (stored_name != node_name) {
    return fail(ErrorCode::Conflict,
                "the data directory " + path.parent_path().string() + " belongs to the node \"" +
                    stored_name + "\", but this node is named \"" + node_name +
                    "\". Either start it with --node-name " + stored_name +
                    ", or rename the server with a raft/peers.json that lists the new name. If "
                    "other servers have a leader, empty the directory instead and run `dkron raft "
                    "remove-peer --peer-id " +
                    stored_name + " --rpc-addr LEADER`");
  }
  return found;
}

Result<void> write_identity(const Path& raft_directory, const StoredIdentity& stored) {
  const Identity& identity = stored.identity;
  boost::json::object object = {{"node_name", identity.node_name},
                                {"cluster_id", std::to_string(identity.cluster_id)},
                                {"recovery_epoch", std::to_string(identity.recovery_epoch)}};
  if (stored.is_founding) object["is_founding"] = true;
  boost::json::array voters;
  for (const InitialVoter& voter : identity.initial_voters) {
    voters.push_back(boost::json::object{{"node_name", voter.node_name},
                                         {"address", voter.address},
                                         {"directory_id", std::to_string(voter.directory_id)}});
  }
  if (!voters.empty()) object["initial_voters"] = std::move(voters);
  return write_file_durably(path_of(raft_directory), boost::json::serialize(object) + "\n");
}

void clear_directory_id(const std::string& node_name, Identity* identity) {
  std::vector<InitialVoter>& voters = identity->initial_voters;
  for (InitialVoter& voter : voters) {
    if (voter.node_name == node_name) voter.directory_id = 0;
  }
  if (std::ranges::all_of(voters, [](const auto& voter) { return voter.directory_id == 0; }))
    voters.clear();
}

Identity new_identity(const std::string& node_name, std::uint64_t cluster_id) {
  Identity identity{node_name, cluster_id, 0};
  while (identity.cluster_id == 0) identity.cluster_id = system_random().next();
  return identity;
}

}  // namespace dkron::raft
