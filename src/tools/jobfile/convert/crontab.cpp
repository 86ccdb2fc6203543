// User and system crontabs, as crontab(5) of Vixie cron and cronie describes them.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "domain/model/mail_addresses.h"
#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "tools/jobfile/convert/conversion.h"
#include "tools/jobfile/convert/cron_command.h"

namespace dkron::jobfile {
namespace {

// Removes the first word, and the blanks after it.
std::string_view take_word(std::string_view* line) {
  const std::string_view word = line->substr(0, line->find_first_of(" \t"));
  line->remove_prefix(std::min(line->find_first_not_of(" \t", word.size()), line->size()));
  return word;
}

std::vector<std::string_view> take_time_fields(std::string_view* line) {
  // In cronie, a leading hyphen only turns off logging.
  if (line->starts_with('-')) line->remove_prefix(1);
  const std::size_t count = line->starts_with('@') ? 1 : 5;
  std::vector<std::string_view> fields;
  while (fields.size() < count && !line->empty()) fields.push_back(take_word(line));
  return fields;
}

std::string_view without_quotes(std::string_view text) {
  text = go::trim_space(text);
  const bool is_quoted =
      text.size() >= 2 && text.front() == text.back() && (text[0] == '"' || text[0] == '\'');
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

bool is_assignment(std::string_view line) {
  const std::size_t equals = line.find('=');
  return equals != line.npos && go::fields(line.substr(0, equals)).size() == 1;
}

// Whether the word is a time field of any dialect, such as "?", "MON-FRI", "5L" or "2027".
bool is_time_field(std::string_view word) {
  if (word.empty() || word.starts_with('/') || word.starts_with('#')) return false;
  std::string values(word);
  std::ranges::replace_if(
      values, [](char c) { return c == ',' || c == '-' || c == '/' || c == '#'; }, ' ');
  const auto is_value = [](std::string_view value) {
    if (value.ends_with('L')) value.remove_suffix(1);
    return value.empty() || value == "*" || value == "?" || read_number(value) ||
           find_weekday(value) >= 0;
  };
  return !word.starts_with('-') && std::ranges::all_of(go::fields(values), is_value);
}

// Removes the time fields.
Result<Times> take_times(std::string_view* line) {
  const std::vector<std::string_view> fields = take_time_fields(line);
  const std::string_view next = line->substr(0, line->find_first_of(" \t"));
  if (fields.size() == 1 || !is_time_field(next)) return parse_cron_times(fields);
  return invalid(fmt::format(
      "{} is a sixth time field, but a crontab entry has five time fields, not six. Remove the "
      "field for seconds or years, or write the job by hand",
      go::quote(next)));
}

bool is_user_name(std::string_view word) {
  return std::ranges::all_of(word, [](char c) {
    return go::is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') ||
           std::string_view("_-.:@").find(c) != std::string_view::npos;
  });
}

bool is_common_user(std::string_view word) {
  return word == "root" || word == "www-data" || word == "nobody";
}

// Whether the word after the time fields can be a user, given the rest of its line.
bool may_be_user(std::string_view word, std::string_view rest) {
  if (rest.starts_with("-n ")) take_word(&rest);
  return !rest.empty() && rest.find_first_of("-<>|&;") != 0 && is_user_name(word) &&
         !is_common_program(word);
}

// Cron reads a user field in these files. One of the same name elsewhere may be a user's crontab.
bool is_system_crontab(const Path& path) {
  std::error_code error;
  const Path full = std::filesystem::absolute(path, error).lexically_normal();
  return full == "/etc/crontab" || full.parent_path() == "/etc/cron.d";
}

bool is_named_like_system_crontab(const Path& path) {
  const Path directory = path.parent_path().filename();
  return directory == "cron.d" || (directory == "etc" && path.filename() == "crontab");
}

// A file has a user field if each entry can have one, and either its name suggests it, or the
// entries for common users outnumber those that read just as well without it, such as "docker ps".
// Warns unless nothing suggests a user field.
bool guess_user_field(const std::string& file, const std::vector<std::string_view>& lines,
                      Conversion* conversion) {
  const bool is_suggested = is_named_like_system_crontab(file);
  std::size_t clear = 0;
  std::size_t unclear = 0;
  bool is_contradicted = false;
  Source first{file, 0};
  std::string_view first_word;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    std::string_view line = go::trim_space(lines[i]);
    if (line.starts_with('#') || is_assignment(line) || !take_times(&line)) continue;
    const std::string_view word = take_word(&line);
    const bool is_possible = may_be_user(word, line);
    is_contradicted = is_contradicted || !is_possible;
    if (is_possible && is_common_user(word)) {
      ++clear;
    } else if (is_possible && !line.starts_with('/')) {
      ++unclear;
    }
    if (first_word.empty() && (is_possible || is_suggested)) {
      first.line = i + 1;
      first_word = word;
    }
  }
  if (first_word.empty()) return false;
  const bool has_field = !is_contradicted && (is_suggested || clear > unclear);
  conversion->add_warning(first, fmt::format("assuming that the file has {} user field, so {} is a "
                                             "{}; if that is wrong, use --system={}",
                                             has_field ? "a" : "no", go::quote(first_word),
                                             has_field ? "user" : "program", !has_field));
  return has_field;
}

class CrontabReader {
 public:
  CrontabReader(bool has_user_field, Conversion* conversion)
      : has_user_field_(has_user_field), conversion_(conversion) {}

  void add_line(const Source& source, std::string_view line) {
    if (line.empty() || line.starts_with('#')) return;
    if (find_invalid_utf8(line))
      return conversion_->add_error(source, "invalid character; save the file as UTF-8");
    const std::size_t equals = line.find('=');
    if (!is_assignment(line)) return add_entry(source, line);
    set_variable(source, std::string(without_quotes(line.substr(0, equals))),
                 std::string(without_quotes(line.substr(equals + 1))));
  }

 private:
  void set_variable(const Source& source, const std::string& name, const std::string& value);
  void set_recipients(const Source& source, const std::string& value);
  void add_entry(const Source& source, std::string_view line);
  Result<std::string> take_user(const Source& source, std::string_view* line);
  model::StringMap shell_settings(const std::string& command, const std::string& input,
                                  const std::string& user) const;

  bool has_user_field_;
  Conversion* conversion_;
  model::Job common_;  // What the variables so far mean for a job.
  model::StringMap env_{{"SHELL", "/bin/sh"}};
  bool has_explained_home_ = false;
};

void CrontabReader::set_variable(const Source& source, const std::string& name,
                                 const std::string& value) {
  static constexpr std::string_view kMailSettings[] = {"MAILFROM", "CONTENT_TYPE",
                                                       "CONTENT_TRANSFER_ENCODING"};
  if (name == "MAILTO") return set_recipients(source, value);
  if (name == "CRON_TZ") {
    common_.timezone = value;
  } else if (name == "RANDOM_DELAY") {
    const auto delay = read_number(value);
    common_.jitter = minutes(std::min(delay.value_or(0), 24 * 60 + 1));
    if (!delay)
      conversion_->add_warning(source, "RANDOM_DELAY is ignored: " + delay.error().message);
  } else if (std::ranges::contains(kMailSettings, name)) {
    conversion_->add_warning(source, name + " is not converted; the servers' mail settings apply");
  } else {
    if (name == "TZ" && common_.timezone.empty() && conversion_->options().timezone.empty()) {
      conversion_->add_warning(
          source, "TZ applies to the commands, not to the schedule; for that, use --timezone");
    }
    env_[name] = value;
  }
}

void CrontabReader::set_recipients(const Source& source, const std::string& value) {
  common_.owner_email.clear();
  common_.notify_on.clear();
  for (std::string_view address : split_at(value, ',')) {
    address = go::trim_space(address);
    if (address.empty()) continue;
    if (address.find('@') == address.npos ||
        !model::parse_mail_addresses(address).invalid.empty()) {
      conversion_->add_warning(
          source, fmt::format("MAILTO: {} is not converted; owner_email needs a full address",
                              go::quote(address)));
      continue;
    }
    common_.owner_email.append(common_.owner_email.empty() ? "" : ", ").append(address);
  }
  if (common_.owner_email.empty()) return;
  common_.notify_on = {"failure"};
  conversion_->add_warning(source, "MAILTO: mail is sent when a run fails, not when it has output");
}

model::StringMap CrontabReader::shell_settings(const std::string& command, const std::string& input,
                                               const std::string& user) const {
  model::StringMap settings{{"shell", "true"}, {"command", command}};
  if (const std::string& shell = env_.at("SHELL"); shell != "/bin/sh" && !shell.empty())
    settings["command"] = "exec " + shell_quote(shell) + " -c " + shell_quote(command);
  if (!input.empty()) settings["payload"] = encode_base64(input);
  if (!user.empty()) settings["su"] = user;
  settings["env"] = env_setting(env_);
  if (env_.contains("HOME")) settings["cwd"] = env_.at("HOME");
  return settings;
}

Result<std::string> CrontabReader::take_user(const Source& source, std::string_view* line) {
  std::string_view rest = *line;
  const std::string_view word = take_word(&rest);
  if (!has_user_field_) {
    if (!is_common_user(word) || conversion_->options().has_user_field.has_value())
      return conversion_->options().user;
    return invalid(go::quote(word) + " is a user, not a program; use --system=true");
  }
  if (!is_user_name(word))
    return invalid(go::quote(word) + " is not a user; for a user's crontab, use --system=false");
  if (!rest.empty() && !may_be_user(word, rest)) {
    conversion_->add_warning(source, go::quote(word) +
                                         " is read as the user, but looks like a program; for a "
                                         "user's crontab, use --system=false");
  }
  *line = rest;
  return std::string(word);
}

void CrontabReader::add_entry(const Source& source, std::string_view line) {
  const auto times = take_times(&line);
  if (!times) return conversion_->add_error(source, times.error().message);
  const auto user = take_user(source, &line);
  if (!user) return conversion_->add_error(source, user.error().message);
  // In cronie, -n restricts mail to failures.
  if (line.starts_with("-n ")) take_word(&line);
  const auto command = read_cron_command(line);
  if (!command) return conversion_->add_error(source, command.error().message);
  for (const std::string& warning : command->warnings) conversion_->add_warning(source, warning);
  if (!env_.contains("HOME") && !std::exchange(has_explained_home_, true)) {
    conversion_->add_warning(
        source,
        fmt::format("cron starts commands in the user's home directory; set cwd if they "
                    "use relative paths{}",
                    user->empty() ? ". They run as the node's user unless you add --user" : ""));
  }
  model::Job job = common_;
  job.name = name_from_command(command->command);
  job.executor = "shell";
  job.executor_config = shell_settings(command->command, command->input, *user);
  conversion_->add_job(source, std::move(job), *times);
}

}  // namespace

void convert_crontab(const InputFile& file, Conversion* conversion) {
  const auto text = conversion->decode(file);
  if (!text) return;
  const std::vector<std::string_view> lines = split_at(*text, '\n');
  const std::optional<bool> given = conversion->options().has_user_field;
  CrontabReader reader(
      given ? *given
            : is_system_crontab(file.name) || guess_user_field(file.name, lines, conversion),
      conversion);
  for (std::size_t i = 0; i < lines.size() && !conversion->is_full(); ++i)
    reader.add_line({file.name, i + 1}, go::trim_space(lines[i]));
}

}  // namespace dkron::jobfile
