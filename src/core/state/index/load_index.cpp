#include "core/state/index/job_index.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

template <class Message>
Result<void> scan_messages(const store::Reader& reader, std::string_view prefix,
                           const std::function<void(const Message&)>& visit) {
  bool readable = true;
  DK_TRY(reader.scan(prefix, keys::end_of(prefix), [&](std::string_view, std::string_view value) {
    Message message;
    readable = message.ParseFromArray(value.data(), static_cast<int>(value.size()));
    if (readable) visit(message);
    return readable;
  }));
  if (!readable)
    return fail(ErrorCode::Corrupt, "store: unreadable row under " + std::string(prefix));
  return {};
}

}  // namespace

Result<void> load_index(const store::Reader& reader, JobIndex* index) {
  index->clear();
  // States are sorted by uid, definitions by name: the summary is filled in two passes. Only
  // the second pass adds jobs to the filter sets, where adding in name order is cheapest.
  DK_TRY(scan_messages<store::JobState>(reader, "s/", [&](const store::JobState& state) {
    store::JobDefinition named;
    named.set_uid(state.uid());
    named.set_name(state.name());
    index->apply(JobChanged{summarize(named, state)});
  }));
  return scan_messages<store::JobDefinition>(
      reader, "j/", [&](const store::JobDefinition& definition) {
        JobSummary summary;
        if (!index->find(definition.uid(), &summary)) return;
        summarize_definition(definition, &summary);
        index->apply(JobChanged{std::move(summary), true, terms_of(definition)});
      });
}

}  // namespace dkron::state
