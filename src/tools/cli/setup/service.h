// The packaged service: its directories, its user and its systemd unit. Blocking; one thread.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>

#include "lib/base/file.h"
#include "lib/base/scratch.h"

namespace dkron::cli {

inline constexpr const char* kSystemConfigDir = "/etc/dkron";
inline constexpr const char* kSystemDataDir = "/var/lib/dkron";
inline constexpr const char* kSystemJobDir = "/var/lib/dkron-jobs";

// The user that will run a node. Unless the caller is root, that is the caller.
class NodeUser {
 public:
  // For /etc/dkron, the unit's user, or `dkron` if there is no unit.
  static Result<NodeUser> of(const Path& config_dir);
  // The same for /var/lib/dkron. For another directory, its owner.
  static Result<NodeUser> of_data(const Path& data_dir);

  bool is_service() const { return !name_.empty(); }
  const std::string& name() const { return name_; }
  // Creates the directory for this user. One that already has files keeps its owner.
  Result<void> make_directory(const Path& directory) const;
  // Lets this user read a file or directory, whose parent only the caller can write.
  Result<void> share(const Path& path) const;
  // The file itself for the caller. For another user, a copy that lasts as long as `scratch`.
  Result<Path> readable_copy(const Path& file, std::unique_ptr<Scratch>* scratch) const;
  // Jobs run as this user and can plant links, so root never writes in its directories as root.
  Result<void> run(const std::function<Result<void>()>& work) const;

 private:
  std::string name_;  // Empty: the caller.
  uid_t uid_ = 0;
  gid_t gid_ = 0;
};

// Whether systemd is running and has dkron's unit.
bool has_service();
// Enables the unit, and starts or restarts it.
Result<void> start_service();

}  // namespace dkron::cli
