#include "core/archive/compare.h"

#include <utility>

#include "core/state/pools/pools.h"
#include "core/state/restrictions.h"
#include "core/state/typed_rows.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

using KeyFilter = const std::set<std::string>*;

void add_name(std::string name, Difference::Objects* objects) {
  if (++objects->count <= Difference::kNamesLimit) objects->names.push_back(std::move(name));
}

// Walks the objects of an archive in the order of their keys.
struct ObjectCursor {
  Result<void> advance() {
    do {
      DK_ASSIGN(const bool has_row, reader->next(&row));
      kind = has_row ? state::find_row_kind(row.key) : nullptr;
    } while (kind != nullptr &&
             (kind->content == nullptr || (only != nullptr && !only->contains(row.key))));
    return {};
  }
  bool is_before(const ObjectCursor& other) const {
    return kind != nullptr && (other.kind == nullptr || row.key < other.row.key);
  }
  void add_to(Difference::Objects* objects) const {
    add_name(row.key.substr(kind->prefix.size()), objects);
  }

  KeyFilter only = nullptr;
  std::unique_ptr<Reader> reader{};
  Row row{};
  const state::RowKind* kind = nullptr;  // Null at the end.
};

// Gives a restored pool the pause that it would otherwise lose. Returns false if there is none.
bool keep_pool_pause(const Row& current, Row* restored) {
  store::Pool before, after;
  if (!current.key.starts_with(state::kPoolRows) || !before.ParseFromString(current.value) ||
      !after.ParseFromString(restored->value) || !before.has_pause() || after.has_pause())
    return false;
  *after.mutable_pause() = before.pause();
  restored->value = after.SerializeAsString();
  return true;
}

// Calls `visit(state)` for each job.
template <class Visit>
Result<void> visit_job_states(const Path& file, KeyFilter only, Visit visit) {
  DK_ASSIGN(const auto reader, Reader::open(file));
  store::JobState job;
  for (Row row;;) {
    DK_ASSIGN(const bool has_row, reader->next(&row));
    if (!has_row || row.key >= store::keys::end_of("s/")) return {};
    if (row.key.starts_with("s/") && job.ParseFromString(row.value) &&
        (only == nullptr || only->contains(store::keys::definition(job.name()))))
      visit(job);
  }
}

Result<void> compare_holds(const Path& before, const Path& after, KeyFilter only,
                           Differences* differences) {
  const auto content_of = [](const store::JobState& job) {
    return state::find_object_kind(state::kHoldObjects)->content(state::to_row_bytes(job.hold()));
  };
  std::map<std::string, std::string> current;
  DK_TRY(visit_job_states(before, only, [&](const store::JobState& job) {
    if (job.has_hold()) current[job.name()] = content_of(job);
  }));
  DK_TRY(visit_job_states(after, only, [&](const store::JobState& job) {
    const auto held = current.extract(job.name());
    if (held.empty() && !job.has_hold()) return;
    Difference& holds = (*differences)[state::kHoldObjects];
    if (held.empty()) {
      add_name(job.name(), &holds.added);
    } else if (job.has_hold() && held.mapped() == content_of(job)) {
      ++holds.same;
    } else {
      add_name(job.name(), &holds.kept);
    }
  }));
  for (const auto& [name, hold] : current)
    add_name(name, &(*differences)[state::kHoldObjects].removed);
  return {};
}

}  // namespace

Result<Differences> compare(const Path& before, const Path& after, KeyFilter only) {
  ObjectCursor from{only}, to{only};
  DK_ASSIGN(from.reader, Reader::open(before));
  DK_ASSIGN(to.reader, Reader::open(after));
  DK_TRY(from.advance());
  DK_TRY(to.advance());
  Differences differences;
  while (from.kind != nullptr || to.kind != nullptr) {
    const bool is_removed = from.is_before(to);
    const bool is_added = to.is_before(from);
    const state::RowKind& kind = is_added ? *to.kind : *from.kind;
    Difference& difference = differences[kind.prefix];
    if (!is_removed && !is_added && keep_pool_pause(from.row, &to.row)) to.add_to(&difference.kept);
    if (is_removed) {
      from.add_to(&difference.removed);
    } else if (is_added) {
      to.add_to(&difference.added);
    } else if (kind.content(from.row.value) != kind.content(to.row.value)) {
      to.add_to(&difference.changed);
    } else {
      ++difference.same;
    }
    if (!is_added) DK_TRY(from.advance());
    if (!is_removed) DK_TRY(to.advance());
  }
  DK_TRY(compare_holds(before, after, only, &differences));
  return differences;
}

}  // namespace dkron::archive
