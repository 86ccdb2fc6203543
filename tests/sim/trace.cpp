#include "trace.h"

#include <cstdio>
#include <memory>

#include "core/state/command_table.h"

namespace dkron::sim {

std::string describe_command(const raft::Command& command) {
  const state::CommandInfo& info = *state::find_command(static_cast<state::Kind>(command.kind));
  const std::unique_ptr<google::protobuf::Message> message(info.prototype->New());
  message->ParseFromString(command.payload);
  return std::string(info.name) + " " + message->ShortDebugString();
}

void trace_job(const Entry& entry, Duration now, const std::string& name, std::uint64_t uid) {
  for (std::size_t i = 0; i < entry.commands.size(); ++i) {
    const std::string text = describe_command(entry.commands[i]) + " ";
    if (name != "*" && text.find('"' + name + '"') == text.npos &&
        text.find(" uid: " + std::to_string(uid) + " ") == text.npos)
      continue;
    const raft::Outcome& outcome = entry.outcomes[i];
    const std::string answer = outcome.code == ErrorCode::Ok
                                   ? "ok"
                                   : std::string(to_string(outcome.code)) + ": " + outcome.message;
    std::fprintf(stderr, "%s entry %llu: %s -> %s\n", format_duration(now).c_str(),
                 static_cast<unsigned long long>(entry.index), text.c_str(), answer.c_str());
  }
}

}  // namespace dkron::sim
