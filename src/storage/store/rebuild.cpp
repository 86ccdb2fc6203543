#include "storage/store/rebuild.h"

#include <system_error>

#include "lib/base/log.h"

namespace dkron::store {
namespace {

constexpr std::string_view kLiveName = "db";
constexpr std::string_view kAsideName = "db.aside";

Result<void> move_database(const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::remove_all(to, error);
  if (!error) std::filesystem::rename(from, to, error);
  if (error) return fail_errno("move " + from.string() + " to " + to.string(), error.value());
  return fsync_directory(to.parent_path());
}

}  // namespace

Result<void> set_database_aside(const Path& directory) {
  return move_database(directory / kLiveName, directory / kAsideName);
}

void put_database_back(const Path& directory) {
  if (auto moved = move_database(directory / kAsideName, directory / kLiveName); !moved)
    log::error("store: Could not put the old database back", {{"error", moved.error()}});
}

Path aside_database_path(const Path& directory) {
  return directory / kAsideName;
}

}  // namespace dkron::store
