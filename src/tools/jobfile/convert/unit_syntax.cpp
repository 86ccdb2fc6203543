#include "tools/jobfile/convert/unit_syntax.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <filesystem>
#include <system_error>
#include <utility>

#include "domain/model/jobs/job.h"
#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::jobfile {
namespace {

constexpr double kTimeSpanLimitSeconds = 100 * 31'557'600.0;

// Empty unless it is a timer or a service.
std::string unit_of_path(const Path& path) {
  const Path name = path.extension() == ".conf" ? path.parent_path().stem() : path.filename();
  return name.extension() == ".timer" || name.extension() == ".service" ? name.string() : "";
}

bool is_user_path(std::string_view path) {
  return path.find("/systemd/user/") != path.npos;
}

bool is_unit_comment(std::string_view line) {
  return line.starts_with('#') || line.starts_with(';');
}

// Reads the line at `*index` and those that continue it, and leaves `*index` on the last of them.
std::string join_continued(const std::vector<std::string_view>& lines, std::size_t* index) {
  std::string line(go::trim_space(lines[*index]));
  if (is_unit_comment(line)) return line;
  while ((line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1) {
    line.back() = ' ';
    while (*index + 1 < lines.size() && is_unit_comment(go::trim_space(lines[*index + 1])))
      ++*index;
    if (*index + 1 < lines.size()) line += lines[++*index];
  }
  return line;
}

// `*text` starts after the backslash. As in systemd, an unknown escape keeps its backslash.
Result<std::string> take_escape(std::string_view* text) {
  static constexpr std::string_view kLetters = "abfnrtvs\\\"'";
  static constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v \\\"'";
  if (text->empty()) return "\\";
  const char letter = text->front();
  if (letter == 'x' || letter == 'u' || letter == 'U' || (letter >= '0' && letter <= '3')) {
    const std::string_view digits = letter == 'x' ? text->substr(1, 2) : text->substr(0, 3);
    int code = 0;
    const auto read =
        std::from_chars(digits.data(), digits.data() + digits.size(), code, letter == 'x' ? 16 : 8);
    if (text->size() < 3 || read.ptr != text->data() + 3 || code <= 0 || code > 127)
      return invalid("only escapes of ASCII characters are converted; write the character itself");
    text->remove_prefix(3);
    return std::string(1, static_cast<char>(code));
  }
  text->remove_prefix(1);
  const std::size_t known = kLetters.find(letter);
  return known == kLetters.npos ? std::string{'\\', letter} : std::string(1, kMeanings[known]);
}

// As `systemd-escape --unescape`. Empty if an escape is invalid.
std::string unescape_instance(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    const auto part = c == '\\' ? take_escape(&text) : std::string(1, c == '-' ? '/' : c);
    if (!part) return "";
    out += *part;
  }
  return out;
}

bool is_variable_name(std::string_view name) {
  return !name.empty() && !go::is_digit(name[0]) && std::ranges::all_of(name, [](char c) {
    return go::is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  });
}

// systemd replaces ${NAME} anywhere in a word.
std::string to_shell_word(std::string_view word) {
  std::string out;
  std::string literal;
  while (!word.empty()) {
    const std::size_t end = word.starts_with("${") ? word.find('}') : word.npos;
    if (end != word.npos && is_variable_name(word.substr(2, end - 2))) {
      out.append(literal.empty() ? "" : shell_quote(literal));
      out.append("\"").append(word.substr(0, end + 1)).append("\"");
      literal.clear();
      word.remove_prefix(end + 1);
    } else {
      literal += word.front();
      word.remove_prefix(word.starts_with("$$") ? 2 : 1);
    }
  }
  return literal.empty() && !out.empty() ? out : out + shell_quote(literal);
}

Result<std::string> to_single_command(std::vector<std::string> words, const model::StringMap& known,
                                      std::set<std::string>* split_variables,
                                      std::size_t* total_bytes) {
  const std::size_t start = words.empty() ? std::string::npos : words[0].find_first_not_of("-@:+!");
  if (start == std::string::npos) return invalid("the program is missing");
  const std::string prefix = words[0].substr(0, start);
  if (prefix.find_first_of("@+!") != prefix.npos)
    return invalid("the prefixes @, + and ! have no equivalent; remove them");
  words[0].erase(0, start);
  for (std::string& word : words) {
    if (word == "\\;") word = ";";
    if (prefix.find(':') != prefix.npos) {
      word = shell_quote(word);
    } else if (!word.starts_with('$') || !is_variable_name(std::string_view(word).substr(1))) {
      word = to_shell_word(word);
    } else if (const auto value = known.find(word.substr(1)); value != known.end()) {
      word = value->second;
    } else {
      split_variables->insert(word.substr(1));
    }
    *total_bytes += word.size();
    if (*total_bytes > model::kJobLimitBytes) return invalid("the command is larger than 256 KiB");
  }
  std::string command = fmt::format("{}", fmt::join(words, " "));
  if (prefix.find('-') == prefix.npos) return command;
  return "{ " + command + " || true; }";
}

double seconds_of_unit(std::string_view unit) {
  static constexpr std::pair<std::string_view, double> kUnits[] = {
      {"usec us", 1e-6},           {"msec ms", 1e-3},
      {"seconds second sec s", 1}, {"minutes minute min m", 60},
      {"hours hour hr h", 3'600},  {"days day d", 86'400},
      {"weeks week w", 604'800},   {"months month M", 2'629'800},
      {"years year y", 31'557'600}};
  for (const auto& [names, length] : kUnits) {
    if (std::ranges::contains(go::fields(names), unit)) return length;
  }
  return unit.empty() ? 1 : 0;
}

}  // namespace

void read_unit_file(const InputFile& file, Units* units, Conversion* conversion) {
  const auto text = conversion->decode(file);
  if (!text) return;
  const std::vector<std::string_view> lines = split_at(*text, '\n');
  std::string unit = unit_of_path(file.name);
  const bool is_listing = unit.empty();
  std::error_code error;
  bool is_of_user = is_user_path(std::filesystem::absolute(file.name, error).string());
  std::string section;
  bool has_settings = false;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const Source source{file.name, i + 1};
    const std::string line = join_continued(lines, &i);
    if (is_listing && line.starts_with("# /") && !unit_of_path(line).empty()) {
      unit = unit_of_path(line);
      is_of_user = is_user_path(line);
    }
    if (line.empty() || is_unit_comment(line)) continue;
    if (unit.empty()) {
      return conversion->add_error(
          source, "expected a .timer or .service file, or the output of `systemctl cat`");
    }
    const std::size_t equals = line.find('=');
    if (line.starts_with('[') && line.ends_with(']')) {
      section = line.substr(1, line.size() - 2);
    } else if (equals == line.npos) {
      conversion->add_warning(source, "the line is ignored, because it has no =");
    } else {
      has_settings = true;
      const std::string_view view = line;
      (*units)[unit].push_back({source, section,
                                std::string(go::trim_space(view.substr(0, equals))),
                                std::string(go::trim_space(view.substr(equals + 1))), is_of_user});
    }
  }
  if (!has_settings && !file.name.ends_with(".conf"))
    conversion->add_error({file.name, 0}, "the file has no settings");
}

Result<std::string> expand_specifiers(std::string_view text, std::string_view unit) {
  const std::string_view stem = unit.substr(0, unit.rfind('.'));
  const std::size_t at = std::min(stem.find('@'), stem.size());
  const std::string_view instance = stem.substr(std::min(at + 1, stem.size()));
  const std::string unescaped = unescape_instance(instance);
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%' || i + 1 == text.size()) {
      out += text[i];
      continue;
    }
    const char letter = text[++i];
    const std::string_view value = letter == '%'   ? "%"
                                   : letter == 'n' ? unit
                                   : letter == 'N' ? stem
                                   : letter == 'p' ? stem.substr(0, at)
                                   : letter == 'i' ? instance
                                   : letter == 'I' ? std::string_view(unescaped)
                                                   : "";
    if (value.empty())
      return invalid(fmt::format("the specifier %{} is not known here; write its value", letter));
    out += value;
  }
  return out;
}

Result<std::vector<std::string>> split_unit_words(std::string_view text) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    const bool is_separator = quote == 0 && (c == ' ' || c == '\t');
    if (!is_separator && !is_in_word) words.emplace_back();
    is_in_word = !is_separator;
    if (c == '\\') {
      DK_ASSIGN(const auto escaped, take_escape(&text));
      words.back() += escaped;
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (!is_separator) {
      words.back() += c;
    }
  }
  if (quote != 0) return invalid("a quote is not closed");
  return words;
}

Result<ShellCommands> to_shell_commands(std::string_view line, const model::StringMap& known) {
  DK_ASSIGN(const auto words, split_unit_words(line));
  // A quoted semicolon is an argument, but it looks like a separator once its quotes are gone.
  if (line.find("\";\"") != line.npos || line.find("';'") != line.npos)
    return invalid("write a semicolon that is an argument as \\;");
  ShellCommands result;
  std::size_t total_bytes = 0;
  for (auto first = words.begin(); first != words.end();) {
    const auto last = std::find(first, words.end(), ";");
    DK_ASSIGN(auto command,
              to_single_command({first, last}, known, &result.split_variables, &total_bytes));
    result.commands.push_back(std::move(command));
    first = last == words.end() ? last : last + 1;
  }
  return result;
}

Result<Duration> parse_time_span(std::string_view text) {
  if (text == "infinity") return Duration(0);
  auto refusal = invalid(go::quote(text) + " is not a time span of up to 100 years");
  double total = 0;
  do {
    double count = 0;
    const auto [end, error] =
        std::from_chars(text.data(), text.data() + text.size(), count, std::chars_format::fixed);
    text = go::trim_space(text.substr(static_cast<std::size_t>(end - text.data())));
    const std::string_view unit = text.substr(0, text.find_first_of("0123456789 \t"));
    total += count * seconds_of_unit(unit);
    if (error != std::errc() || seconds_of_unit(unit) == 0 ||
        !(count >= 0 && total <= kTimeSpanLimitSeconds))
      return refusal;
    text = go::trim_space(text.substr(unit.size()));
  } while (!text.empty());
  return microseconds(std::llround(total * 1e6));
}

}  // namespace dkron::jobfile
