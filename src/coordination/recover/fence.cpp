#include "coordination/recover/fence.h"

#include "coordination/recover/json_members.h"
#include "coordination/recover/peers_file.h"

namespace dkron::recover {
namespace {

Path fence_file(const Path& data_directory) {
  return data_directory / "raft" / "fenced";
}

Result<std::optional<Fence>> parse_fence(const json::value& value) {
  Members fields(value);
  Fence fence{fields.big_number("recovery_epoch"),
              parse_rfc3339(fields.text("since")).value_or(Instant()),
              read_servers(&fields, "servers"), fields.text("own_address")};
  if (auto read = fields.result(); !read) return fail(read.error());
  return fence;
}

}  // namespace

Result<void> write_fence(const Path& data_directory, const Fence& fence) {
  const json::object object = {{"recovery_epoch", std::to_string(fence.epoch)},
                               {"since", format_rfc3339(fence.since)},
                               {"servers", to_value(fence.servers)},
                               {"own_address", fence.own_address}};
  return write_file_durably(fence_file(data_directory), json::serialize(object) + "\n");
}

Result<std::optional<Fence>> read_fence(const Path& data_directory) {
  const Path file = fence_file(data_directory);
  const auto text = read_file(file, kPeersFileLimitBytes);
  if (!text && text.error().code == ErrorCode::NotFound) return std::nullopt;
  if (!text) return fail(text.error());
  auto fence = parse_json(*text).and_then(parse_fence);
  if (!fence) return fail(ErrorCode::Corrupt, file.string() + ": " + fence.error().message);
  return fence;
}

std::string describe(const Fence& fence) {
  std::string names;
  for (const raft::Server& server : fence.servers)
    names += (names.empty() ? " and continues on " : ", ") + server.node_name;
  return "this server is fenced: the cluster was recovered without it" + names +
         ". It launches no jobs, refuses writes and does not count towards quorum, but keeps its "
         "data. Run `dkron recover diff` to compare its jobs, and then `dkron recover rejoin`";
}

}  // namespace dkron::recover
