#include "core/archive/compare.h"

#include "core/state/subject.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

// Walks the objects of an archive in the order of their keys.
struct ObjectCursor {
  Result<void> advance() {
    do {
      DK_ASSIGN(const bool has_row, reader->next(&row));
      kind = has_row ? state::find_row_kind(row.key) : nullptr;
    } while (kind != nullptr && kind->content == nullptr);
    return {};
  }
  bool is_before(const ObjectCursor& other) const {
    return kind != nullptr && (other.kind == nullptr || row.key < other.row.key);
  }
  void add_to(Difference::Objects* objects) const {
    if (++objects->count <= Difference::kNamesLimit)
      objects->names.push_back(row.key.substr(kind->prefix.size()));
  }

  std::unique_ptr<Reader> reader;
  Row row;
  const state::RowKind* kind = nullptr;  // Null at the end.
};

}  // namespace

Result<Differences> compare(const Path& before, const Path& after) {
  ObjectCursor from, to;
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
  return differences;
}

}  // namespace dkron::archive
