#include "tools/jobfile/entry_kind.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>

#include "domain/model/jobs/job_fields.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::jobfile {
namespace {

constexpr std::size_t kKindWordLimitBytes = 64;
constexpr std::size_t kKindTypoDistance = 2;

struct EntryKind {
  std::string_view name;
  std::string_view fields;  // Any of these shows that an entry is of this kind.
};

constexpr EntryKind kEntryKinds[] = {
    {"job", "schedule parent_job parents needs executor executor_config"},
    {"calendar", "dates"},
    {"pool", "max_running max_starts_per_second"},
    {"destination", "url key format events min_severity remind_after"}};

using EntryFields = std::map<std::string, std::string>;  // The keys are in lowercase.

const EntryKind* find_kind_by_fields(const EntryFields& fields) {
  for (const EntryKind& kind : kEntryKinds) {
    for (const std::string_view field : split_at(kind.fields, ' ')) {
      if (fields.contains(std::string(field))) return &kind;
    }
  }
  return nullptr;
}

const EntryKind* find_kind_near(std::string_view word) {
  const EntryKind* nearest = std::ranges::min_element(
      kEntryKinds, {}, [word](const EntryKind& kind) { return edit_distance(kind.name, word); });
  return edit_distance(nearest->name, word) <= kKindTypoDistance ? nearest : nullptr;
}

std::unexpected<Error> unknown_kind(const std::string& word, const EntryKind* apparent) {
  const EntryKind* meant = apparent != nullptr ? apparent : find_kind_near(word);
  return invalid("unknown kind " + go::quote(word) + "; " +
                 (meant == nullptr ? "use job, calendar, pool or destination"
                                   : "did you mean " + go::quote(meant->name) + "?"));
}

}  // namespace

Result<void> check_entry_is_job(const codec::JsonValue& entry, std::vector<std::string>* warnings) {
  DK_ASSERT(entry.is(codec::ValueKind::Map));
  EntryFields fields;
  for (const auto& [key, value] : entry) {
    if (value.is(codec::ValueKind::Null)) continue;
    fields[ascii_lower(key.text().substr(0, kKindWordLimitBytes))] =
        value.text().substr(0, kKindWordLimitBytes);
  }
  const EntryKind* apparent = find_kind_by_fields(fields);
  const bool is_job = apparent != nullptr && apparent->name == "job";
  if (const auto kind = fields.find("kind"); kind != fields.end()) {
    if (ascii_lower(kind->second) == "job") return {};
    if (!is_job) return unknown_kind(kind->second, apparent);
    warnings->push_back("unknown kind " + go::quote(kind->second) +
                        " is ignored, and the entry is read as a job");
  }
  if (is_job) return {};
  for (const auto& [key, value] : fields) {
    const EntryKind* named = find_kind_near(value);
    const bool is_kind_field = edit_distance(key, "kind") <= kKindTypoDistance ||
                               (named != nullptr && named->name == ascii_lower(value));
    if (is_kind_field && named != nullptr && model::find_job_field(key) == nullptr)
      return invalid("unknown field " + go::quote(key) + "; did you mean \"kind\"?");
  }
  if (apparent == nullptr) return {};
  return invalid(fmt::format("the entry has no kind, but the fields of a {0}; add `kind: {0}`",
                             apparent->name));
}

}  // namespace dkron::jobfile
