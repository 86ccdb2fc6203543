// Schedule: a parsed schedule expression and the search for its next activation.
//
// Source of the language: spec engine 4 (fields, descriptors, @every @at @after @manually
// @minutely,
// `~`, zones, exact error texts). Values are immutable, cheap to copy and thread-safe; parsing and
// next_after() read no clock, and every next_after() ends within 1 ms, also for expressions that
// never fire (the search jumps from match to match and is bounded by work, not by seconds).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "lib/cron/days.h"

namespace dkron::cron {

// What a fixed local time does that a clock change skips or repeats (spec engine 4.7). Jobs whose
// hour field is "star", and @every, are not concerned.
enum class DstPolicy { Reference, RunOnceAfterGap, Skip };

// "reference", "run_once_after_gap", "skip"; "" is Reference.
Result<DstPolicy> parse_dst_policy(std::string_view text);
std::string_view to_string(DstPolicy policy);

// "skip", "next", "previous"; "" is Skip.
Result<OnClosed> parse_on_closed(std::string_view text);

struct Options {
  // Where an expression without zone of its own is evaluated: the job's `timezone`, else the
  // server's zone. It holds for calendar descriptors (@daily ...) too. Dkron differs: the reference
  // ignores the job's zone there.
  TimeZone zone;
  DstPolicy dst_policy = DstPolicy::Reference;
  // By which activations of kind Fields come later than the expression says.
  Duration delay{0};
  // On which activations of kind Fields fall, by the clock of the zone and before the delay; null:
  // on any day. Each 1,000 ranges may cost a search another millisecond.
  std::shared_ptr<const Days> days{};
  // The job names `zone`, so @at and @after accept a time without a UTC offset.
  bool is_zone_named = false;
  // `zone` also replaces the one that the expression names, which need not exist.
  bool is_zone_forced = false;
  OnClosed on_closed = OnClosed::Skip;  // For the days that are not in `days`.
};

// Replaces every `~` by a value derived from the job's name (spec engine 4.5).
std::string expand_hash(std::string_view expression, std::string_view job_name);

class Schedule {
 public:
  enum class Kind { Fields, Every, At, After, Manually };

  // `expression` as the user wrote it; `job_name` is for `~`. The error is the parser's text
  // without the API's prefix, e.g. `expected exactly 6 fields, found 5: [* * * * *]`.
  static Result<Schedule> parse(std::string_view expression, std::string_view job_name,
                                const Options& options);

  // The union of cron expressions and @at times in one time zone. Its kind is Fields, and a search
  // costs at most one search of each expression.
  static constexpr std::size_t kUnionLimit = 16;
  static Result<Schedule> parse_union(const std::vector<std::string>& expressions,
                                      std::string_view job_name, const Options& options);

  Kind kind() const;

  // The first activation strictly after `t`, or the zero Instant when there is none. @every counts
  // whole seconds from `t` (the caller keeps its phase by passing the last activation). @after
  // gives T before T, `t` + 1 ns within the grace period, else none; that it is used up is the
  // caller's state (spec engine 4.4).
  Instant next_after(Instant t) const;

  // These two are for a schedule of kind Fields whose open days or OnClosed have just changed. Each
  // finds the first time without an outcome, wherever it moves to. That can be before `now`.
  //
  // `pending` is that time in `before`, which has the same expression. Neither is for a union.
  Instant continue_from(const Schedule& before, Instant pending, Instant now) const;
  // The times up to `now` have their outcome, and none of them was moved.
  Instant continue_unmoved(Instant now) const;
  // The local day of a time, before its delay.
  std::int32_t day_of(Instant time) const;
  // The first time on a later local day.
  Instant next_after_day(std::int32_t day) const;
  // The same time of day as `time`, by the local clock, on another day. Of two, it is the first.
  Instant on_day(Instant time, std::int32_t day) const;
  // The same expression with every day open. Not for a union.
  Schedule on_any_day() const;
  // The entries of a union that can fire, or else the schedule itself.
  std::vector<Schedule> entries() const;
  // Whether a change of the clocks can skip or repeat a time, depending on the DstPolicy.
  bool has_fixed_hours() const;

  // Every: the interval. At, After: the instant T. After: the grace period.
  Duration interval() const;
  Instant instant() const;
  Duration grace() const;
  Duration delay() const;  // As in the Options.

  // The zone in which the expression is evaluated.
  const TimeZone& zone() const;
  // Parts of the expression that are ignored, or that are read in a surprising way.
  const std::vector<std::string>& warnings() const;

  // True when no activation can ever follow any instant (30 February; @manually is not counted).
  bool never_fires() const;

 private:
  struct Impl;
  Instant move(std::int64_t source_day, Instant pending, Instant now) const;

  std::shared_ptr<const Impl> impl_;
};

}  // namespace dkron::cron
