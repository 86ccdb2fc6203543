#include "coordination/recover/full_report.h"

#include <memory>
#include <string>

#include "coordination/recover/committed_state.h"
#include "coordination/recover/state_source.h"

namespace dkron::recover {
namespace {

void add_outlook(const Result<std::unique_ptr<store::Reader>>& state, Instant now,
                 Inspection* found) {
  if (!state) return;
  auto outlook = read_outlook(**state, found->configuration, now);
  if (!outlook || !read_takeover(**state, found->node_name, &*outlook, found->fenced_by != 0))
    return;
  // A standby that was catching up received its last change long after it was made.
  if (outlook->takeover) found->news_at = outlook->takeover->synced_at;
  found->outlook = std::move(*outlook);
}

}  // namespace

Result<Inspection> report_on_directory(const Path& data_directory, Instant now) {
  auto found = inspect(data_directory);
  if (!found || !is_usable(*found)) return found;
  std::string ignored;
  add_outlook(read_stopped_state(data_directory, LogExtent::Whole, &ignored), now, &*found);
  return found;
}

Result<Inspection> report_on_server(const store::Store& live, const Path& data_directory,
                                    Instant now) {
  const auto applied = read_applied_index(live.reader());
  if (!applied) return fail(applied.error());
  auto found = inspect(data_directory);
  if (!found || !is_usable(*found)) return found;
  // The store of a fenced server is a copy that also has the uncertain entries.
  if (found->fenced_by == 0) take_applied(*applied, &*found);
  add_outlook(read_committed_state(live, data_directory, LogExtent::Whole), now, &*found);
  return found;
}

}  // namespace dkron::recover
