// The canonical form of a job, calendar or pool: what an export writes, and what a comparison
// compares.
//
// It has the fields that users set, in a fixed order, without those that have their default value.
// Pure functions, thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job.h"
#include "domain/model/jobs/job_set.h"
#include "lib/codec/document.h"
#include "store.pb.h"

namespace dkron::jobfile {

using model::kSetKey;

std::string short_duration(std::string text);  // "1h0m0s" becomes "1h".

std::string set_of(const model::Job& job);  // Empty: none.
void assign_set(const std::string& set, model::Job* job);

codec::Node canonical_job(const model::Job& job);
bool is_same_job(const model::Job& a, const model::Job& b);
// Leaves out the days that follow from the calendar's recurring events.
codec::Node canonical_calendar(const std::string& name, const model::Calendar& calendar,
                               Instant now);
codec::Node canonical_pool(const store::Pool& pool);
// "2026-12-25" or "2026-12-28..2026-12-31" for each range.
std::vector<std::string> date_texts(const cron::Days& days);

// The bodies of the requests that store them. A job's includes its counters and last results,
// which a server keeps when it creates the job.
std::string job_request_body(const model::Job& job);
std::string calendar_request_body(const model::Calendar& calendar);
// It removes the limits that only `before` has.
std::string pool_request_body(const store::Pool& pool,
                              const std::optional<store::Pool>& before = {});

struct FileEntry {
  codec::Node definition;
  std::vector<std::string> comments{};  // Only YAML can hold them.
};
// A job file: YAML documents, or one JSON list.
std::string write_job_file(std::vector<FileEntry> entries, bool as_json);

// The JSON Schema of job files.
std::string_view job_file_schema();

}  // namespace dkron::jobfile
