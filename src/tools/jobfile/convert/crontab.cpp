// User and system crontabs, as crontab(5) of Vixie cron and cronie describes them.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "domain/model/mail_addresses.h"
#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "tools/jobfile/convert/conversion.h"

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

// The first unescaped % ends the command. The rest is standard input, with % for a line break.
std::pair<std::string, std::string> split_off_input(std::string_view text) {
  std::pair<std::string, std::string> parts;
  std::string* part = &parts.first;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      if (text[++i] != '%') *part += '\\';
      *part += text[i];
    } else if (text[i] != '%') {
      *part += text[i];
    } else if (std::exchange(part, &parts.second) == &parts.second) {
      *part += '\n';
    }
  }
  if (!parts.second.empty() && !parts.second.ends_with('\n')) parts.second += '\n';
  return parts;
}

constexpr std::string_view kPreparations[] = {"cd",    "test", "[",      "command",
                                              "sleep", ".",    "source", "export"};
constexpr std::string_view kWrappers[] = {
    "env",  "nice", "ionice", "nohup", "exec", "sudo", "timeout", "flock", "chronic", "if",
    "then", "{",    "sh",     "bash",  "php",  "perl", "ruby",    "node",  "python3", "python"};

// The program that does the work: "cd /srv && nice ./backup.sh" gives "backup".
std::string name_from_command(std::string command) {
  std::ranges::replace_if(
      command, [](char c) { return c == '&' || c == '|' || c == '('; }, ';');
  for (const std::string_view part : split_at(command, ';')) {
    for (const std::string_view word : go::fields(part)) {
      std::string program = Path(word).stem().string();
      if (std::ranges::count(kPreparations, program) > 0) break;
      if (std::ranges::count(kWrappers, program) == 0 && word.find('=') == word.npos &&
          word[0] != '-' && !go::is_digit(word[0]))
        return program;
    }
  }
  return "cron";
}

bool is_system_crontab_path(const Path& path) {
  const Path directory = path.parent_path().filename();
  return directory == "cron.d" || (directory == "etc" && path.filename() == "crontab");
}

// Whether the word after the time fields can be a user, given the rest of its line.
bool may_be_user(std::string_view word, std::string_view rest) {
  const auto is_name_character = [](char c) {
    return go::is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || c == '_' ||
           c == '-' || c == '.';
  };
  if (rest.starts_with("-n ")) take_word(&rest);
  return !rest.empty() && rest.find_first_of("-<>|&;") != 0 &&
         std::ranges::all_of(word, is_name_character) &&
         std::ranges::count(kPreparations, word) + std::ranges::count(kWrappers, word) == 0;
}

// A file has a user field if each entry can have one, and the entries for root outnumber those that
// read just as well without it, such as "docker ps". Warns unless no entry can have one.
bool guess_user_field(const std::string& file, const std::vector<std::string_view>& lines,
                      Conversion* conversion) {
  std::size_t for_root = 0;
  std::size_t unclear = 0;
  bool is_contradicted = false;
  Source first{file, 0};
  std::string_view first_word;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    std::string_view line = go::trim_space(lines[i]);
    if (line.starts_with('#') || is_assignment(line) || !parse_cron_times(take_time_fields(&line)))
      continue;
    const std::string_view word = take_word(&line);
    if (!may_be_user(word, line)) {
      is_contradicted = true;
      continue;
    }
    if (word == "root") {
      ++for_root;
    } else if (!line.starts_with('/')) {
      ++unclear;
    }
    if (first_word.empty()) {
      first.line = i + 1;
      first_word = word;
    }
  }
  if (first_word.empty()) return false;
  const bool has_field = !is_contradicted && for_root > unclear;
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
  model::StringMap shell_settings(const std::string& command, const std::string& input,
                                  const std::string& user) const;

  bool has_user_field_;
  Conversion* conversion_;
  model::Job common_;  // What the variables so far mean for a job.
  model::StringMap env_;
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
  } else if (std::ranges::count(kMailSettings, name) > 0) {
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
  if (const auto shell = env_.find("SHELL"); shell != env_.end() && shell->second != "/bin/sh")
    settings["command"] = "exec " + shell_quote(shell->second) + " -c " + shell_quote(command);
  if (!input.empty()) settings["payload"] = encode_base64(input);
  if (!user.empty()) settings["su"] = user;
  if (!env_.empty()) settings["env"] = env_setting(env_);
  if (env_.contains("HOME")) settings["cwd"] = env_.at("HOME");
  return settings;
}

void CrontabReader::add_entry(const Source& source, std::string_view line) {
  const auto times = parse_cron_times(take_time_fields(&line));
  if (line.starts_with("* ") || line.starts_with("? "))
    return conversion_->add_error(source, "a crontab entry has five time fields, not six");
  if (!times) return conversion_->add_error(source, times.error().message);
  const std::string user(has_user_field_ ? take_word(&line) : conversion_->options().user);
  if (has_user_field_ && user.find_first_of("/=*") != user.npos) {
    return conversion_->add_error(
        source, go::quote(user) + " is not a user; for a user's crontab, use --system=false");
  }
  // In cronie, -n restricts mail to failures.
  if (line.starts_with("-n ")) take_word(&line);
  const auto [command, input] = split_off_input(line);
  if (command.empty()) return conversion_->add_error(source, "the command is missing");
  if (line.find("\\\\") != line.npos) {
    conversion_->add_warning(source,
                             "\\\\ is kept as two backslashes, but some versions of cron reduce it "
                             "to one; check the command");
  }
  if (!env_.contains("HOME") && !std::exchange(has_explained_home_, true)) {
    conversion_->add_warning(
        source,
        fmt::format("cron starts commands in the user's home directory; set cwd if they "
                    "use relative paths{}",
                    user.empty() ? ". They run as the node's user unless you add --user" : ""));
  }
  model::Job job = common_;
  job.name = name_from_command(command);
  job.executor = "shell";
  job.executor_config = shell_settings(command, input, user);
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
            : is_system_crontab_path(file.name) || guess_user_field(file.name, lines, conversion),
      conversion);
  for (std::size_t i = 0; i < lines.size() && !conversion->is_full(); ++i)
    reader.add_line({file.name, i + 1}, go::trim_space(lines[i]));
}

}  // namespace dkron::jobfile
