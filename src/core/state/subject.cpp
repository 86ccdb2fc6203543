#include "core/state/subject.h"

#include <algorithm>

#include "core/state/restrictions.h"
#include "core/state/subject_builder.h"

namespace dkron::state {

std::span<const Subject> subjects() {
  static const std::vector kSubjects{
      due_index_subject(), outbox_subject(),    alerts_subject(),    access_subject(),
      secrets_subject(),   nodes_subject(),     calendars_subject(), cluster_subject(),
      runs_subject(),      history_subject(),   backfill_subject(),  pipelines_subject(),
      needs_subject(),     deadlines_subject(), owed_subject(),      reports_subject(),
      pools_subject(),     backup_subject(),    jobs_subject()};
  return kSubjects;
}

std::span<const RowKind* const> row_kinds() {
  static const std::vector<const RowKind*> kKinds = [] {
    std::vector<const RowKind*> all;
    for (const Subject& subject : subjects()) {
      for (const RowKind& kind : subject.rows) all.push_back(&kind);
    }
    std::ranges::sort(all, {}, &RowKind::prefix);
    return all;
  }();
  return kKinds;
}

const RowKind* find_row_kind(std::string_view key) {
  const auto kinds = row_kinds();
  // The prefixes of a key sort before it, with the longest one last.
  for (auto at = std::ranges::upper_bound(kinds, key, {}, &RowKind::prefix); at != kinds.begin();) {
    const RowKind* kind = *--at;
    if (kind->prefix.ends_with('/') ? key.starts_with(kind->prefix) : key == kind->prefix)
      return kind;
  }
  return nullptr;
}

bool is_archived(std::string_view key) {
  const RowKind* kind = find_row_kind(key);
  return kind != nullptr && kind->restore != Restore::NotArchived;
}

bool is_readable_row(std::string_view key, std::string_view value) {
  const RowKind* kind = find_row_kind(key);
  return kind != nullptr && key.size() > 2 &&
         (kind->is_readable == nullptr || kind->is_readable(key, value));
}

std::vector<const RowKind*> object_kinds() {
  std::vector<const RowKind*> kinds;
  for (const RowKind* kind : row_kinds()) {
    if (kind->content != nullptr) kinds.push_back(kind);
  }
  return kinds;
}

std::string object_id(std::string_view key) {
  const RowKind& kind = *find_object_kind(key);
  return std::string(kind.json_name).append("/").append(key.substr(kind.prefix.size()));
}

Result<void> visit_objects(const store::Reader& reader, std::string_view from,
                           const std::function<bool(std::string_view, std::string_view)>& visit) {
  bool continues = true;
  for (const RowKind* kind : object_kinds()) {
    const std::string end = store::keys::end_of(kind->prefix);
    if (!continues || from >= end) continue;
    DK_TRY(reader.scan(std::max(from, kind->prefix), end, [&](auto key, auto value) {
      continues = find_row_kind(key) != kind || visit(key, value);
      return continues;
    }));
  }
  return {};
}

}  // namespace dkron::state
