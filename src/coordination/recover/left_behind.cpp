#include "coordination/recover/left_behind.h"

#include "coordination/recover/json_members.h"
#include "coordination/recover/peers_file.h"

namespace dkron::recover {
namespace {

Path list_in(const Path& raft_directory) {
  return raft_directory / "left-behind";
}

}  // namespace

Result<void> note_left_behind(const Path& raft_directory, const LeftBehind& left_behind) {
  const json::object list = {{"servers", to_value(left_behind.servers)},
                             {"taken_index", left_behind.taken_index},
                             {"previous_address", left_behind.previous_address},
                             {"overruled_epoch", std::to_string(left_behind.overruled_epoch)},
                             {"final", left_behind.is_final}};
  return write_file_durably(list_in(raft_directory), json::serialize(list) + "\n");
}

Result<LeftBehind> read_left_behind(const Path& raft_directory) {
  const Path file = list_in(raft_directory);
  const auto text = read_file(file, kPeersFileLimitBytes);
  if (!text && text.error().code == ErrorCode::NotFound)
    return LeftBehind{.servers = {}, .is_final = true};
  if (!text) return fail(text.error());
  const auto value = parse_json(*text);
  if (!value) return fail(value.error().code, file.string() + ": " + value.error().message);
  Members members(*value);
  LeftBehind left_behind{read_servers(&members, "servers"), members.number("taken_index")};
  if (!members.value("final").is_null()) {
    left_behind.previous_address = members.text("previous_address");
    left_behind.overruled_epoch = members.big_number("overruled_epoch");
    left_behind.is_final = members.flag("final");
  }
  if (auto read = members.result(); !read) {
    return fail(read.error().code, file.string() + ": " + read.error().message);
  }
  return left_behind;
}

void forget_left_behind(const Path& raft_directory) {
  std::error_code ignored;  // Then the next start asks once more.
  std::filesystem::remove(list_in(raft_directory), ignored);
}

}  // namespace dkron::recover
