// The functions of Go's templates, and `json`.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "extensions/notify/template.h"
#include "extensions/notify/time_format.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/net/http/http.h"

namespace dkron::notify {
namespace {

using Arguments = std::vector<Value>;

std::unexpected<Error> wrong(const std::string& what) {
  return fail(ErrorCode::InvalidArgument, what);
}

// Negative, 0, positive; nullopt: they cannot be compared.
std::optional<int> compare(const Value& a, const Value& b) {
  const auto sign = [](auto x, auto y) { return x < y ? -1 : x > y ? 1 : 0; };
  if (a.to_integer() && b.to_integer()) return sign(*a.to_integer(), *b.to_integer());
  // Dkron differs: a month or a weekday also compares with its name.
  if (a.as<NamedNumber>() != nullptr) return compare(a.print(), b);
  if (b.as<NamedNumber>() != nullptr) return compare(a, b.print());
  if (a.data.index() != b.data.index()) return std::nullopt;
  if (const auto* real = a.as<double>()) return sign(*real, *b.as<double>());
  if (const auto* text = a.as<std::string>()) return text->compare(*b.as<std::string>());
  if (const auto* flag = a.as<bool>()) return sign(*flag, *b.as<bool>());
  if (const auto* time = a.as<Time>()) return sign(time->instant, b.as<Time>()->instant);
  if (a.is_nil()) return 0;
  return std::nullopt;
}

Result<Value> compare_by(std::string_view name, const Arguments& arguments) {
  if (arguments.size() < 2) return wrong("missing argument for comparison");
  const auto order = [&](std::size_t i) { return compare(arguments[0], arguments[i]); };
  if (name == "eq") {
    for (std::size_t i = 1; i < arguments.size(); ++i) {
      const auto result = order(i);
      if (!result) return wrong("incompatible types for comparison");
      if (*result == 0) return Value(true);
    }
    return Value(false);
  }
  const auto result = order(1);
  if (!result) return wrong("incompatible types for comparison");
  return Value(name == "ne"   ? *result != 0
               : name == "lt" ? *result < 0
               : name == "le" ? *result <= 0
               : name == "gt" ? *result > 0
                              : *result >= 0);
}

Result<Value> length(const Value& value) {
  if (const auto* text = value.as<std::string>()) return Value(std::int64_t(text->size()));
  if (const auto* list = value.as<Value::ListPtr>()) return Value(std::int64_t((*list)->size()));
  if (const auto* object = value.as<Value::ObjectPtr>())
    return Value(std::int64_t((*object)->members.size()));
  return wrong("len: the value has no length");
}

Result<Value> index(const Arguments& arguments) {
  Value value = arguments[0];
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const auto* number = arguments[i].as<std::int64_t>();
    if (const auto* object = value.as<Value::ObjectPtr>()) {
      const auto found = (*object)->members.find(arguments[i].print());
      Value member = found == (*object)->members.end() ? Value() : found->second;
      value = std::move(member);
      continue;
    }
    const auto* list = value.as<Value::ListPtr>();
    if (list == nullptr || number == nullptr) return wrong("can't index item of that type");
    if (*number < 0 || *number >= std::int64_t((*list)->size()))
      return wrong("index out of range: " + std::to_string(*number));
    Value element = (**list)[std::size_t(*number)];
    value = std::move(element);
  }
  return value;
}

Result<Value> slice(const Arguments& arguments) {
  const std::string* text = arguments[0].as<std::string>();
  if (text == nullptr) return wrong("can't slice item of that type");
  std::int64_t bounds[] = {0, std::int64_t(text->size())};
  for (std::size_t i = 1; i < arguments.size() && i < 3; ++i) {
    const auto* number = arguments[i].as<std::int64_t>();
    if (number == nullptr || *number < 0 || *number > std::int64_t(text->size()))
      return wrong("index out of range");
    bounds[i - 1] = *number;
  }
  if (bounds[0] > bounds[1]) return wrong("invalid slice index");
  return Value(text->substr(std::size_t(bounds[0]), std::size_t(bounds[1] - bounds[0])));
}

// Between two that are no texts `print` has a blank, `println` always.
std::string print(const Arguments& arguments, bool is_line) {
  std::string text;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto is_text = [&](std::size_t at) { return arguments[at].as<std::string>() != nullptr; };
    if (i > 0 && (is_line || (!is_text(i - 1) && !is_text(i)))) text += ' ';
    text += arguments[i].print();
  }
  return is_line ? text + '\n' : text;
}

std::string escape(std::string_view text, std::string_view (*replace)(char)) {
  std::string escaped;
  for (const char c : text) {
    const std::string_view instead = replace(c);
    if (instead.empty()) {
      escaped += c;
    } else {
      escaped += instead;
    }
  }
  return escaped;
}

std::string_view html_escape(char c) {
  switch (c) {
    case '"': return "&#34;";
    case '\'': return "&#39;";
    case '&': return "&amp;";
    case '<': return "&lt;";
    case '>': return "&gt;";
    case '\0': return "\xEF\xBF\xBD";
    default: return {};
  }
}

std::string_view js_escape(char c) {
  switch (c) {
    case '\\': return "\\\\";
    case '\'': return "\\'";
    case '"': return "\\\"";
    case '<': return "\\u003C";
    case '>': return "\\u003E";
    case '&': return "\\u0026";
    case '=': return "\\u003D";
    default: return {};
  }
}

// Nothing that ends a line or cannot be seen stays as it is; bytes that are no UTF-8 do.
std::string to_js(std::string_view text) {
  std::string escaped;
  for (std::size_t i = 0, size = 0; i < text.size(); i += size) {
    const char32_t rune = go::decode_rune(text.substr(i), &size);
    const std::string_view instead = js_escape(text[i]);
    if (!instead.empty()) {
      escaped += instead;
    } else if (rune == 0x7f || go::is_printable(rune)) {
      escaped += text.substr(i, size);
    } else {
      escaped += fmt::format("\\u{:04X}", static_cast<std::uint32_t>(rune));
    }
  }
  return escaped;
}

std::string to_json(const Value& value) {
  if (value.is_nil()) return "null";
  const bool is_plain = value.as<bool>() != nullptr || value.as<std::int64_t>() != nullptr ||
                        value.as<double>() != nullptr;
  if (is_plain) return value.print();
  if (const auto* duration = value.as<Duration>()) return std::to_string(duration->count());
  JsonWriter json;
  if (const auto* list = value.as<Value::ListPtr>()) {
    json.begin_array();
    for (const Value& one : **list) json.value(RawJson{to_json(one)});
  } else if (const auto* object = value.as<Value::ObjectPtr>()) {
    json.begin_object();
    for (const auto& [name, member] : (*object)->members)
      json.field(name, RawJson{to_json(member)});
  } else if (const Time* time = value.as<Time>()) {
    json.value(format_time(*time, "2006-01-02T15:04:05.999999999Z07:00"));
  } else {
    json.value(value.print());
  }
  return json.take();
}

struct Function {
  std::string_view name;
  std::size_t least = 1;  // Arguments.
};
constexpr Function kFunctions[] = {{"and"},   {"or"},    {"not"},      {"eq"},         {"ne"},
                                   {"lt"},    {"le"},    {"gt"},       {"ge"},         {"len"},
                                   {"index"}, {"slice"}, {"print", 0}, {"println", 0}, {"printf"},
                                   {"html"},  {"js"},    {"urlquery"}, {"call"},       {"json"}};

Result<Value> apply_function(std::string_view name, const Arguments& arguments) {
  const auto* function = std::find_if(std::begin(kFunctions), std::end(kFunctions),
                                      [name](const Function& one) { return one.name == name; });
  if (function == std::end(kFunctions) || arguments.size() < function->least)
    return wrong("wrong number of args for " + std::string(name));
  if (name == "not") return Value(!arguments[0].is_true());
  if (name == "len") return length(arguments[0]);
  if (name == "index") return index(arguments);
  if (name == "slice") return slice(arguments);
  if (name == "printf") return print_formatted(arguments);
  if (name == "print" || name == "println") return Value(print(arguments, name == "println"));
  if (name == "html") return Value(escape(print(arguments, false), html_escape));
  if (name == "js") return Value(to_js(print(arguments, false)));
  if (name == "urlquery") return Value(net::encode_query(print(arguments, false)));
  if (name == "json") return Value(to_json(arguments[0]));
  if (name == "call") return wrong("call: the value is not a function");
  return compare_by(name, arguments);
}

// Whether every backslash in the result of this call comes from the template.
bool gives_escaped_text(std::string_view name, const Arguments& arguments) {
  if (name == "js" || name == "json") return true;
  return std::all_of(arguments.begin(), arguments.end(), [name](const Value& argument) {
    return argument.is_escaped ||
           (name != "index" && argument.print().find('\\') == std::string::npos);
  });
}

}  // namespace

bool is_function(std::string_view name) {
  return std::any_of(std::begin(kFunctions), std::end(kFunctions),
                     [name](const Function& function) { return function.name == name; });
}

Result<Value> call_function(std::string_view name, const Arguments& arguments) {
  auto result = apply_function(name, arguments);
  if (!result || result->as<std::string>() == nullptr) return result;
  if (result->verbs == nullptr) result->is_escaped = gives_escaped_text(name, arguments);
  result->is_url_encoded =
      name == "urlquery" || std::ranges::any_of(arguments, &Value::is_url_encoded);
  return result;
}

}  // namespace dkron::notify
