// The packaged service: its directories, its user and its systemd unit. Blocking; one thread.
#pragma once

#include <sys/types.h>

#include <functional>

#include "lib/base/file.h"

namespace dkron::cli {

inline constexpr const char* kSystemConfigDir = "/etc/dkron";
inline constexpr const char* kSystemDataDir = "/var/lib/dkron";

// The user that will run a node: `dkron` if root sets up /etc/dkron, and otherwise the caller.
class NodeUser {
 public:
  static NodeUser of(const Path& config_dir);

  bool is_service() const { return uid_ != 0; }
  // Creates the directory for this user. One that already has files keeps its owner.
  Result<void> make_directory(const Path& directory) const;
  // Lets this user read a file or directory, whose parent only the caller can write.
  Result<void> share(const Path& path) const;
  // Jobs run as this user and can plant links, so root never writes in its directories as root.
  Result<void> run(const std::function<Result<void>()>& work) const;

 private:
  uid_t uid_ = 0;
  gid_t gid_ = 0;
};

// Whether systemd is running and has dkron's unit.
bool has_service();
// Enables the unit, and starts or restarts it.
Result<void> start_service();

}  // namespace dkron::cli
