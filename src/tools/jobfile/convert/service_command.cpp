#include "tools/jobfile/convert/service_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "domain/model/jobs/job.h"

namespace dkron::jobfile {
namespace {

// Exports the assignments of a file without evaluating them. A comment has no valid name.
constexpr std::string_view kEnvironmentFileReader = R"sh(dkron_load() {
  while read -r dkron_line || [ -n "$dkron_line" ]; do
    case $dkron_line in *=*) ;; *) continue;; esac
    dkron_name=${dkron_line%%=*}
    dkron_name=${dkron_name%"${dkron_name##*[![:space:]]}"}
    case $dkron_name in ''|[0-9]*|*[!A-Za-z0-9_]*) continue;; esac
    dkron_value=${dkron_line#*=}
    dkron_value=${dkron_value#"${dkron_value%%[![:space:]]*}"}
    dkron_value=${dkron_value%"${dkron_value##*[![:space:]]}"}
    case $dkron_value in \"*\"|\'*\')
      dkron_value=${dkron_value#?}; dkron_value=${dkron_value%?};;
    esac
    export "$dkron_name=$dkron_value"
  done < "$1"
}
)sh";

class ServiceScript {
 public:
  ServiceScript(const ServiceSteps& service, Conversion* conversion);

  Result<void> add(const UnitSetting& setting);
  model::StringMap settings() const;

 private:
  struct Step {
    std::string command;
    bool is_main = false;
  };

  Result<void> add_environment_file(const UnitSetting& setting);
  Result<void> add_commands(const UnitSetting& setting);

  const ServiceSteps& service_;
  Conversion* conversion_;
  bool has_environment_file_;
  model::StringMap known_words_;
  std::set<std::string> quoted_variables_;
  std::vector<Step> steps_;
  std::size_t command_bytes_ = 0;
  bool splits_variables_ = false;
};

// systemd honours quotes when it splits $NAME into words, and a shell does not. So such a value is
// split here, unless a file may replace it.
ServiceScript::ServiceScript(const ServiceSteps& service, Conversion* conversion)
    : service_(service),
      conversion_(conversion),
      has_environment_file_(
          std::ranges::contains(service.settings, "EnvironmentFile", &UnitSetting::key)) {
  for (const auto& [name, value] : service.env) {
    if (value.find_first_of("\"'\\") == value.npos) continue;
    quoted_variables_.insert(name);
    if (has_environment_file_ || value.find_first_of("\\\r\n") != value.npos) continue;
    auto words = split_unit_words(value);
    if (!words) continue;
    for (std::string& word : *words) word = shell_quote(word);
    known_words_[name] = fmt::format("{}", fmt::join(*words, " "));
  }
}

Result<void> ServiceScript::add(const UnitSetting& setting) {
  return setting.key == "EnvironmentFile" ? add_environment_file(setting) : add_commands(setting);
}

Result<void> ServiceScript::add_environment_file(const UnitSetting& setting) {
  if (setting.value.find_first_of("*?[") != std::string::npos)
    return invalid("wildcards are not converted; name each file");
  const bool is_optional = setting.value.starts_with('-');
  const std::string path = shell_quote(setting.value.substr(is_optional ? 1 : 0));
  steps_.push_back({is_optional ? fmt::format("if [ -e {0} ]; then dkron_load {0}; fi", path)
                                : "dkron_load " + path});
  conversion_->add_warning(
      setting.source,
      "EnvironmentFile= must be readable by the job's user; backslash escapes, partly quoted "
      "values and values of several lines are not interpreted");
  return {};
}

Result<void> ServiceScript::add_commands(const UnitSetting& setting) {
  auto line = to_shell_commands(setting.value, known_words_);
  if (!line) return fail(line.error());
  for (std::string& command : line->commands) {
    command_bytes_ += command.size();
    steps_.push_back({std::move(command), setting.key == "ExecStart"});
  }
  if (command_bytes_ > model::kJobLimitBytes)
    return invalid("the commands are larger than 256 KiB");
  for (const std::string& name : line->split_variables) {
    splits_variables_ = true;
    if (!has_environment_file_ && !quoted_variables_.contains(name)) continue;
    conversion_->add_warning(setting.source,
                             fmt::format("${} is split at every blank; quotes and backslashes "
                                         "inside its value are passed on as they are",
                                         name));
  }
  return {};
}

model::StringMap ServiceScript::settings() const {
  const std::set<int>& codes = service_.success_codes;
  // The job's exit code does not tell which of several steps has ended it.
  const bool checks_codes = !codes.empty() && steps_.size() > 1;
  const std::string check = fmt::format(
      " || {{ set -- $?; case $1 in {}) ;; *) exit \"$1\";; esac; }}; }}", fmt::join(codes, "|"));
  std::string command(has_environment_file_ ? kEnvironmentFileReader : "");
  if (splits_variables_) command += "set -f; ";
  for (const Step& step : steps_) {
    const bool is_checked = checks_codes && step.is_main;
    if (&step != &steps_.front()) command += " && ";
    command.append(is_checked ? "{ " : "").append(step.command).append(is_checked ? check : "");
  }
  model::StringMap result{{"command", std::move(command)}};
  if (!codes.empty() && !checks_codes)
    result["success_codes"] = fmt::format("0,{}", fmt::join(codes, ","));
  return result;
}

}  // namespace

std::optional<model::StringMap> to_command_settings(const ServiceSteps& service,
                                                    Conversion* conversion) {
  ServiceScript script(service, conversion);
  for (const UnitSetting& setting : service.settings) {
    if (const auto added = script.add(setting); !added) {
      conversion->add_error(setting.source,
                            fmt::format("{}: {}", setting.key, added.error().message));
      return std::nullopt;
    }
  }
  return script.settings();
}

}  // namespace dkron::jobfile
