// systemd timers and their services. Each trigger of a timer becomes a job of the shell executor.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/jobfile/convert/conversion.h"
#include "tools/jobfile/convert/service_command.h"
#include "tools/jobfile/convert/unit_loader.h"

namespace dkron::jobfile {
namespace {

// In the order in which they run. The first one only prepares the environment.
constexpr std::array<std::string_view, 4> kCommandKeys = {"EnvironmentFile", "ExecStartPre",
                                                          "ExecStart", "ExecStartPost"};

// The default of TimeoutStopSec=, and what stands for "infinity".
constexpr const char* kDefaultStopTimeout = "90s";
constexpr const char* kLongestStopTimeout = "24h";

// systemd creates these directories and names them in a variable. A job gets neither.
constexpr std::pair<std::string_view, std::string_view> kManagedDirectories[] = {
    {"RuntimeDirectory", "RUNTIME_DIRECTORY"},
    {"StateDirectory", "STATE_DIRECTORY"},
    {"CacheDirectory", "CACHE_DIRECTORY"},
    {"LogsDirectory", "LOGS_DIRECTORY"},
    {"ConfigurationDirectory", "CONFIGURATION_DIRECTORY"},
    {"LoadCredential", "CREDENTIALS_DIRECTORY"},
    {"LoadCredentialEncrypted", "CREDENTIALS_DIRECTORY"}};

Result<bool> read_unit_bool(const std::string& value) {
  const std::string word = ascii_lower(value);
  if (word == "yes" || word == "on" || word == "y") return true;
  if (word == "no" || word == "off" || word == "n") return false;
  if (const auto parsed = go::parse_bool(word)) return *parsed;
  return invalid("expected true or false");
}

bool is_template(std::string_view unit) {
  return unit.ends_with("@.timer") || unit.ends_with("@.service");
}

// The triggers that become one job.
struct TriggerGroup {
  const UnitSetting* first = nullptr;
  std::optional<Times> times{};  // Of one of its OnCalendar lines.
  std::vector<std::string> schedules{};

  // A job has one time zone and one set of calendars.
  bool accepts(const Times& other) const {
    return times && schedules.size() < cron::Schedule::kUnionLimit &&
           times->timezone == other.timezone && times->years == other.years &&
           to_job_times(*times).weekdays == to_job_times(other).weekdays;
  }
};

class TimerReader {
 public:
  TimerReader(std::string timer, std::string service, Conversion* conversion)
      : timer_(std::move(timer)), service_(std::move(service)), conversion_(conversion) {}

  void convert(const std::vector<UnitSetting>& timer, const std::vector<UnitSetting>& service);

 private:
  // Each returns false for a setting that has no equivalent.
  Result<bool> read_setting(const UnitSetting& setting);
  Result<bool> read_timer_setting(const UnitSetting& setting);
  Result<bool> read_service_setting(const UnitSetting& setting);
  Result<bool> read_success_codes(const std::string& value);
  Result<bool> read_environment(const std::string& value);
  Result<bool> read_time_limit(const UnitSetting& setting);
  Result<bool> read_directory(std::string_view value);
  bool set_command(const std::vector<UnitSetting>& service);
  std::vector<TriggerGroup> group_triggers();
  void add_trigger(const TriggerGroup& group);

  std::string timer_;
  std::string service_;
  Conversion* conversion_;
  model::Job job_;
  model::StringMap settings_{
      {"shell", "true"}, {"kill_grace", kDefaultStopTimeout}, {"kill_children", "true"}};
  ServiceSteps steps_;
  std::string group_;
  std::string directory_;  // WorkingDirectory=.
  bool is_oneshot_ = false;
  bool defers_reactivation_ = false;
  std::map<std::string, std::vector<UnitSetting>, std::less<>> commands_;
  std::vector<UnitSetting> triggers_;
};

void TimerReader::convert(const std::vector<UnitSetting>& timer,
                          const std::vector<UnitSetting>& service) {
  for (const UnitSetting& setting : service) {
    if (setting.key == "Type") is_oneshot_ = setting.value == "oneshot";
    const bool keeps_children =
        (setting.key == "Type" && setting.value == "forking") ||
        (setting.key == "KillMode" && (setting.value == "process" || setting.value == "none")) ||
        (setting.key == "RemainAfterExit" && read_unit_bool(setting.value).value_or(false));
    if (keeps_children) settings_.erase("kill_children");
  }
  for (const auto* unit : {&timer, &service}) {
    for (const UnitSetting& setting : *unit) {
      const auto read = read_setting(setting);
      if (!read) {
        return conversion_->add_error(setting.source,
                                      fmt::format("{}: {}", setting.key, read.error().message));
      }
      if (!*read) conversion_->add_warning(setting.source, setting.key + "= is not converted");
    }
  }
  if (commands_["ExecStart"].empty())
    return conversion_->add_error(service.front().source, service_ + " has no ExecStart=");
  if (triggers_.empty()) {
    return conversion_->add_error(
        timer.front().source,
        timer_ + " has no OnCalendar=, OnUnitActiveSec= or OnUnitInactiveSec=");
  }
  if (!set_command(service)) return;
  if (!steps_.env.empty()) settings_["env"] = env_setting(steps_.env);
  if (!group_.empty())
    settings_["su"] =
        fmt::format("{}:{}", settings_["su"].empty() ? "root" : settings_["su"], group_);
  std::erase_if(settings_, [](const auto& setting) { return setting.second.empty(); });
  job_.name = Path(timer_).stem().string();
  job_.executor = "shell";
  job_.executor_config = settings_;
  if (!settings_.contains("su")) {
    conversion_->add_warning(
        service.front().source,
        "without User=, the job runs as the node's user; set su to keep the unit's user");
  }
  const std::vector<TriggerGroup> groups = group_triggers();
  if (groups.size() > 1) {
    job_.concurrency_key = to_job_name(job_.name);
    conversion_->add_warning(
        groups[1].first->source,
        "the triggers need several jobs. If these are due together or during a "
        "run, each of them runs, whereas systemd starts the service once");
  }
  for (const TriggerGroup& group : groups) add_trigger(group);
}

// False after an error, which is recorded.
bool TimerReader::set_command(const std::vector<UnitSetting>& service) {
  for (const std::string_view key : kCommandKeys) {
    for (UnitSetting& step : commands_[std::string(key)])
      steps_.settings.push_back(std::move(step));
  }
  const auto command = to_command_settings(steps_, conversion_);
  if (!command) return false;
  settings_.insert(command->begin(), command->end());
  for (const auto& [key, variable] : kManagedDirectories) {
    const auto setting = std::ranges::find(service, key, &UnitSetting::key);
    if (setting == service.end() || steps_.env.contains(std::string(variable)) ||
        settings_["command"].find(variable) == std::string::npos)
      continue;
    conversion_->add_error(
        setting->source,
        fmt::format("the command uses ${}, which only systemd sets; create the directory, and set "
                    "the variable with Environment=",
                    variable));
    return false;
  }
  if (directory_.empty()) directory_ = service.front().is_of_user ? "-~" : "/";
  // `cwd` can be neither optional nor the home directory.
  settings_["cwd"] = directory_.starts_with('/') ? directory_ : "/";
  if (directory_.starts_with('/')) return true;
  const bool is_optional = directory_.starts_with('-');
  const std::string path = directory_.substr(is_optional ? 1 : 0);
  settings_["command"].insert(0, fmt::format("cd {} {}; ", path == "~" ? path : shell_quote(path),
                                             is_optional ? "2>/dev/null" : "|| exit"));
  return true;
}

Result<bool> TimerReader::read_setting(const UnitSetting& setting) {
  if (find_invalid_utf8(setting.value)) return invalid("invalid character; save the file as UTF-8");
  if (setting.section == "Timer") return read_timer_setting(setting);
  if (setting.section == "Service") return read_service_setting(setting);
  if (setting.section == "Install") return true;  // It only says how to enable the unit.
  if (setting.key != "Description" && setting.key != "Documentation") return false;
  const auto text = expand_specifiers(setting.value, service_);
  if (!text) return false;
  if (setting.key == "Description") {
    job_.displayname = *text;
  } else {
    job_.metadata = {{"documentation", *text}};
  }
  return true;
}

Result<bool> TimerReader::read_timer_setting(const UnitSetting& setting) {
  const std::string& key = setting.key;
  if (key.starts_with("On") && setting.value.empty()) {
    triggers_.clear();
  } else if (key == "OnCalendar" || key == "OnUnitActiveSec" || key == "OnUnitInactiveSec") {
    triggers_.push_back(setting);
  } else if (key == "Persistent") {
    DK_ASSIGN(const bool is_on, read_unit_bool(setting.value));
    job_.missed_runs.reset();
    if (is_on) job_.missed_runs = {.window = kCatchUpWindow};
  } else if (key == "DeferReactivation") {
    DK_ASSIGN(const bool is_on, read_unit_bool(setting.value));
    defers_reactivation_ = is_on;
  } else if (key == "RandomizedDelaySec") {
    const auto delay = parse_time_span(setting.value);
    if (!delay) return fail(delay.error());
    job_.jitter = std::min(*delay, model::Job::kJitterLimit);
    if (*delay > job_.jitter)
      conversion_->add_warning(setting.source, "RandomizedDelaySec= is reduced to 24h");
  } else {
    // A job starts on time, and its delay is always fixed.
    return key == "Unit" || key == "AccuracySec" || key == "FixedRandomDelay";
  }
  return true;
}

Result<bool> TimerReader::read_service_setting(const UnitSetting& setting) {
  const std::string& key = setting.key;
  if (key == "Type")
    return setting.value == "oneshot" || setting.value == "simple" || setting.value == "exec";
  if (key.starts_with("Timeout") || key == "RuntimeMaxSec") return read_time_limit(setting);
  if (key == "KillSignal") return setting.value == "SIGTERM";
  if (key == "KillMode") return setting.value == "control-group";
  if ((key == "RootDirectory" || key == "RootImage") && !setting.value.empty())
    return invalid("a job cannot run in another root directory; use the docker executor");
  if (key == "SuccessExitStatus") return read_success_codes(setting.value);
  const bool is_command = std::ranges::contains(kCommandKeys, key);
  if (!is_command && key != "Environment" && key != "User" && key != "Group" &&
      key != "WorkingDirectory")
    return false;
  const auto value = expand_specifiers(setting.value, service_);
  if (!value) return fail(value.error());
  if (is_command) {
    commands_[key].push_back({setting.source, setting.section, key, *value});
    if (value->empty()) commands_[key].clear();
    return true;
  }
  if (key == "Environment") return read_environment(*value);
  if (key == "WorkingDirectory") return read_directory(*value);
  (key == "User" ? settings_["su"] : group_) = *value;
  return true;
}

Result<bool> TimerReader::read_directory(std::string_view value) {
  directory_ = value;
  if (value.starts_with('-')) value.remove_prefix(1);
  if (directory_.empty() || value == "~" || value.starts_with('/')) return true;
  return invalid("expected an absolute path or ~");
}

Result<bool> TimerReader::read_success_codes(const std::string& value) {
  if (value.find_first_not_of("0123456789 ") != std::string::npos) return false;
  if (value.empty()) steps_.success_codes.clear();
  for (const std::string_view word : go::fields(value)) {
    const auto code = read_number(word);
    if (!code || *code > 255) return invalid("expected exit codes from 0 to 255");
    if (*code != 0) steps_.success_codes.insert(*code);
  }
  return true;
}

Result<bool> TimerReader::read_environment(const std::string& value) {
  const auto words = split_unit_words(value);
  if (!words) return fail(words.error());
  if (words->empty()) steps_.env.clear();
  for (const std::string& word : *words) {
    const std::size_t equals = word.find('=');
    if (equals == word.npos) return invalid("expected NAME=VALUE; quote values with blanks");
    steps_.env[word.substr(0, equals)] = word.substr(equals + 1);
  }
  return true;
}

Result<bool> TimerReader::read_time_limit(const UnitSetting& setting) {
  const std::string& key = setting.key;
  // Only a oneshot service counts as starting for as long as its command runs.
  const bool limits_run =
      is_oneshot_ ? key == "TimeoutStartSec" || key == "TimeoutSec" : key == "RuntimeMaxSec";
  const bool limits_stop = key == "TimeoutStopSec" || key == "TimeoutSec";
  if (!limits_run && !limits_stop) return false;
  DK_ASSIGN(const Duration limit,
            setting.value.empty() ? Duration(0) : parse_time_span(setting.value));
  const std::string text = limit == Duration(0) ? "" : short_duration(format_duration(limit));
  if (limits_run) settings_["timeout"] = text;
  if (!limits_stop) return true;
  settings_["kill_grace"] = setting.value.empty() ? kDefaultStopTimeout : text;
  if (settings_["kill_grace"].empty()) {
    settings_["kill_grace"] = kLongestStopTimeout;
    conversion_->add_warning(setting.source, key + "=: SIGKILL follows SIGTERM after 24h");
  }
  return true;
}

std::vector<TriggerGroup> TimerReader::group_triggers() {
  constexpr std::ptrdiff_t kGroupsSearched = 16;
  std::vector<TriggerGroup> groups;
  for (const UnitSetting& trigger : triggers_) {
    if (groups.size() > kConvertedJobsLimit) break;
    if (trigger.key != "OnCalendar") {
      groups.push_back({&trigger});
      continue;
    }
    const auto times = expand_specifiers(trigger.value, timer_).and_then(parse_on_calendar);
    if (!times) {
      conversion_->add_error(trigger.source, "OnCalendar: " + times.error().message);
      continue;
    }
    auto group =
        std::find_if(groups.end() - std::min(std::ssize(groups), kGroupsSearched), groups.end(),
                     [&times](const TriggerGroup& one) { return one.accepts(*times); });
    if (group == groups.end()) group = groups.insert(group, TriggerGroup{&trigger, *times});
    // A line with fixed hours needs its dst_policy, which does not affect the others.
    if (times->hours.size() < 24) group->times = *times;
    group->schedules.push_back(to_job_times(*times).schedule);
  }
  return groups;
}

void TimerReader::add_trigger(const TriggerGroup& group) {
  const UnitSetting& trigger = *group.first;
  if (conversion_->is_full()) return;
  // If a timer elapses while its service runs, systemd starts the service again when it ends.
  const bool counts_from_end =
      trigger.key == "OnCalendar" ? defers_reactivation_ : trigger.key == "OnUnitInactiveSec";
  job_.concurrency = counts_from_end ? "forbid" : "queue";
  model::Job job = job_;
  if (group.schedules.size() > 1) job.schedules = group.schedules;
  if (group.times) return conversion_->add_job(trigger.source, std::move(job), group.times);
  const auto interval = parse_time_span(trigger.value);
  if (!interval || *interval < seconds(1))
    return conversion_->add_error(trigger.source, trigger.key + ": expected at least one second");
  if (trigger.key == "OnUnitInactiveSec") {
    conversion_->add_warning(trigger.source,
                             "OnUnitInactiveSec=: the interval counts from each start, not end");
  }
  job.schedule = "@every " + short_duration(format_duration(*interval));
  conversion_->add_job(trigger.source, std::move(job), std::nullopt);
}

void convert_timer(const std::string& name, const Source& source, UnitLoader* loader,
                   Conversion* conversion) {
  const std::vector<UnitSetting> timer = loader->load(name, source.file);
  std::string service = Path(name).stem().string() + ".service";
  for (const UnitSetting& setting : timer) {
    if (setting.section != "Timer" || setting.key != "Unit") continue;
    const auto unit = expand_specifiers(setting.value, name);
    if (!unit) return conversion->add_error(setting.source, "Unit: " + unit.error().message);
    service = *unit;
  }
  if (is_template(service)) {
    static_cast<void>(loader->load(service, source.file));
    return conversion->add_error(source, service + " is a template; name its instance in Unit=");
  }
  const bool is_name = service.ends_with(".service") && service.find('/') == service.npos;
  const auto settings = is_name ? loader->load(service, source.file) : Units::mapped_type();
  if (settings.empty()) {
    return conversion->add_error(
        source,
        fmt::format("the service {} was not found; add its file to the arguments", service));
  }
  TimerReader(name, service, conversion).convert(timer, settings);
}

void convert_template(const std::string& name, const Source& source, UnitLoader* loader,
                      Conversion* conversion) {
  const std::string prefix = Path(name).stem().string();
  for (const std::string& instance : conversion->options().instances) {
    const std::string timer = fmt::format("{}{}.timer", prefix, instance);
    if (!loader->is_used(timer)) convert_timer(timer, source, loader, conversion);
  }
  if (loader->is_used(name) || !conversion->options().instances.empty()) return;
  for (const std::string& unit : {name, prefix + ".service"})
    static_cast<void>(loader->load(unit, source.file));
  conversion->add_error(
      source, name + " is a template, which runs only as an instance; name it with --instance");
}

}  // namespace

void convert_systemd(const std::vector<InputFile>& files, Conversion* conversion) {
  UnitLoader loader(files, conversion);
  const Units given = loader.units();
  for (const auto& [name, settings] : given) {
    if (conversion->is_full()) return;
    if (name.ends_with(".timer") && !is_template(name))
      convert_timer(name, settings.front().source, &loader, conversion);
  }
  for (const auto& [name, settings] : given) {
    if (conversion->is_full()) return;
    if (name.ends_with("@.timer"))
      convert_template(name, settings.front().source, &loader, conversion);
  }
  for (const auto& [name, settings] : given) {
    if (!loader.is_used(name) && !name.ends_with(".timer"))
      conversion->add_error(settings.front().source, "none of the timers starts " + name);
  }
}

}  // namespace dkron::jobfile
