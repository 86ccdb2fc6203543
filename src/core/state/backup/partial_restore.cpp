#include "core/state/backup/partial_restore.h"

#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"
#include "storage/store/keys.h"

namespace dkron::state {

bool is_restorable_alone(const RowKind& kind) {
  return kind.content != nullptr && kind.restore == Restore::Replaced;
}

Result<std::string> restorable_key(std::string_view id) {
  const std::size_t slash = id.find('/');
  for (const RowKind* kind : object_kinds()) {
    if (slash == std::string_view::npos || id.substr(0, slash) != kind->json_name) continue;
    std::string key = std::string(kind->prefix).append(id.substr(slash + 1));
    if (is_restorable_alone(*kind) && find_row_kind(key) == kind) return key;
  }
  return invalid("cannot restore " + go::quote(id) +
                 ": name a job, calendars/NAME, pools/NAME, destinations/NAME or secrets/NAME");
}

std::string owned_rows(const RowKind& kind, std::uint64_t uid) {
  DK_ASSERT(kind.owner != Owner::None);
  std::string key(kind.prefix);
  store::keys::append_u64(&key, uid);
  return key;
}

}  // namespace dkron::state
