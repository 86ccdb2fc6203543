#include "core/archive/pages.h"

#include "core/state/backup/restore_step.h"
#include "storage/store/row_bytes.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kPageBytes = std::size_t{512} * 1024;

}  // namespace

Result<Pages> Pages::open(const Path& path) {
  auto reader = Reader::open(path);
  if (!reader) return fail(reader.error());
  return Pages(std::move(*reader));
}

Result<bool> Pages::next(std::string* page) {
  *page = std::exchange(ahead_, {});
  Row row;
  while (true) {
    const auto found = reader_->next(&row);
    if (!found) return fail(found.error());
    if (!*found) return !page->empty();
    store::append_row(&ahead_, row.key, row.value);
    if (ahead_.size() > state::RestoreStep::kPageLimitBytes) {
      return fail(ErrorCode::TooLarge,
                  "the snapshot contains a row of " + std::to_string(ahead_.size()) +
                      " bytes, which exceeds the size limit of a Raft log entry");
    }
    if (!page->empty() && page->size() + ahead_.size() > kPageBytes) return true;
    *page += std::exchange(ahead_, {});
  }
}

}  // namespace dkron::archive
