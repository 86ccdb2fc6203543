#include "core/archive/continuous/ranges_json.h"

#include <utility>

namespace dkron::archive {

void add_ranges_json(const std::vector<RestorableRange>& ranges,
                     std::optional<Instant> last_gap_until, boost::json::object* object) {
  boost::json::array rows, gaps;
  const auto add_gap = [&](Instant until) {
    if (rows.empty()) return;
    gaps.push_back({{"from", rows.back().at("until")}, {"until", format_rfc3339(until)}});
  };
  for (const RestorableRange& range : ranges) {
    add_gap(range.from);
    rows.push_back({{"from", format_rfc3339(range.from)},
                    {"until", format_rfc3339(range.until)},
                    {"first_index", range.first_index},
                    {"last_index", range.last_index},
                    {"checked", range.is_checked}});
  }
  if (last_gap_until) add_gap(*last_gap_until);
  (*object)["ranges"] = std::move(rows);
  (*object)["gaps"] = std::move(gaps);
}

}  // namespace dkron::archive
