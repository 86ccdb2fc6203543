#include "lib/base/open_files.h"

#include <algorithm>

namespace dkron {

rlimit raise_open_files_limit() {
  constexpr rlim_t kWanted = 65'536;
  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  rlimit raised = before;
  raised.rlim_cur = std::max(before.rlim_cur, std::min(before.rlim_max, kWanted));
  ::setrlimit(RLIMIT_NOFILE, &raised);
  return before;
}

}  // namespace dkron
