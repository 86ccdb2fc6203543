#include "lib/cron/schedule.h"

#include <algorithm>
#include <chrono>
#include <mutex>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/cron/fields.h"
#include "lib/cron/iso_duration.h"
#include "lib/cron/next_fields.h"
#include "lib/cron/run_days.h"

namespace dkron::cron {

namespace {

// Remembers the last search of each part. A walk over the times of a frequent part would otherwise
// repeat the long search of a rare one at every step.
class ScheduleUnion {
 public:
  void add(Schedule schedule) { parts_.push_back({std::move(schedule)}); }
  bool empty() const { return parts_.empty(); }
  std::size_t size() const { return parts_.size(); }
  const Schedule& at(std::size_t index) const { return parts_.at(index).schedule; }

  Instant next_after(Instant t) {
    const std::lock_guard lock(mutex_);
    Instant first;
    for (Part& part : parts_) {
      if (t < part.from || t >= part.valid_until) {
        part.from = t;
        part.next = part.schedule.next_after(t);
        // A search looks years ahead, but not forever.
        part.valid_until = part.next.is_zero() ? t + hours(24 * 30) : part.next;
      }
      if (!part.next.is_zero() && (first.is_zero() || part.next < first)) first = part.next;
    }
    return first;
  }

 private:
  struct Part {
    Schedule schedule;
    Instant from{}, valid_until{}, next{};
  };
  std::mutex mutex_;
  std::vector<Part> parts_;
};

}  // namespace

struct Schedule::Impl {
  Kind kind = Kind::Manually;
  FieldSet fields;
  TimeZone zone;
  DstPolicy dst_policy = DstPolicy::Reference;
  Duration delay{0};
  std::shared_ptr<const Days> days;
  OnClosed on_closed = OnClosed::Skip;
  Duration interval{0};
  Instant instant;
  Duration grace{0};
  Remarks remarks;
  std::shared_ptr<ScheduleUnion> parts;  // Not null: it replaces `fields`.
};

namespace {

// The fields that a calendar descriptor stands for; empty for anything else.
std::string_view fields_of_descriptor(std::string_view descriptor) {
  if (descriptor == "@yearly" || descriptor == "@annually") return "0 0 0 1 1 *";
  if (descriptor == "@monthly") return "0 0 0 1 * *";
  if (descriptor == "@weekly") return "0 0 0 * * 0";
  if (descriptor == "@daily" || descriptor == "@midnight") return "0 0 0 * * *";
  if (descriptor == "@hourly") return "0 0 * * * *";
  if (descriptor == "@minutely") return "0 * * * * *";
  return "";
}

std::string joined(const std::vector<std::string_view>& texts) {
  std::string out;
  for (const auto text : texts) {
    if (!out.empty()) out += ' ';
    out += text;
  }
  return out;
}

// Five fields are not guessed at: early versions of Dkron read them as starting with the second.
// Empty unless the text looks like that of another scheduler.
std::string conversion_hint(const std::vector<std::string_view>& texts) {
  const auto is_valid = [](const std::vector<std::string_view>& six) {
    Remarks ignored;
    return parse_fields(six, &ignored).has_value();
  };
  if (texts.size() < 5) return "";
  if (texts.size() > 6 && std::ranges::any_of(texts, [](auto text) { return text.ends_with(','); }))
    return "a list must not contain blanks";
  std::vector<std::string_view> six{"0"};
  six.insert(six.end(), texts.begin(), texts.begin() + 5);
  const std::string crontab =
      "the first field is the second; write this crontab entry as \"" + joined(six) + "\"";
  if (texts.size() == 5) return crontab;
  if (texts[5].starts_with('/') && is_valid(six))
    return crontab + ", and put the command in executor_config";
  six.assign(texts.begin(), texts.begin() + 6);
  const bool has_year = texts.size() == 7 && (texts[6] == "*" || go::is_digit(texts[6].front()));
  if (!has_year || !is_valid(six)) return "";
  return "there is no field for the year; write \"" + joined(six) +
         "\", and limit the job with starts_at and expires_at";
}

Result<FieldSet> parse_calendar(std::string_view text, Remarks* remarks) {
  const auto texts = go::fields(text);
  auto fields = texts.size() == 6
                    ? parse_fields(texts, remarks)
                    : invalid("expected exactly 6 fields, found " + std::to_string(texts.size()) +
                              ": [" + joined(texts) + "]");
  const std::string hint = fields ? "" : conversion_hint(texts);
  if (hint.empty()) return fields;
  const std::string& message = fields.error().message;
  return invalid(message.substr(0, message.rfind(" (hint: ")) + " (hint: " + hint + ")");
}

// The text after a descriptor such as "@at ".
std::string_view argument_of(std::string_view text) {
  return go::trim_space(text.substr(text.find(' ') + 1));
}

// The interval of @every: whole seconds, at least one.
Result<Duration> parse_every(std::string_view descriptor, Remarks* remarks) {
  const std::string_view text = argument_of(descriptor);
  const auto parsed = parse_duration(text);
  if (!parsed) {
    return invalid("failed to parse duration " + std::string(descriptor) + ": " +
                   parsed.error().message);
  }
  const Duration interval =
      std::max<Duration>(seconds(1), std::chrono::duration_cast<seconds>(*parsed));
  if (interval != *parsed) {
    remarks->warnings.push_back(
        "@every " + std::string(text) + " runs every " + format_duration(interval) +
        ", because an interval is a whole number of seconds, and at least one" +
        (*parsed > Duration(0) ? "" : "; for a job without a schedule, use @manually"));
  }
  return interval;
}

// RFC 3339, or the same without a UTC offset if there is a `zone`.
Result<Instant> parse_time(std::string_view text, const TimeZone* zone, Remarks* remarks) {
  auto instant = parse_rfc3339(text);
  if (instant) return instant;
  std::string local(text);
  if (local.size() > 10 && local[10] == ' ') local[10] = 'T';
  if (local.size() == std::string_view("2035-01-02T15:04").size()) local += ":00";
  const auto as_utc = parse_rfc3339(local + "Z");
  if (!as_utc) return instant;
  if (zone == nullptr) {
    return invalid(instant.error().message +
                   " (hint: set the job's timezone, or add a UTC offset, as in " + local + "Z)");
  }
  const auto found = zone->from_civil(TimeZone::utc().to_civil(*as_utc).civil);
  if (found.kind != TimeZone::Kind::Unique) {
    remarks->warnings.push_back(
        local +
        (found.kind == TimeZone::Kind::Skipped ? " does not exist in " : " occurs twice in ") +
        zone->name() + ", so the job runs at " +
        format_rfc3339(found.before, zone->to_civil(found.before).utc_offset_seconds) +
        "; add a UTC offset to choose another time");
  }
  return found.before + nanoseconds(as_utc->nanos());
}

struct After {
  Instant instant;
  Duration grace;
};

Result<After> parse_after(std::string_view expression, const TimeZone* zone, Remarks* remarks) {
  const auto items = go::fields(expression.substr(std::string_view("@after ").size()));
  if (items.size() != 2) {
    return invalid("@after requires format: @after <RFC3339 datetime> <ISO8601 duration>, got: " +
                   std::string(expression));
  }
  const auto instant = parse_time(items[0], zone, remarks);
  if (!instant) {
    return invalid("failed to parse date in @after: " + std::string(items[0]) + ": " +
                   instant.error().message);
  }
  if (!items[1].starts_with('<')) {
    return invalid("grace period must start with '<', got: " + std::string(items[1]));
  }
  const std::string_view period = items[1].substr(1);
  const auto grace = parse_iso_duration(period);
  if (!grace) {
    return invalid("failed to parse grace period in @after: " + std::string(period) + ": " +
                   grace.error().message);
  }
  return After{*instant, *grace};
}

// Takes a leading TZ= or CRON_TZ= off `*text` and loads it into `*zone`. False: there is none.
Result<bool> take_zone(std::string_view* text, const Options& options, TimeZone* zone,
                       Remarks* remarks) {
  if (!text->starts_with("TZ=") && !text->starts_with("CRON_TZ=")) return false;
  const std::size_t blank = text->find(' ');
  // Dkron differs: the reference crashes here.
  if (blank == text->npos) return invalid("expected schedule after time zone");
  const std::size_t start = text->find('=') + 1;
  const std::string name(text->substr(start, blank - start));
  *text = go::trim_space(text->substr(blank));
  if (options.is_zone_forced) return true;
  const auto loaded = TimeZone::load(name);
  if (!loaded) return invalid("provided bad location " + name + ": " + loaded.error().message);
  if (options.is_zone_named && ascii_lower(zone->name()) != ascii_lower(loaded->name())) {
    remarks->warnings.push_back("the schedule's time zone " + loaded->name() +
                                " overrides the field timezone; set only one of them");
  }
  *zone = *loaded;
  return true;
}

}  // namespace

Result<DstPolicy> parse_dst_policy(std::string_view text) {
  if (text.empty() || text == "reference") return DstPolicy::Reference;
  if (text == "run_once_after_gap") return DstPolicy::RunOnceAfterGap;
  if (text == "skip") return DstPolicy::Skip;
  return invalid("unknown dst_policy " + go::quote(text) +
                 ", expected reference, run_once_after_gap or skip");
}

Result<OnClosed> parse_on_closed(std::string_view text) {
  if (text.empty() || text == "skip") return OnClosed::Skip;
  if (text == "next") return OnClosed::Next;
  if (text == "previous") return OnClosed::Previous;
  return invalid(R"(on_closed must be "skip", "next" or "previous")");
}

std::string_view to_string(DstPolicy policy) {
  switch (policy) {
    case DstPolicy::Reference: return "reference";
    case DstPolicy::RunOnceAfterGap: return "run_once_after_gap";
    case DstPolicy::Skip: return "skip";
  }
  return "";
}

Result<Schedule> Schedule::parse(std::string_view expression, std::string_view job_name,
                                 const Options& options) {
  const std::string expanded = expand_hash(expression, job_name);
  std::string_view text = go::trim_space(expanded);
  auto impl = std::make_shared<Impl>();
  impl->zone = options.zone;
  impl->dst_policy = options.dst_policy;
  impl->delay = options.delay;
  impl->days = options.days;
  impl->on_closed = options.on_closed;
  Schedule schedule;
  schedule.impl_ = impl;

  if (expanded.empty()) return invalid("empty spec string");
  Remarks* remarks = &impl->remarks;
  const auto has_prefix = take_zone(&text, options, &impl->zone, remarks);
  if (!has_prefix) return fail(has_prefix.error());
  const TimeZone* named = *has_prefix || options.is_zone_named ? &impl->zone : nullptr;

  if (text == "@manually") return schedule;
  if (text.starts_with("@at ")) {
    const auto instant = parse_time(argument_of(text), named, remarks);
    if (!instant) {
      return invalid("failed to parse date " + expanded + ": " + instant.error().message);
    }
    impl->kind = Kind::At;
    impl->instant = *instant;
    return schedule;
  }
  if (text.starts_with("@after ")) {
    const auto after = parse_after(text, named, remarks);
    if (!after) return fail(after.error());
    impl->kind = Kind::After;
    impl->instant = after->instant;
    impl->grace = after->grace;
    return schedule;
  }
  if (text.starts_with("@every ")) {
    const auto interval = parse_every(text, remarks);
    if (!interval) return fail(interval.error());
    impl->kind = Kind::Every;
    impl->interval = *interval;
    return schedule;
  }
  if (text.starts_with('@')) {
    const std::string descriptor(text);
    text = fields_of_descriptor(text);
    if (text.empty()) return invalid("unrecognized descriptor: " + descriptor);
  }
  const auto fields = parse_calendar(text, remarks);
  if (!fields) return fail(fields.error());
  impl->kind = Kind::Fields;
  impl->fields = *fields;
  return schedule;
}

Result<Schedule> Schedule::parse_union(const std::vector<std::string>& expressions,
                                       std::string_view job_name, const Options& options) {
  if (expressions.size() > kUnionLimit)
    return invalid("schedules can have at most " + std::to_string(kUnionLimit) + " entries");
  auto impl = std::make_shared<Impl>();
  impl->kind = Kind::Fields;
  impl->zone = options.zone;
  impl->delay = options.delay;
  impl->parts = std::make_shared<ScheduleUnion>();
  bool has_zone = false;
  for (std::size_t i = 0; i < expressions.size(); ++i) {
    const std::string entry = "entry " + std::to_string(i + 1) + " of schedules";
    const auto part = parse(expressions[i], job_name, options);
    if (!part) return invalid(entry + ": " + part.error().message);
    if (part->kind() == Kind::Fields) {
      if (has_zone && part->zone().name() != impl->zone.name()) {
        return invalid(entry + " is in the time zone " + part->zone().name() +
                       ", but those before it are in " + impl->zone.name() +
                       "; use one zone for all entries, or one job for each zone");
      }
      impl->zone = part->zone();
      has_zone = true;
    } else if (part->kind() != Kind::At) {
      return invalid(entry + R"( must be a cron expression, such as "0 */5 * * * *", or @at)");
    }
    for (const std::string& warning : part->warnings())
      impl->remarks.warnings.emplace_back(entry + ": ").append(warning);
    if (part->never_fires()) {
      impl->remarks.warnings.push_back(entry + " never fires");
    } else {
      impl->parts->add(*part);
    }
  }
  Schedule schedule;
  schedule.impl_ = std::move(impl);
  return schedule;
}

Schedule::Kind Schedule::kind() const {
  return impl_->kind;
}

Instant Schedule::next_after(Instant t) const {
  const Impl& s = *impl_;
  switch (s.kind) {
    case Kind::Fields: {
      if (s.parts != nullptr) return s.parts->next_after(t);
      const Instant next =
          next_activation(s.fields, s.zone, s.dst_policy, t - s.delay, s.days.get(), s.on_closed);
      return next.is_zero() ? next : next + s.delay;
    }
    case Kind::Every: return t.floor_seconds() + s.interval;
    case Kind::At: return t < s.instant ? s.instant : Instant();
    case Kind::After:
      if (t < s.instant) return s.instant;
      return t <= s.instant + s.grace ? t + nanoseconds(1) : Instant();
    case Kind::Manually: return Instant();
  }
  DK_ASSERT(false);
  return Instant();
}

Instant Schedule::continue_from(const Schedule& before, Instant pending, Instant now) const {
  const Impl& s = *impl_;
  const Impl& old = *before.impl_;
  DK_ASSERT(s.parts == nullptr && old.parts == nullptr);
  const Instant own = before.next_after(pending - nanoseconds(1));
  if (s.kind != Kind::Fields || own.is_zero()) return next_after(now);
  const auto source =
      RunDays(old.fields, old.days.get(), old.on_closed).find_first_source(before.day_of(own));
  return source ? move(*source, own - old.delay + s.delay, now) : Instant();
}

Instant Schedule::continue_unmoved(Instant now) const {
  const Impl& s = *impl_;
  DK_ASSERT(s.parts == nullptr);
  if (s.kind != Kind::Fields) return next_after(now);
  const Instant own = next_activation(s.fields, s.zone, s.dst_policy, now - s.delay);
  return own.is_zero() ? own : move(day_of(own + s.delay), own + s.delay, now);
}

// `pending` stands for the first selected day from `source_day` on.
Instant Schedule::move(std::int64_t source_day, Instant pending, Instant now) const {
  const Impl& s = *impl_;
  DK_ASSERT(s.kind == Kind::Fields && s.parts == nullptr);
  const RunDays days(s.fields, s.days.get(), s.on_closed);
  const std::int32_t old_day = day_of(pending);
  const auto day = days.find_run_day(source_day, old_day + kHorizonYears * 366);
  if (!day) return {};
  if (*day == old_day) return next_after(pending - nanoseconds(1));
  const auto run_day = static_cast<std::int32_t>(*day);
  // The earlier times of its old day have their outcome.
  if (!days.is_selected(run_day)) return next_after(on_day(pending, run_day) - nanoseconds(1));
  const Instant first = next_after_day(run_day - 1);
  if (!days.is_selected(old_day)) return first;
  // Both days have times of their own, so the move only merges them. What is due stays so.
  return pending <= now ? pending : std::max(first, next_after(now));
}

std::int32_t Schedule::day_of(Instant time) const {
  const Instant undelayed = time - impl_->delay;
  const seconds local(undelayed.unix_seconds() + zone().to_civil(undelayed).utc_offset_seconds);
  return static_cast<std::int32_t>(std::chrono::floor<std::chrono::days>(local).count());
}

Instant Schedule::next_after_day(std::int32_t day) const {
  const Instant as_utc = Instant::from_unix((std::int64_t{day} + 1) * 86'400);
  const auto midnight = zone().from_civil(TimeZone::utc().to_civil(as_utc).civil);
  const Instant start =
      midnight.kind == TimeZone::Kind::Skipped ? midnight.transition : midnight.before;
  return next_after(start + impl_->delay - nanoseconds(1));
}

Instant Schedule::on_day(Instant time, std::int32_t day) const {
  Civil civil = zone().to_civil(time - impl_->delay).civil;
  civil.day += day - day_of(time);
  const auto moved = zone().from_civil(normalize(civil));
  return std::min(moved.before, moved.transition) + impl_->delay;
}

Schedule Schedule::on_any_day() const {
  DK_ASSERT(impl_->parts == nullptr);
  auto impl = std::make_shared<Impl>(*impl_);
  impl->days = nullptr;
  Schedule schedule;
  schedule.impl_ = std::move(impl);
  return schedule;
}

std::vector<Schedule> Schedule::entries() const {
  if (impl_->parts == nullptr) return {*this};
  std::vector<Schedule> all;
  all.reserve(impl_->parts->size());
  for (std::size_t i = 0; i < impl_->parts->size(); ++i) all.push_back(impl_->parts->at(i));
  return all;
}

bool Schedule::has_fixed_hours() const {
  return std::ranges::any_of(entries(), [](const Schedule& entry) {
    return entry.kind() == Kind::Fields && !entry.impl_->fields.is_star_hour;
  });
}

Duration Schedule::interval() const {
  return impl_->interval;
}
Instant Schedule::instant() const {
  return impl_->instant;
}
Duration Schedule::grace() const {
  return impl_->grace;
}
Duration Schedule::delay() const {
  return impl_->delay;
}

const TimeZone& Schedule::zone() const {
  return impl_->zone;
}
const std::vector<std::string>& Schedule::warnings() const {
  return impl_->remarks.warnings;
}
bool Schedule::never_fires() const {
  if (impl_->parts != nullptr) return impl_->parts->empty();
  return impl_->kind == Kind::Fields && selects_no_date(impl_->fields);
}

}  // namespace dkron::cron
