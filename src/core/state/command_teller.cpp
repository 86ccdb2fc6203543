#include "core/state/command_teller.h"

#include <algorithm>

#include "core/state/command_table.h"
#include "lib/base/text/go_text.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

CommandTeller::CommandTeller(const store::Reader* rows, State state)
    : rows_(rows), follows_(rows != nullptr && state == State::Before) {
  if (rows_ == nullptr) return;
  store::ClusterState cluster;
  const auto row = rows_->get(keys::kCluster);
  if (row && *row && cluster.ParseFromString(**row)) last_uid_ = cluster.last_uid();
}

bool CommandTeller::is_by_people(const raft::CommandView& command) {
  // The cluster's own writes are also wrapped in a transaction when they are forwarded.
  if (static_cast<Kind>(command.kind) == Kind::Transaction) {
    store::TransactionCommand all;
    all.ParseFromArray(command.payload.data(), static_cast<int>(command.payload.size()));
    return std::ranges::any_of(all.steps(), [](const auto& step) {
      const CommandInfo* part = find_command(static_cast<Kind>(step.kind()));
      return part != nullptr && part->origin == Origin::User;
    });
  }
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  return info != nullptr && info->origin == Origin::User;
}

std::string CommandTeller::tell(const raft::CommandView& command) {
  const CommandInfo* info = find_command(static_cast<Kind>(command.kind));
  if (info == nullptr) return "a command of kind " + std::to_string(command.kind);
  return info->describe(*this, command.payload);
}

std::string CommandTeller::job(const std::string& name) {
  return "job " + go::quote(name);
}

std::string CommandTeller::transaction(const store::TransactionCommand& command) {
  std::string all;
  for (const auto& step : command.steps()) {
    all += all.empty() ? "" : ", ";
    all += tell({static_cast<std::uint16_t>(step.kind()),
                 static_cast<std::uint16_t>(step.version()), 0, step.payload()});
  }
  return all;
}

bool CommandTeller::is_known(const std::string& name) {
  const auto told = is_there_.find(name);
  if (told != is_there_.end()) return told->second;
  const auto row = rows_->get(keys::definition(name));
  return row && *row;
}

std::string CommandTeller::set_job(const std::string& name) {
  if (!follows_) return job(name) + " saved";
  if (is_known(name)) return job(name) + " changed";
  is_there_[name] = true;
  new_names_[++last_uid_] = name;
  return job(name) + " created";
}

std::string CommandTeller::delete_job(const std::string& name) {
  is_there_[name] = false;
  return job(name) + " deleted";
}

std::string CommandTeller::job(std::uint64_t uid) {
  const auto created = new_names_.find(uid);
  if (created != new_names_.end()) return job(created->second);
  if (rows_ != nullptr) {
    const auto row = rows_->get(keys::name_of(uid));
    if (row && *row) return job(**row);
  }
  return "the job with uid " + std::to_string(uid);
}

}  // namespace dkron::state
