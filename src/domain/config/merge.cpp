#include "domain/config/merge.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::config {
namespace {

std::unexpected<Error> wrong(std::string_view key, const std::string& why) {
  return fail(ErrorCode::InvalidArgument, "'" + std::string(key) + "' " + why);
}

bool is_headers(const Option& option) {
  return option.name.ends_with("-headers");
}

// Quotes that a template or a file of variables left around a value.
std::string_view without_quotes(std::string_view text) {
  const bool is_quoted = text.size() >= 2 && (text.front() == '"' || text.front() == '\'') &&
                         text.back() == text.front() &&
                         text.find(text.front(), 1) == text.size() - 1;
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

// Unlike in flags, quotes mean nothing between the commas: `provider=k8s label_selector="a=b"`.
List split_at_commas(std::string_view text) {
  List items;
  for (const std::string_view part : split_at(text, ',')) {
    const std::string_view item = without_quotes(go::trim_space(part));
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

// A header's value may hold commas: what does not begin like one belongs to the one before.
List join_headers(const List& parts) {
  List headers;
  for (const std::string& part : parts) {
    const std::size_t end = part.find_first_of(": \t/;=");
    const bool is_name = end != part.npos && end > 0 && part[end] == ':';
    if (is_name || headers.empty()) {
      headers.push_back(part);
    } else {
      headers.back() += "," + part;
    }
  }
  return headers;
}

// Blanks can be part of a name, a template or a password, but not of these.
bool ignores_blanks(const Option& option) {
  static constexpr std::string_view kNameEndings[] = {
      "-addr", "-endpoint", "-file",  "-format", "-host",   "-interval", "-level",
      "-mode", "-timeout",  "-words", "-url",    "encrypt", "profile"};
  return option.type != Type::String ||
         std::ranges::any_of(kNameEndings, [&option](std::string_view ending) {
           return option.name.ends_with(ending);
         });
}

// A value of the environment or of a file.
Result<std::optional<List>> read_text(const Option& option, std::string_view raw) {
  std::string text(ignores_blanks(option) ? go::trim_space(without_quotes(go::trim_space(raw)))
                                          : without_quotes(raw));
  if (option.type == Type::Strings)
    return is_headers(option) ? join_headers(split_at_commas(text)) : split_at_commas(text);
  if (text.empty()) return List{text};
  if (auto checked = check_value(option.type, text); !checked) {
    return wrong(option.name, why_bad(option.type, checked.error()));
  }
  if (option.type == Type::Bool) text = read_bool(text) ? "true" : "false";
  return List{text};
}

Result<std::optional<List>> read_flag(const Option& option, const List& texts) {
  if (option.type != Type::Strings) return List{texts.back()};
  List items;
  for (const std::string& text : texts) {
    auto list = split_list(text);
    if (!list) return wrong(option.name, list.error().message);
    if (is_headers(option)) *list = join_headers(*list);
    items.insert(items.end(), list->begin(), list->end());
  }
  return items;
}

Result<std::optional<List>> read_file_value(const Option& option, const FileValue& value) {
  if (is_headers(option) && value.kind == FileValue::Kind::Mapping && value.problem.empty()) {
    List headers = value.list;
    for (const auto& [name, text] : value.map) headers.emplace_back(name).append(":").append(text);
    return headers;
  }
  if (value.kind == FileValue::Kind::Mapping) {
    return wrong(option.name,
                 "expected a value, got a mapping; if the value starts with { or contains \": \", "
                 "put it in single quotes");
  }
  if (!value.problem.empty()) return wrong(option.name, value.problem);
  if (value.kind == FileValue::Kind::Scalar) return read_text(option, value.text);
  if (option.type == Type::Strings) return value.list;
  // `mail-subject-prefix: [Dkron]` stands in a published example.
  if (value.list.size() == 1) return read_text(option, value.list.front());
  return wrong(option.name,
               "expected a single value, got a list; if the value starts with [, put it in "
               "single quotes");
}

// A name with a dot is a field of a mapping, or, as in Dkron 4, a key with that dot.
std::optional<FileValue> find_file_value(const FileValues& file, std::string_view name) {
  if (const auto whole = file.find(std::string(name)); whole != file.end()) return whole->second;
  const std::size_t dot = name.find('.');
  const auto value = file.find(std::string(name.substr(0, dot)));
  if (value == file.end()) return std::nullopt;
  const auto member = value->second.map.find(std::string(name.substr(dot + 1)));
  if (member == value->second.map.end()) return std::nullopt;
  FileValue found;
  found.text = member->second;
  found.place = value->second.place;
  return found;
}

List default_of(const Option& option) {
  if (!option.standard.empty()) return {std::string(option.standard)};
  if (option.type == Type::Bool) return {"false"};
  return {option.type == Type::Int || option.type == Type::Uint16 ? "0" : ""};
}

// One or more `'key' why`, a line each.
std::unexpected<Error> undecodable_lines(const std::string& lines) {
  return fail(ErrorCode::InvalidArgument,
              "config: Error unmarshalling config: decoding failed due to the following error(s):"
              "\n\n" +
                  lines);
}

}  // namespace

std::unexpected<Error> undecodable(std::string_view key, const std::string& why) {
  return undecodable_lines("'" + std::string(key) + "' " + why);
}

std::string why_bad(Type type, const Error& error) {
  const std::string_view message = error.message;
  // `strconv.ParseInt: parsing "abc": invalid syntax`, without the value.
  if (message.starts_with("strconv.")) {
    return "cannot parse value as '" + std::string(type == Type::Bool ? "bool" : "int") +
           "': " + std::string(message.substr(0, message.find(": "))) +
           std::string(message.substr(message.rfind(": "))) + value_hint(type);
  }
  // `time: invalid duration "soon"`
  return std::string(message.substr(0, message.find(" \""))) + value_hint(type);
}

std::string variable_name(std::string_view option) {
  std::string name = "DKRON_";
  for (const char c : option) {
    const bool is_lower = c >= 'a' && c <= 'z';
    name += c == '-' || c == '.' ? '_' : is_lower ? static_cast<char>(c - 32) : c;
  }
  return name;
}

const std::string* find_variable(const Sources& sources, std::string_view name) {
  const auto variable = sources.environment.find(variable_name(name));
  const bool is_set = variable != sources.environment.end() && !variable->second.empty();
  return is_set ? &variable->second : nullptr;
}

bool is_mentioned(const Sources& sources, const FileValues& file, std::string_view name) {
  return sources.flags.has(name) || sources.environment.contains(variable_name(name)) ||
         find_file_value(file, name).has_value();
}

Result<std::optional<List>> find_setting(const Sources& sources, const FileValues& file,
                                         const Option& option) {
  if (const auto flag = sources.flags.given.find(option.name); flag != sources.flags.given.end())
    return read_flag(option, flag->second);
  if (const std::string* text = find_variable(sources, option.name)) {
    if (option.name != "tag") return read_text(option, *text);
    // Tags are separated by blanks there, since their values may hold commas.
    List tags;
    for (const auto word : go::fields(without_quotes(*text))) tags.emplace_back(word);
    return tags;
  }
  const auto value = find_file_value(file, option.name);
  if (!value) return std::nullopt;
  auto read = read_file_value(option, *value);
  if (!read) read.error().message += " (" + value->place + ")";
  return read;
}

Result<Settings> merge(const Sources& sources, const FileValues& file,
                       std::span<const Option> options) {
  Settings settings;
  std::string errors;
  for (const Option& option : options) {
    auto value = find_setting(sources, file, option);
    if (!value) {
      errors += (errors.empty() ? "" : "\n") + value.error().message;
      continue;
    }
    const bool is_set =
        *value && !(*value)->empty() && !((*value)->size() == 1 && (*value)->front().empty());
    settings[option.name] = is_set ? std::move(**value) : default_of(option);
  }
  if (!errors.empty()) return undecodable_lines(errors);
  return settings;
}

}  // namespace dkron::config
