#include "core/archive/compare.h"

#include <google/protobuf/util/message_differencer.h>

#include <optional>

#include "store.pb.h"

namespace dkron::archive {
namespace {

// The definitions of an archive, one after the other by name.
class Definitions {
 public:
  static Result<Definitions> open(const Path& path) {
    auto reader = Reader::open(path);
    if (!reader) return fail(reader.error());
    Definitions definitions(std::move(*reader));
    if (auto moved = definitions.advance(); !moved) return fail(moved.error());
    return definitions;
  }

  const std::optional<store::JobDefinition>& now() const { return now_; }

  Result<void> advance() {
    now_.reset();
    Row row;
    while (true) {
      auto found = reader_->next(&row);
      if (!found) return fail(found.error());
      if (!*found || row.key >= "j0") return {};
      if (!row.key.starts_with("j/")) continue;
      now_.emplace();
      if (!now_->ParseFromString(row.value)) {
        return fail(ErrorCode::Corrupt, "the snapshot is damaged: a job cannot be decoded");
      }
      return {};
    }
  }

 private:
  explicit Definitions(std::unique_ptr<Reader> reader) : reader_(std::move(reader)) {}

  std::unique_ptr<Reader> reader_;
  std::optional<store::JobDefinition> now_;
};

void add(const std::string& name, Difference::Jobs* jobs) {
  if (++jobs->count <= Difference::kNamesLimit) jobs->names.push_back(name);
}

bool is_same(store::JobDefinition a, store::JobDefinition b) {
  for (store::JobDefinition* definition : {&a, &b}) {
    definition->clear_uid();
    definition->clear_revision();
    definition->clear_schedule_revision();
  }
  return google::protobuf::util::MessageDifferencer::Equals(a, b);
}

}  // namespace

Result<Difference> compare(const Path& before, const Path& after) {
  auto old_jobs = Definitions::open(before);
  if (!old_jobs) return fail(old_jobs.error());
  auto new_jobs = Definitions::open(after);
  if (!new_jobs) return fail(new_jobs.error());
  Difference difference;
  while (old_jobs->now() || new_jobs->now()) {
    const bool is_removed =
        !new_jobs->now() || (old_jobs->now() && old_jobs->now()->name() < new_jobs->now()->name());
    const bool is_added =
        !old_jobs->now() || (new_jobs->now() && new_jobs->now()->name() < old_jobs->now()->name());
    if (is_removed) {
      add(old_jobs->now()->name(), &difference.removed);
    } else if (is_added) {
      add(new_jobs->now()->name(), &difference.added);
    } else if (is_same(*old_jobs->now(), *new_jobs->now())) {
      ++difference.same;
    } else {
      add(new_jobs->now()->name(), &difference.changed);
    }
    if (auto moved = is_added ? Result<void>() : old_jobs->advance(); !moved)
      return fail(moved.error());
    if (auto moved = is_removed ? Result<void>() : new_jobs->advance(); !moved)
      return fail(moved.error());
  }
  return difference;
}

}  // namespace dkron::archive
