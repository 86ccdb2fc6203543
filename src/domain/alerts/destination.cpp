#include "domain/alerts/destination.h"

#include <algorithm>
#include <span>
#include <utility>

#include "domain/model/news.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::alerts {
namespace {

using auth::bit;

constexpr unsigned kJobProblems = bit(Event::Owed) | bit(Event::Deadline) | bit(Event::Job);

Result<std::size_t> find_word(std::span<const std::string_view> words, std::string_view field,
                              const std::string& word) {
  const auto found = std::ranges::find(words, word);
  if (found != words.end()) return static_cast<std::size_t>(found - words.begin());
  return invalid(std::string(field) + ": " + go::quote(word.substr(0, 64)) + " is not valid; use " +
                 joined(words));
}

Result<void> check_options(const Destination& destination) {
  const store::Destination& row = destination.row();
  const Duration reminder(row.remind_after_ns());
  if (reminder != Duration(0) && (reminder < minutes(1) || reminder > hours(30 * 24)))
    return invalid("remind_after must be 0, or between 1m and 720h");
  if (row.body_template().size() > Destination::kTemplateLimitBytes)
    return invalid("template must be at most 16 KiB");
  if (!row.body_template().empty() && destination.format() != Format::Webhook)
    return invalid("template requires the format webhook");
  const auto gets = [&destination](Event event) { return destination.gets(event); };
  if (!row.min_severity().empty() &&
      std::ranges::none_of(std::array{Event::Owed, Event::Deadline, Event::Job, Event::Cluster},
                           gets))
    return invalid("min_severity applies only to the events owed, deadline, job and cluster");
  if (!tracks_incidents(destination.format())) return {};
  if (reminder != Duration(0))
    return invalid(row.format() + " reminds by its own rules; remove remind_after");
  if (destination.gets_run_events())
    return invalid(row.format() + " takes only the events owed, deadline, job and cluster");
  return {};
}

std::string list_with_and(std::vector<std::string> items) {
  if (items.size() < 2) return joined(items);
  const std::string last = std::move(items.back());
  items.pop_back();
  return joined(items) + " and " + last;
}

std::string describe_jobs(const JobSelector& jobs) {
  if (jobs.included().empty()) return "the jobs that name it";
  std::string text = jobs.has_wildcard()
                         ? "all jobs"
                         : "the jobs " + joined(jobs.included(), ", ", &auth::Glob::text);
  if (!jobs.excluded().empty())
    text += " except " + joined(jobs.excluded(), ", ", &auth::Glob::text);
  return text;
}

}  // namespace

JobAudience audience_of(const model::Job& job) {
  const bool is_quiet = job.notify_on.empty() ? !wants(job, model::News::Failure)
                                              : job.notify_on == std::vector<std::string>{"none"};
  return {job.name, job.notify, is_quiet};
}

Result<void> check_destination_name(const std::string& name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  };
  if (!name.empty() && name.size() <= Destination::kNameLimitBytes &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return invalid("a destination's name must have 1 to 64 lowercase letters, digits, _ and -");
}

Result<Destination> Destination::parse(store::Destination row) {
  Destination parsed;
  DK_TRY(check_destination_name(row.name()));
  DK_ASSIGN(parsed.format_, parse_format(row.format()));
  DK_ASSIGN(parsed.jobs_, JobSelector::parse({row.jobs().begin(), row.jobs().end()}));
  if (std::cmp_greater(row.events_size(), kEventNames.size()))
    return invalid("events lists an event twice");
  for (const std::string& word : row.events()) {
    DK_ASSIGN(const std::size_t event, find_word(kEventNames, "events", word));
    parsed.events_ |= bit(event);
  }
  if (row.events().empty())
    parsed.events_ = kJobProblems | (parsed.jobs_.has_wildcard() ? bit(Event::Cluster) : 0);
  if (!row.min_severity().empty()) {
    DK_ASSIGN(const auto least, find_word(kSeverityNames, "min_severity", row.min_severity()));
    parsed.min_severity_ = static_cast<Severity>(least);
  }
  parsed.row_ = std::move(row);
  DK_TRY(check_options(parsed));
  return parsed;
}

bool Destination::covers(const JobAudience& job) const {
  return job.name.empty() || std::ranges::contains(job.named, name()) ||
         (!job.is_quiet && jobs_.matches(job.name));
}

bool Destination::wants(const JobAudience& job, Event event, Severity severity) const {
  return !row_.disabled() && gets(event) && severity >= min_severity_ && covers(job);
}

std::string Destination::describe() const {
  static constexpr std::array<const char*, kEventNames.size()> kPhrases{"owed work",
                                                                        "deadlines",
                                                                        "other job problems",
                                                                        "cluster problems",
                                                                        "each success",
                                                                        "each failure",
                                                                        "late runs",
                                                                        "runs that take too long",
                                                                        "runs that are too short"};
  if (row_.disabled()) return "nothing, because it is disabled";
  std::vector<std::string> phrases;
  for (std::size_t i = 0; i < kPhrases.size(); ++i) {
    const auto event = static_cast<Event>(i);
    // By default, they go without saying.
    if (gets(event) && (event != Event::Job || !row_.events().empty()))
      phrases.emplace_back(kPhrases.at(i));
  }
  std::string text = list_with_and(std::move(phrases));
  if (min_severity_ != Severity::Warning) {
    text += min_severity_ == Severity::Critical
                ? " that are critical"
                : " of severity " + to_string(min_severity_) + " or higher";
  }
  return events_ == bit(Event::Cluster) ? text : text + ", for " + describe_jobs(jobs_);
}

const Destination* find_destination(const Destinations& all, std::string_view name) {
  const auto found = std::ranges::find(all, name, &Destination::name);
  return found == all.end() ? nullptr : &*found;
}

}  // namespace dkron::alerts
