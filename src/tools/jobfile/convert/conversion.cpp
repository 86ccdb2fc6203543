#include "tools/jobfile/convert/conversion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "domain/model/jobs/shell_pipes.h"
#include "extensions/executor/config_text.h"
#include "lib/base/checksum.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/text/saved_text.h"
#include "tools/jobfile/check.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

constexpr std::size_t kConvertedNameBytes = 200;

bool is_word_character(char c) {
  return go::is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || c == '_';
}

codec::Node make_calendar(const std::string& name) {
  return {.kind = codec::ValueKind::Map,
          .children = {make_text("kind", "calendar"),
                       make_text("name", name),
                       {.kind = codec::ValueKind::List, .key = "dates"}}};
}

}  // namespace

std::optional<std::string> Conversion::decode(const InputFile& file) {
  const auto decoded = file.bytes.size() > kConvertedFileLimitBytes
                           ? Result<std::string>(invalid("the file is larger than 4 MiB"))
                           : decode_saved_text(file.bytes);
  if (!decoded) {
    add_error({file.name, 1}, decoded.error().message);
    return std::nullopt;
  }
  if (!decoded->contains('\n')) {
    std::string text = *decoded;
    std::ranges::replace(text, '\r', '\n');
    return text;
  }
  std::string text;
  for (std::size_t i = 0; i < decoded->size(); ++i) {
    if (decoded->compare(i, 2, "\r\n") != 0) text += (*decoded)[i];
  }
  if (const std::size_t lone = text.find('\r'); lone != text.npos) {
    const auto breaks = std::ranges::count(std::string_view(text).substr(0, lone), '\n');
    add_warning({file.name, static_cast<std::size_t>(breaks) + 1},
                "a carriage return without a line feed is kept as part of its line");
  }
  return text;
}

void Conversion::add_job(const Source& source, model::Job job, const std::optional<Times>& times) {
  if (is_full_) return;
  if (jobs_.size() == kConvertedJobsLimit) return stop(source, "10000 jobs");
  job.name = unused_name(job.name);
  job.tags = options_.tags;
  // A pipe keeps the result that it has in the original.
  if (job.executor == "shell" && job.executor_config && job.executor_config->contains("shell") &&
      model::has_pipe(executor::find_value(*job.executor_config, "command")))
    (*job.executor_config)["pipefail"] = "false";
  if (times) set_times(*times, &job);
  if (job.timezone.empty()) job.timezone = options_.timezone;
  const auto valid = check_job(job, executors_);
  const auto warnings =
      valid ? find_job_warnings(job, executors_, now_) : std::vector<std::string>();
  if (!warnings.empty())
    (job.metadata ? *job.metadata : job.metadata.emplace())[kConvertedKey] = "true";
  FileEntry entry{canonical_job(job), {"From " + source.to_string()}};
  if (!take_room(source, to_indented_json(entry.definition).size() + entry.comments[0].size()))
    return;
  if (!valid) return add_error(source, valid.error().message);
  if (times && job.timezone.empty() && files_without_zone_.insert(source.file).second) {
    add_warning(source,
                "no time zone is named, so the schedules use that of the cluster, not "
                "that of the original machine; to set one, use --timezone");
  }
  if (times && !times->years.empty() &&
      *times->years.rbegin() < leading_number<int>(format_rfc3339(now_)))
    add_warning(source, "the years of the schedule are over, so the job never runs");
  for (const std::string& warning : warnings) add_warning(source, warning);
  jobs_.push_back(std::move(entry));
}

void Conversion::add_error(const Source& source, std::string_view why) {
  std::string message = fmt::format("{}: not converted: {}", source.to_string(), why);
  if (take_room(source, message.size())) errors_.push_back(std::move(message));
}

void Conversion::add_warning(const Source& source, std::string_view text) {
  std::string message = fmt::format("{}: {}", source.to_string(), text);
  if (take_room(source, message.size())) warnings_.push_back(std::move(message));
}

bool Conversion::take_room(const Source& source, std::size_t bytes) {
  total_bytes_ += bytes;
  if (!is_full_ && total_bytes_ > kConvertedTotalLimitBytes) stop(source, "16 MiB of output");
  return !is_full_;
}

void Conversion::stop(const Source& source, std::string_view limit) {
  is_full_ = true;
  errors_.push_back(
      fmt::format("{}: stopped here: one conversion is limited to {}; convert the rest separately",
                  source.to_string(), limit));
}

std::vector<FileEntry> Conversion::entries() const {
  std::vector<FileEntry> all;
  all.reserve(calendars_.size() + jobs_.size());
  for (const auto& [name, calendar] : calendars_) all.push_back({calendar});
  all.insert(all.end(), jobs_.begin(), jobs_.end());
  return all;
}

std::string Conversion::unused_name(std::string_view wanted) {
  const std::string base = to_job_name(wanted);
  std::string name = base;
  while (!names_.insert(name).second) name = fmt::format("{}-{}", base, ++name_uses_[base] + 1);
  return name;
}

void Conversion::set_times(const Times& times, model::Job* job) {
  const JobTimes converted = to_job_times(times);
  if (job->schedules.empty()) job->schedule = converted.schedule;
  if (!times.timezone.empty()) job->timezone = times.timezone;
  if (times.hours.size() < 24) job->dst_policy = times.dst_policy;
  if (!converted.years.empty()) job->only_on = {add_year_calendar(converted.years)};
  if (converted.weekdays.empty()) return;
  if (job->only_on.empty()) {
    job->only_on = {add_weekday_calendar(converted.weekdays)};
    return;
  }
  // A day needs to be in only one of the calendars of only_on.
  Values others = value_range(0, 6);
  for (const int weekday : converted.weekdays) others.erase(weekday);
  job->not_on = {add_weekday_calendar(others)};
}

std::string Conversion::add_weekday_calendar(const Values& weekdays) {
  static constexpr std::string_view kCodes[] = {"SU", "MO", "TU", "WE", "TH", "FR", "SA"};
  std::string name = "every";
  std::vector<std::string_view> codes;
  for (const int weekday : weekdays) {
    name.append("-").append(weekday_name(weekday));
    codes.push_back(kCodes[weekday]);
  }
  // 1 January 2023 was a Sunday.
  const std::string events = fmt::format(
      "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:2023010{}\nRRULE:FREQ=WEEKLY;BYDAY={}\n"
      "END:VEVENT\nEND:VCALENDAR\n",
      *weekdays.begin() + 1, fmt::join(codes, ","));
  codec::Node& calendar = calendars_[name] = make_calendar(name);
  calendar.children.push_back(
      {.kind = codec::ValueKind::Map,
       .key = "recurrence",
       .children = {make_text("timezone", "UTC"), make_text("events", events)}});
  return name;
}

std::string Conversion::add_year_calendar(const Values& years) {
  const std::string list = fmt::format("{}", fmt::join(years, "-"));
  std::string name = years.size() <= 4
                         ? "years-" + list
                         : fmt::format("years-{}-{:08x}", *years.begin(), checksum64(list) >> 32U);
  codec::Node& calendar = calendars_[name] = make_calendar(name);
  for (const int year : years) {
    calendar.children.back().children.push_back(
        make_text("", fmt::format("{0}-01-01..{0}-12-31", year)));
  }
  return name;
}

std::string to_job_name(std::string_view text) {
  std::string name;
  for (const char c : text.substr(0, kConvertedNameBytes)) {
    if (is_word_character(c)) {
      name += ascii_lower(c);
    } else if (!name.empty() && name.back() != '-') {
      name += '-';
    }
  }
  if (name.ends_with('-')) name.pop_back();
  return name.empty() ? "job" : name;
}

std::string shell_quote(std::string_view word) {
  const auto is_plain = [](char c) {
    return is_word_character(c) || std::string_view("/.,:=+-@%").find(c) != std::string_view::npos;
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
  return fmt::format("'{}'", fmt::join(split_at(word, '\''), "'\\''"));
}

std::string env_setting(const model::StringMap& variables) {
  codec::Node map{.kind = codec::ValueKind::Map};
  for (const auto& [name, value] : variables) map.children.push_back(make_text(name, value));
  return to_compact_json(map);
}

}  // namespace dkron::jobfile
