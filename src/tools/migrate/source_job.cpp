#include "tools/migrate/source_job.h"

#include <algorithm>
#include <utility>

#include "domain/model/imported_history.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::migrate {
namespace {

// The length of a stray text, like a stray number, is a printable character of the JSON.
constexpr std::size_t kLeastStrayValue = ' ';
// As a protobuf tag, "w" is an error, and no length in the JSON can skip this many.
constexpr char kGuardCharacter = 'w';
constexpr std::size_t kGuardBytes = 160;
// The protobuf tags of owner, owner_email and retries, as characters.
constexpr char kOwnerTag = ':';
constexpr char kOwnerEmailTag = 'B';
constexpr char kRetriesTag = 'h';

// Dkron 4 also allows lowercase letters beyond ASCII, and checks that a parent exists.
bool may_name_job(const std::string& text) {
  return std::ranges::all_of(text, [](char c) {
    return go::is_digit(c) || (c >= 'a' && c <= 'z') || c == '_' || c == '-' || (c & 0x80) != 0;
  });
}

void remove_stray_values(SourceJob* source) {
  model::Job& job = source->job;
  std::string text = model::to_json(job);
  if (!text.contains('|')) return;
  text.erase(0, text.find('|'));
  const auto is_stray = [&text](char tag, const std::string& value) {
    const std::string field = std::string{tag, static_cast<char>(value.size())} + value;
    return value.size() >= kLeastStrayValue &&
           (value.find("\":") != value.npos || text.find(field) != text.npos);
  };
  const auto note = [source](const std::string& field, const std::string& effect) {
    source->is_changed = true;
    source->notes.push_back("Dkron 4 shows a stray " + field +
                            " because the job contains |; it is ignored" + effect);
  };
  if (job.parent_job.size() >= kLeastStrayValue && !may_name_job(job.parent_job)) {
    job.parent_job.clear();
    note("parent_job", ". The job runs on its schedule here, which Dkron 4 may have stopped doing");
  }
  if (is_stray(kOwnerTag, job.owner)) {
    job.owner.clear();
    note("owner", "");
  }
  if (is_stray(kOwnerEmailTag, job.owner_email)) {
    job.owner_email.clear();
    note("owner_email", "");
  }
  if (job.tags && job.tags->erase("") > 0) note("tag without a name", "");
  if (job.retries >= kLeastStrayValue && job.retries <= '~' &&
      text.find(std::string{kRetriesTag, static_cast<char>(job.retries)}) != text.npos) {
    source->notes.push_back("retries is " + std::to_string(job.retries) +
                            ", which can be a stray value that Dkron 4 shows because the job "
                            "contains |; check it");
  }
}

}  // namespace

Result<SourceJob> read_source_job(const codec::JsonValue& value) {
  DK_ASSIGN(auto job, model::read_exported_job(value));
  SourceJob source{std::move(job)};
  for (const auto& [key, field] : value) {
    if (key.text() == "dependent_jobs" && field.is(codec::ValueKind::List)) {
      for (const auto& child : field) source.job.dependent_jobs.push_back(child.value.text());
    }
    if (key.text() == "expires_at" && source.job.expires_at.is_zero() &&
        field.is(codec::ValueKind::String) && !field.text().empty()) {
      source.job.expires_at = kLongExpired;
      source.is_changed = true;
      source.notes.push_back(
          "its expires_at is the zero time, which Dkron 4 treats as expired; it is " +
          format_rfc3339(kLongExpired) + " here. Clear it to let the job run");
    }
  }
  if (source.job.owner.starts_with(std::string(kGuardBytes, kGuardCharacter))) {
    source.job.owner.erase(0, kGuardBytes);
    source.is_changed = true;
  }
  remove_stray_values(&source);
  return source;
}

model::Job with_stray_guard(model::Job job) {
  job.owner.insert(0, kGuardBytes, kGuardCharacter);
  return job;
}

}  // namespace dkron::migrate
