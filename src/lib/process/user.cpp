#include "lib/process/user.h"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "lib/base/text/numbers.h"

namespace dkron::process {
namespace {

constexpr std::size_t kRecordBytes = std::size_t{64} * 1024;

struct User {
  uid_t uid = 0;
  gid_t gid = 0;
  std::string name;
  std::string home;
  std::string shell;
};

Result<User> find_user(const std::string& name) {
  passwd record{};
  passwd* found = nullptr;
  std::vector<char> buffer(kRecordBytes);
  if (const auto number = whole_number<unsigned>(name)) {
    ::getpwuid_r(*number, &record, buffer.data(), buffer.size(), &found);
  } else {
    ::getpwnam_r(name.c_str(), &record, buffer.data(), buffer.size(), &found);
  }
  if (found == nullptr) return fail(ErrorCode::InvalidArgument, "user: unknown user " + name);
  return User{found->pw_uid, found->pw_gid, found->pw_name, found->pw_dir, found->pw_shell};
}

Result<gid_t> find_group(const std::string& name) {
  if (const auto number = whole_number<unsigned>(name)) return *number;
  group record{};
  group* found = nullptr;
  std::vector<char> buffer(kRecordBytes);
  ::getgrnam_r(name.c_str(), &record, buffer.data(), buffer.size(), &found);
  if (found == nullptr) return fail(ErrorCode::InvalidArgument, "group: unknown group " + name);
  return found->gr_gid;
}

// A variable that the job sets stays.
void set_variable(std::vector<std::string>* environment, const std::string& name,
                  const std::string& value) {
  const std::string begin = name + "=";
  if (std::ranges::none_of(*environment, [&begin](const auto& e) { return e.starts_with(begin); }))
    environment->push_back(begin + value);
}

std::vector<gid_t> groups_of(const User& user) {
  std::vector<gid_t> groups(16);
  int count = static_cast<int>(groups.size());
  // When there is no room for all, it tells how many there are.
  while (::getgrouplist(user.name.c_str(), user.gid, groups.data(), &count) < 0)
    groups.resize(static_cast<std::size_t>(count));
  groups.resize(static_cast<std::size_t>(count));
  return groups;
}

}  // namespace

Result<std::optional<Identity>> become_user(Command* command) {
  const std::size_t colon = std::min(command->user.find(':'), command->user.size());
  auto user = find_user(command->user.substr(0, colon));
  if (!user) return fail(user.error());
  if (colon < command->user.size()) {
    const auto group = find_group(command->user.substr(colon + 1));
    if (!group) return fail(group.error());
    user->gid = *group;
  }
  set_variable(&command->environment, "HOME", user->home);
  set_variable(&command->environment, "USER", user->name);
  set_variable(&command->environment, "LOGNAME", user->name);
  set_variable(&command->environment, "SHELL", user->shell);
  if (user->uid == ::geteuid() && user->gid == ::getegid()) return std::nullopt;
  return Identity{user->uid, user->gid, groups_of(*user), user->home};
}

}  // namespace dkron::process
