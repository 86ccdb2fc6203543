// The time fields of crontab(5).
#include <fmt/format.h>

#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "tools/jobfile/convert/times.h"

namespace dkron::jobfile {
namespace {

struct CronField {
  std::string_view name;
  Values Times::* values;
  int lowest;
  int highest;
  int (*find_name)(std::string_view) = nullptr;
};

constexpr CronField kCronFields[] = {{"minute", &Times::minutes, 0, 59},
                                     {"hour", &Times::hours, 0, 23},
                                     {"day of the month", &Times::days, 1, 31},
                                     {"month", &Times::months, 1, 12, find_month},
                                     {"day of the week", &Times::weekdays, 0, 7, find_weekday}};

Result<int> read_cron_value(std::string_view text, const CronField& field) {
  const int named = field.find_name == nullptr ? -1 : field.find_name(text);
  auto value = named >= 0 ? named : read_number(text);
  if (value && (*value < field.lowest || *value > field.highest))
    return invalid(fmt::format("{} is not between {} and {}", *value, field.lowest, field.highest));
  return value;
}

Result<Values> read_cron_range(std::string_view text, const CronField& field) {
  if (text.find('~') != text.npos)
    return invalid("a random value cannot be converted; choose one, and set the job's jitter");
  const auto parts = split_at(text, '/');
  const auto ends = split_at(parts[0], '-');
  if (parts.size() > 2 || ends.size() > 2) return invalid(go::quote(text) + " is not a range");
  const auto step = parts.size() == 2 ? read_number(parts[1]) : 1;
  if (!step) return fail(step.error());
  if (*step == 0) return invalid("a step must not be 0");
  if (parts[0] == "*") return value_range(field.lowest, field.highest, *step);
  const auto first = read_cron_value(ends.front(), field);
  auto last = read_cron_value(ends.back(), field);
  if (!first || !last) return fail(first ? last.error() : first.error());
  if (ends.size() == 1 && parts.size() == 2) last = field.highest;
  if (field.values == &Times::weekdays && *last == 0 && *first > 0) last = 7;
  if (*last < *first)
    return invalid(fmt::format("the range {} ends before it starts; split it in two", parts[0]));
  return value_range(*first, *last, *step);
}

Result<Times> parse_cron_nickname(std::string_view nickname) {
  static constexpr std::pair<std::string_view, std::string_view> kNicknames[] = {
      {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
      {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
      {"@hourly", "0 * * * *"}};
  for (const auto& [name, fields] : kNicknames) {
    if (name == ascii_lower(nickname)) return parse_cron_times(go::fields(fields));
  }
  return invalid(nickname == "@reboot"
                     ? "@reboot has no equivalent; start the command from a systemd service"
                     : "unknown schedule " + go::quote(nickname));
}

}  // namespace

Result<Times> parse_cron_times(const std::vector<std::string_view>& fields) {
  if (fields.size() == 1 && fields[0].starts_with('@')) return parse_cron_nickname(fields[0]);
  if (fields.size() != 5) return invalid("expected five time fields and a command");
  Times times;
  auto text = fields.begin();
  for (const CronField& field : kCronFields) {
    Values& values = times.*field.values;
    values.clear();
    for (const std::string_view part : split_at(*text++, ',')) {
      auto range = read_cron_range(part, field);
      if (!range) return invalid(fmt::format("{}: {}", field.name, range.error().message));
      values.merge(*range);
    }
  }
  if (times.weekdays.erase(7) > 0) times.weekdays.insert(0);
  // Cron looks only at the first character, so */2 counts as a star in both rules.
  const auto has_star = [&fields](std::size_t field) { return fields[field].starts_with('*'); };
  times.either_day_suffices = !has_star(2) && !has_star(4);
  if (!has_star(0) && !has_star(1)) times.dst_policy = "run_once_after_gap";
  return times;
}

}  // namespace dkron::jobfile
