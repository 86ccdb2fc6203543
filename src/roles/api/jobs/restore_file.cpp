#include "roles/api/jobs/restore_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_needs.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/http/multipart.h"
#include "roles/api/dry_run_rule.h"

namespace dkron::api {
namespace {

Result<model::JobFile> open_restored_file(const net::Request& request) {
  constexpr std::string_view kNoJobs =
      "the request contains no jobs: send them as a JSON body, or upload them in the form field "
      "\"file\"";
  const std::string_view type = net::find_header(request.headers, "Content-Type");
  const auto upload = net::find_file(type, request.body, "file");
  if (!upload && (request.body.empty() || type.starts_with("multipart/")))
    return fail(ErrorCode::NotFound, std::string(kNoJobs));
  if (upload) DK_TRY(check_no_dry_run_part(request.body));
  const std::string_view bytes = upload ? *upload : std::string_view(request.body);
  auto file = model::JobFile::open(bytes, "", RestoreFile::kYamlLimitBytes);
  if (file || file.error().code == ErrorCode::TooLarge) return file;
  if (upload || model::looks_like_json(bytes)) return invalid(file.error().message);
  return fail(ErrorCode::NotFound, fmt::format("{} ({})", kNoJobs, file.error().message));
}

std::string shown_job_name(std::string_view name) {
  return escape_control_characters(name.substr(0, model::kNameLimitBytes));
}

std::string name_of_oversized_job(const codec::JsonValue& job) {
  std::string name;
  for (const auto& [key, value] : job) {
    if (ascii_lower(key.raw()) == "\"name\"" && value.is(codec::ValueKind::String))
      name = shown_job_name(value.text());
  }
  return name;
}

}  // namespace

Result<RestoreFile> RestoreFile::read(const net::Request& request, const Checks& checks) {
  auto source = open_restored_file(request);
  if (!source) return fail(source.error());
  RestoreFile file(std::move(*source));
  const auto added = file.source_.for_each([&](const codec::JsonValue& job, TextPosition position) {
    return file.add(job, position, checks);
  });
  if (!added) return fail(added.error());
  file.arrangement_ = file.order_.arrange();
  if (auto checked = file.check_parents(checks); !checked) return fail(checked.error());
  return file;
}

Result<void> RestoreFile::add(const codec::JsonValue& value, TextPosition position,
                              const Checks& checks) {
  DK_TRY(check_no_dry_run_field(value));
  const auto job = model::read_job(value, true);
  auto valid = job ? checks.validate(*job) : fail(job.error());
  const std::size_t size_bytes = valid ? model::to_definition(*job).ByteSizeLong() : 0;
  if (job ? size_bytes > model::kJobLimitBytes : job.error().code == ErrorCode::TooLarge) {
    entries_.emplace_back();
    order_.add(name_of_oversized_job(value), {});
    return {};
  }
  if (!valid && valid.error().code == ErrorCode::Forbidden) return valid;
  if (!valid) {
    const std::string name = job && !job->name.empty()
                                 ? shown_job_name(job->name)
                                 : "number " + std::to_string(order_.size() + 1);
    return fail(ErrorCode::InvalidArgument,
                fmt::format("job {}: {} ({})", name, valid.error().message, position.to_string()),
                valid.error().detail);
  }
  using Number = model::JobOrder::Number;
  entries_.push_back({static_cast<Number>(value.offset_in(source_.json())),
                      static_cast<Number>(value.raw().size()),
                      static_cast<Number>(size_bytes + job->status.size())});
  order_.add(job->name, model::prerequisites_of(*job));
  return {};
}

Result<void> RestoreFile::check_parents(const Checks& checks) const {
  if (!arrangement_.in_cycles.empty()) {
    return invalid(fmt::format("job {} is its own ancestor: its parents or needs form a cycle",
                               order_.name(arrangement_.in_cycles.front())));
  }
  for (const auto number : arrangement_.jobs) {
    for (const std::string_view parent : order_.parents(number)) {
      if (!order_.find(parent).empty() || checks.is_stored(std::string(parent))) continue;
      return invalid(
          fmt::format("job {}: its parent or needed job {} is not in the file and does not exist "
                      "in the cluster",
                      order_.name(number), shown_job_name(parent)));
    }
  }
  return {};
}

model::Job RestoreFile::job(std::size_t index, std::vector<std::string>* warnings) const {
  const auto text = source_.json().substr(entry(index).offset, entry(index).text_bytes);
  auto job = model::read_job(codec::JsonValue(text), true, warnings);
  DK_ASSERT(job.has_value());  // add() has read it before.
  return std::move(*job);
}

std::size_t RestoreFile::tree_end(std::size_t index) const {
  return *std::upper_bound(arrangement_.tree_ends.begin(), arrangement_.tree_ends.end(), index);
}

}  // namespace dkron::api
