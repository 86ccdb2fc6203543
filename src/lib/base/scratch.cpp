#include "lib/base/scratch.h"

#include <cerrno>
#include <cstdlib>
#include <string>

namespace dkron {

Result<std::unique_ptr<Scratch>> Scratch::make(Path parent) {
  std::error_code error;
  if (parent.empty()) parent = std::filesystem::temp_directory_path(error);
  std::string path = parent.string() + "/dkron-XXXXXX";
  if (error || ::mkdtemp(path.data()) == nullptr) return fail_errno(path, errno);
  return std::unique_ptr<Scratch>(new Scratch(path));
}

Scratch::~Scratch() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

}  // namespace dkron
