// CommandTeller: what commands of the log do, in words for people ("job \"backup\" created").
//
// For operators who have to decide about entries after an outage. It follows the names of jobs: the
// state before the first command gives those of then, and the commands themselves the later ones.
// One thread; reads the state's rows when it is asked.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "storage/raft/node.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

class CommandTeller {
 public:
  // Of the state: whether the commands that are told follow it, or are part of it already. Then
  // nobody can say whether a job was new.
  enum class State { Before, Behind };

  // `rows` outlives the teller. Null: nothing is known; jobs are then called by their uid where the
  // command has no name.
  CommandTeller(const store::Reader* rows, State state);

  // Whether somebody asked for it; the rest follows from the schedule.
  static bool is_by_people(const raft::CommandView& command);

  // In the order of the log.
  std::string tell(const raft::CommandView& command);

  // For CommandInfo::describe.
  static std::string job(const std::string& name);
  std::string job(std::uint64_t uid);
  std::string set_job(const std::string& name);
  std::string delete_job(const std::string& name);
  std::string transaction(const store::TransactionCommand& command);

 private:
  bool is_known(const std::string& name);

  const store::Reader* rows_;
  const bool follows_;  // It knows what was there before each command.
  std::uint64_t last_uid_ = 0;
  std::map<std::uint64_t, std::string> new_names_;  // Of jobs that the commands created.
  std::map<std::string, bool> is_there_;            // Jobs that they created or deleted.
};

}  // namespace dkron::state
