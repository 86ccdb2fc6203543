#include "lib/base/time_zone.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>
#include <sys/stat.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <map>
#include <mutex>
#include <vector>

#include "lib/base/text/ascii.h"
#include "lib/base/zone_names.h"

namespace dkron {

struct TimeZone::Rules {
  std::atomic<absl::TimeZone> current{absl::UTCTimeZone()};
};

namespace {

const char* zone_directory() {
  const char* variable = std::getenv("TZDIR");
  return variable != nullptr && *variable != '\0' ? variable : "/usr/share/zoneinfo";
}

// The name or the path of the process's zone.
std::string_view local_zone_source() {
  const char* variable = std::getenv("TZ");
  std::string_view name = variable != nullptr ? variable : "localtime";
  if (name.starts_with(':')) name.remove_prefix(1);
  return name == "localtime" ? "/etc/localtime" : name;
}

// All zones that the process has used, and the files that their rules came from.
class ZoneCache {
 public:
  // Never destroyed, because threads may use zones during exit.
  static ZoneCache& instance() {
    static auto* const cache = new ZoneCache;
    return *cache;
  }

  // Null for an unknown zone. `name` may also be an absolute path.
  const TimeZone::Rules* find(std::string_view name) { return find(name, false); }
  // An unknown zone is UTC until its file appears.
  const TimeZone::Rules* find_or_utc(std::string_view name) { return find(name, true); }

  const TimeZone::Rules* fixed(int offset_seconds) {
    const std::lock_guard lock(mutex_);
    TimeZone::Rules& rules = fixed_[offset_seconds];
    rules.current = absl::FixedTimeZone(offset_seconds);
    return &rules;
  }

  std::uint64_t refresh() {
    const std::lock_guard lock(mutex_);
    for (auto& [key, zone] : zones_) reload(&zone);
    return changes_;
  }

 private:
  static constexpr Duration kRecheckInterval = seconds(1);
  using FileVersion = std::array<std::int64_t, 4>;

  struct Zone {
    TimeZone::Rules rules;
    Path directory;
    std::string name;
    bool is_loaded = false;
    std::chrono::steady_clock::time_point checked_at;
  };

  const TimeZone::Rules* find(std::string_view name, bool keeps_unknown) {
    const char* directory = zone_directory();
    const std::lock_guard lock(mutex_);
    const auto [entry, is_new] = zones_.try_emplace(directory + (':' + ascii_lower(name)));
    Zone& zone = entry->second;
    if (is_new) {
      std::error_code error;
      zone.directory = std::filesystem::absolute(directory, error);
      zone.name = name;
    }
    if (is_new || std::chrono::steady_clock::now() - zone.checked_at >= kRecheckInterval)
      reload(&zone, is_new);
    if (zone.is_loaded || keeps_unknown) return &zone.rules;
    if (is_new) zones_.erase(entry);
    return nullptr;
  }

  // A zone whose file is missing or damaged keeps its rules.
  void reload(Zone* zone, bool is_new = false) {
    zone->checked_at = std::chrono::steady_clock::now();
    const auto file = find_zone_file(zone->directory, zone->name);
    struct stat status {};
    if (!file || ::stat(file->c_str(), &status) != 0) return;
    const FileVersion version{static_cast<std::int64_t>(status.st_ino), status.st_size,
                              status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
    std::vector<FileVersion>& versions = versions_[*file];
    if (versions.empty() || versions.back() != version) versions.push_back(version);
    // absl never reads the same name twice, so each version of a file gets one more slash.
    const std::string name = std::string(versions.size() - 1, '/') + file->string();
    absl::TimeZone loaded;
    if (!absl::LoadTimeZone(name, &loaded)) return;
    zone->is_loaded = true;
    if (zone->rules.current.exchange(loaded) != loaded && !is_new) ++changes_;
  }

  std::mutex mutex_;
  std::map<std::string, Zone> zones_;
  std::map<Path, std::vector<FileVersion>> versions_;
  std::map<int, TimeZone::Rules> fixed_;
  std::uint64_t changes_ = 0;
};

absl::TimeZone unwrap(const TimeZone::Rules* rules) {
  return rules->current.load();
}

absl::Time to_absl(Instant t) {
  return absl::FromUnixSeconds(t.unix_seconds()) + absl::Nanoseconds(t.nanos());
}

Instant from_absl(absl::Time t) {
  const std::int64_t s = absl::ToUnixSeconds(t);  // floors
  const auto n = absl::ToInt64Nanoseconds(t - absl::FromUnixSeconds(s));
  return Instant::from_unix(s, static_cast<std::int32_t>(n));
}

absl::CivilSecond to_absl(const Civil& c) {
  return absl::CivilSecond(c.year, c.month, c.day, c.hour, c.minute, c.second);
}

Civil from_absl(const absl::CivilSecond& c) {
  return Civil{c.year(), c.month(), c.day(), c.hour(), c.minute(), c.second()};
}

}  // namespace

Civil normalize(Civil civil) {
  return from_absl(to_absl(civil));
}

int weekday(const Civil& civil) {
  const auto day = absl::GetWeekday(absl::CivilDay(civil.year, civil.month, civil.day));
  return (static_cast<int>(day) + 1) % 7;  // absl counts from Monday.
}

int days_in_month(std::int64_t year, int month) {
  static constexpr int kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  const bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
  return month == 2 && leap ? 29 : kDays[month - 1];
}

TimeZone::TimeZone() : name_("UTC") {
  static const Rules* const utc = new Rules{absl::UTCTimeZone()};
  rules_ = utc;
}

TimeZone TimeZone::local() {
  TimeZone zone;
  zone.name_ = "Local";
  zone.rules_ = ZoneCache::instance().find_or_utc(local_zone_source());
  return zone;
}

std::string TimeZone::portable_name() const {
  const absl::TimeZone rules = unwrap(rules_);
  absl::TimeZone::CivilTransition unused;
  // UTC needs no file, which some hosts lack.
  if (rules.At(absl::UnixEpoch()).offset == 0 && !rules.NextTransition(absl::UnixEpoch(), &unused))
    return "UTC";
  const std::string_view source = name_ == "Local" ? local_zone_source() : name_;
  if (source.starts_with('/')) return name_zone_file(zone_directory(), source);
  return load(source) ? std::string(source) : std::string();
}

TimeZone TimeZone::fixed(Duration offset) {
  TimeZone zone;
  zone.name_ = "UTC offset " + format_duration(offset);
  zone.rules_ = ZoneCache::instance().fixed(static_cast<int>(offset / seconds(1)));
  return zone;
}

std::uint64_t TimeZone::refresh() {
  return ZoneCache::instance().refresh();
}

Result<TimeZone> TimeZone::load(std::string_view name) {
  if (name.empty() || name == "UTC") return TimeZone::utc();
  if (name == "Local") return TimeZone::local();
  const bool odd = name.find("..") != name.npos || name.front() == '/' || name.front() == '\\';
  if (odd) return fail(ErrorCode::InvalidArgument, "time: invalid location name");
  const auto unknown = [&] {
    return fail(ErrorCode::InvalidArgument, "unknown time zone " + std::string(name));
  };
  // The database's directory has a link named "localtime", which is no IANA zone.
  const std::string lower = ascii_lower(name);
  if (name.size() > 64 || lower == "localtime" || name.find('\0') != name.npos) return unknown();
  TimeZone zone;
  zone.name_ = name;
  if (lower != "utc") zone.rules_ = ZoneCache::instance().find(name);
  if (zone.rules_ == nullptr) return unknown();
  return zone;
}

TimeZone::Local TimeZone::to_civil(Instant t) const {
  const auto info = unwrap(rules_).At(to_absl(t));
  return Local{from_absl(info.cs), t.nanos(), info.offset, info.is_dst};
}

TimeZone::Lookup TimeZone::from_civil(const Civil& civil) const {
  const auto info = unwrap(rules_).At(to_absl(civil));
  Lookup lookup;
  switch (info.kind) {
    case absl::TimeZone::TimeInfo::UNIQUE: lookup.kind = Kind::Unique; break;
    case absl::TimeZone::TimeInfo::SKIPPED: lookup.kind = Kind::Skipped; break;
    case absl::TimeZone::TimeInfo::REPEATED: lookup.kind = Kind::Repeated; break;
  }
  lookup.before = from_absl(info.pre);
  lookup.transition = from_absl(info.trans);
  lookup.after = from_absl(info.post);
  return lookup;
}

bool TimeZone::next_transition(Instant t, Instant* at) const {
  const absl::TimeZone zone = unwrap(rules_);
  absl::TimeZone::CivilTransition change;
  std::int64_t shift = 0;
  // Not `t - seconds(shift)`: a Duration holds 292 years only.
  const auto shifted = [&] { return to_absl(Instant::from_unix(t.unix_seconds() - shift)); };
  bool found = zone.NextTransition(to_absl(t), &change);
  // Behind the end of its table absl knows no changes but still reads civil times right: the rules
  // in force after 2037 repeat with the calendar, every 400 years. A table with few explicit years
  // ends earlier, hence the second try one cycle before.
  constexpr std::int64_t kCycle = std::int64_t{146097} * 86400;
  constexpr std::int64_t k2037 = 2114380800;
  if (!found && t.unix_seconds() >= k2037) {
    shift = (t.unix_seconds() - k2037) / kCycle * kCycle;
    for (int i = 0; i < 2 && !found; ++i) {
      found = zone.NextTransition(shifted(), &change);
      if (!found) shift += kCycle;
    }
  }
  if (!found) return false;
  // `from` is what the old offset would have shown at the instant of the change.
  const auto civil = absl::ToUnixSeconds(absl::FromCivil(change.from, absl::UTCTimeZone()));
  const auto offset = zone.At(shifted()).offset;
  *at = Instant::from_unix(civil - offset + shift);
  // Only a borrowed change can be none: the rule of an earlier year that was given up since.
  const auto offset_now = to_civil(*at).utc_offset_seconds;
  return shift == 0 || offset_now != to_civil(*at - seconds(1)).utc_offset_seconds;
}

}  // namespace dkron
