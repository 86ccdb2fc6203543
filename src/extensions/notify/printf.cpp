// The function `printf` of Go's templates: verbs, flags and complaints are those of package fmt.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <optional>

#include "extensions/notify/template.h"
#include "lib/base/text/go_text.h"

namespace dkron::notify {
namespace {

constexpr int kNumberLimit = 1'000'000;  // Of width and precision.
constexpr int kDirectiveLimit = 1000;
constexpr std::size_t kIndexLimitBytes = 24;
// A double has no more significant digits.
constexpr int kSignificantDigitLimit = 767;

struct Flags {
  bool minus = false, plus = false, sharp = false, space = false, zero = false;
  std::optional<int> width, precision;
};

std::size_t count_runes(std::string_view text) {
  return static_cast<std::size_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xC0) != 0x80; }));
}

std::string padded(std::string text, const Flags& flags, char fill) {
  const auto width = static_cast<std::size_t>(flags.width.value_or(0));
  const std::size_t size = count_runes(text);
  if (size >= width) return text;
  if (flags.minus) return text.append(width - size, ' ');
  return text.insert(0, width - size, fill);
}

std::string type_name(const Value& value) {
  struct Name {
    std::string operator()(std::monostate) const { return "<nil>"; }
    std::string operator()(bool) const { return "bool"; }
    std::string operator()(std::int64_t) const { return "int"; }
    std::string operator()(double) const { return "float64"; }
    std::string operator()(const std::string&) const { return "string"; }
    std::string operator()(const NamedNumber&) const { return "int"; }
    std::string operator()(const Time&) const { return "time.Time"; }
    std::string operator()(Duration) const { return "time.Duration"; }
    std::string operator()(const Value::ListPtr&) const { return "[]interface {}"; }
    std::string operator()(const Value::ObjectPtr&) const { return "map[string]interface {}"; }
  };
  return std::visit(Name(), value.data);
}

std::string shown(const Value& value) {
  return value.is_nil() ? "<nil>" : value.print();
}

std::string wrong_verb(char verb, const Value& value) {
  const std::string type = value.is_nil() ? "" : type_name(value) + "=";
  return std::string("%!") + verb + "(" + type + shown(value) + ")";
}

// With its sign, and zeros between that and the digits.
std::string print_number(bool is_negative, std::string digits, const Flags& flags) {
  const std::string sign = is_negative ? "-" : flags.plus ? "+" : flags.space ? " " : "";
  const auto width = static_cast<std::size_t>(flags.width.value_or(0));
  if (flags.zero && !flags.minus && digits.size() + sign.size() < width)
    digits.insert(0, width - digits.size() - sign.size(), '0');
  return padded(sign + digits, flags, ' ');
}

std::optional<std::string> print_whole(char verb, std::int64_t value, Flags flags) {
  if (verb == 'c' || verb == 'q' || verb == 'U') {
    const auto rune = static_cast<std::uint32_t>(value);
    if (verb == 'U') return padded(fmt::format("U+{:04X}", rune), flags, ' ');
    const std::string text = utf8(rune);
    if (verb == 'c') return padded(text, flags, ' ');
    const std::string quoted = go::quote(text);
    return padded("'" + quoted.substr(1, quoted.size() - 2) + "'", flags, ' ');
  }
  const std::uint64_t size =
      value < 0 ? -static_cast<std::uint64_t>(value) : static_cast<std::uint64_t>(value);
  std::string digits;
  std::string prefix;
  switch (verb) {
    case 'v':
    case 'd': digits = fmt::format("{}", size); break;
    case 'b': digits = fmt::format("{:b}", size), prefix = "0b"; break;
    case 'o': digits = fmt::format("{:o}", size), prefix = "0"; break;
    case 'O': digits = fmt::format("{:o}", size), prefix = "0o"; break;
    case 'x': digits = fmt::format("{:x}", size), prefix = "0x"; break;
    case 'X': digits = fmt::format("{:X}", size), prefix = "0X"; break;
    default: return std::nullopt;
  }
  if (flags.precision) {
    const auto least = static_cast<std::size_t>(*flags.precision);
    if (least == 0 && value == 0) return padded("", flags, ' ');
    if (digits.size() < least) digits.insert(0, least - digits.size(), '0');
    flags.zero = false;
  }
  if (!flags.sharp && verb != 'O') prefix.clear();
  // The width counts the digits only when it is filled with zeros.
  if (!prefix.empty() && flags.zero && !flags.minus && flags.width) {
    const bool has_sign = value < 0 || flags.plus || flags.space;
    const auto wanted = static_cast<std::size_t>(std::max(0, *flags.width - (has_sign ? 1 : 0)));
    if (digits.size() < wanted) digits.insert(0, wanted - digits.size(), '0');
  }
  if (verb == 'o' && digits.starts_with('0')) prefix.clear();
  return print_number(value < 0, prefix + digits, flags);
}

std::optional<std::string> print_real(char verb, double value, const Flags& flags) {
  const double size = std::abs(value);
  std::string digits;
  const bool is_shortest = verb == 'v' || ((verb == 'g' || verb == 'G') && !flags.precision);
  if (is_shortest) {
    digits = Value(size).print();
    if (verb == 'G') std::replace(digits.begin(), digits.end(), 'e', 'E');
  } else {
    const int precision = flags.precision.value_or(6);
    const int significant = std::min(precision, kSignificantDigitLimit);
    switch (verb) {
      case 'e': digits = fmt::format("{:.{}e}", size, precision); break;
      case 'E': digits = fmt::format("{:.{}E}", size, precision); break;
      case 'f':
      case 'F': digits = fmt::format("{:.{}f}", size, precision); break;
      case 'g': digits = fmt::format("{:.{}g}", size, significant); break;
      case 'G': digits = fmt::format("{:.{}G}", size, significant); break;
      default: return std::nullopt;
    }
  }
  return print_number(std::signbit(value), std::move(digits), flags);
}

std::string to_hex(std::string_view text, bool is_upper, const Flags& flags) {
  std::string hex;
  const std::string prefix = !flags.sharp ? "" : is_upper ? "0X" : "0x";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (hex.empty() || flags.space) hex += (hex.empty() ? "" : " ") + prefix;
    hex += is_upper ? fmt::format("{:02X}", byte) : fmt::format("{:02x}", byte);
  }
  return hex;
}

std::optional<std::string> print_text(char verb, std::string_view text, const Flags& flags) {
  if (flags.precision && verb != 'x' && verb != 'X') {
    std::size_t end = 0;
    for (int i = 0; i < *flags.precision && end < text.size(); ++i) {
      std::size_t size = 0;
      go::decode_rune(text.substr(end), &size);
      end += size;
    }
    text = text.substr(0, end);
  }
  const char fill = flags.zero ? '0' : ' ';
  switch (verb) {
    case 'v':
    case 's': return padded(std::string(text), flags, fill);
    case 'q': return padded(go::quote(text), flags, fill);
    case 'x':
    case 'X':
      text = text.substr(0, static_cast<std::size_t>(flags.precision.value_or(kNumberLimit)));
      return padded(to_hex(text, verb == 'X', flags), flags, fill);
    default: return std::nullopt;
  }
}

std::string print_value(char verb, const Value& value, const Flags& flags) {
  if (verb == 'T') return padded(type_name(value), flags, ' ');
  if (value.is_nil()) return verb == 'v' ? padded("<nil>", flags, ' ') : wrong_verb(verb, value);
  if (const auto* list = value.as<Value::ListPtr>()) {
    std::string text = "[";
    for (const Value& one : **list) {
      if (text.size() > Template::kOutputLimitBytes) break;  // The caller reports it.
      text += (text.size() > 1 ? " " : "") + print_value(verb, one, flags);
    }
    return text + "]";
  }
  if (const auto* object = value.as<Value::ObjectPtr>(); object != nullptr) {
    std::string text = "map[";
    for (const auto& [name, member] : (*object)->members) {
      if (text.size() > Template::kOutputLimitBytes) break;
      text += (text.size() > 4 ? " " : "") + print_value(verb, name, flags) + ":" +
              print_value(verb, member, flags);
    }
    return text + "]";
  }
  std::optional<std::string> text;
  if (const auto* flag = value.as<bool>()) {
    if (verb == 'v' || verb == 't') text = padded(*flag ? "true" : "false", flags, ' ');
  } else if (const auto* whole = value.as<std::int64_t>()) {
    text = print_whole(verb, *whole, flags);
  } else if (const auto* real = value.as<double>()) {
    text = print_real(verb, *real, flags);
  } else if (const auto* string = value.as<std::string>()) {
    text = print_text(verb, *string, flags);
  } else {
    text = print_text(verb, value.print(), flags);
    if (!text && value.to_integer()) text = print_whole(verb, *value.to_integer(), flags);
  }
  return text ? std::move(*text) : wrong_verb(verb, value);
}

// Goes through the format, and takes the arguments as it asks for them.
class Formatter {
 public:
  explicit Formatter(const std::vector<Value>& arguments)
      : format_(*arguments[0].as<std::string>()), arguments_(arguments) {}

  Result<Value> run() {
    int directives = 0;
    while (!format_.empty()) {
      const std::size_t plain = std::min(format_.find('%'), format_.size());
      text_ += format_.substr(0, plain);
      format_.remove_prefix(plain);
      if (format_.empty()) break;
      format_.remove_prefix(1);
      if (++directives > kDirectiveLimit)
        return invalid("printf: the format exceeds the limit of 1000 verbs");
      directive();
      if (text_.size() > Template::kOutputLimitBytes)
        return invalid("printf: the output exceeds the limit of 4 MiB");
    }
    if (!has_numbers_ && next_ < arguments_.size()) add_extra();
    Value result(std::move(text_));
    result.is_escaped = arguments_[0].is_escaped && !has_plain_backslash_;
    if (arguments_[0].is_escaped)
      result.verbs = std::make_shared<const std::vector<Insertion>>(std::move(verbs_));
    return result;
  }

 private:
  void directive() {
    Flags flags = read_flags();
    is_bad_ = false;
    read_index();
    flags.width = read_number("%!(BADWIDTH)");
    if (flags.width && *flags.width < 0) {
      flags.width = -*flags.width;
      flags.minus = true;
      flags.zero = false;
    }
    if (format_.starts_with('.')) {
      format_.remove_prefix(1);
      read_index();
      flags.precision = read_number("%!(BADPREC)").value_or(0);
      if (*flags.precision < 0) {
        flags.precision.reset();
        text_ += "%!(BADPREC)";
      }
    }
    read_index();
    if (format_.empty()) {
      text_ += "%!(NOVERB)";
      return;
    }
    std::size_t size = 0;
    go::decode_rune(format_, &size);
    const std::string verb(format_.substr(0, size));
    format_.remove_prefix(size);
    if (verb == "%") {
      text_ += '%';
    } else if (is_bad_) {
      text_ += "%!" + verb + "(BADINDEX)";
    } else if (next_ >= arguments_.size()) {
      text_ += "%!" + verb + "(MISSING)";
    } else {
      insert(size == 1 ? verb[0] : '?', arguments_[next_++], flags);
    }
  }

  void insert(char verb, const Value& argument, const Flags& flags) {
    const std::string text = print_value(verb, argument, flags);
    const bool is_escaped = argument.is_escaped || (verb == 'q' && !text.starts_with('`'));
    has_plain_backslash_ |= !is_escaped && text.find('\\') != text.npos;
    verbs_.push_back({text_.size(), text.size(), is_escaped, argument.is_url_encoded});
    text_ += text;
  }

  Flags read_flags() {
    Flags flags;
    for (; !format_.empty(); format_.remove_prefix(1)) {
      switch (format_[0]) {
        case '-': flags.minus = true; break;
        case '+': flags.plus = true; break;
        case '#': flags.sharp = true; break;
        case ' ': flags.space = true; break;
        case '0': flags.zero = true; break;
        default: flags.zero = flags.zero && !flags.minus; return flags;
      }
    }
    return flags;
  }

  // "[2]": the argument that is next.
  void read_index() {
    if (!format_.starts_with('[')) return;
    has_numbers_ = true;
    const std::size_t end = format_.substr(0, kIndexLimitBytes).find(']');
    const auto index = go::parse_int(format_.substr(1, end == format_.npos ? 0 : end - 1));
    format_.remove_prefix(end == format_.npos ? 1 : end + 1);
    is_bad_ = !index || *index < 1 || *index >= static_cast<std::int64_t>(arguments_.size());
    if (!is_bad_) next_ = static_cast<std::size_t>(*index);
  }

  // Digits, or '*' for the next argument.
  std::optional<int> read_number(const char* complaint) {
    if (format_.starts_with('*')) {
      format_.remove_prefix(1);
      const auto* number =
          next_ < arguments_.size() ? arguments_[next_].as<std::int64_t>() : nullptr;
      next_ = std::min(next_ + 1, arguments_.size());
      if (number != nullptr && *number >= -kNumberLimit && *number <= kNumberLimit)
        return static_cast<int>(*number);
      text_ += complaint;
      return std::nullopt;
    }
    const std::size_t end = std::min(format_.find_first_not_of("0123456789"), format_.size());
    if (end == 0) return std::nullopt;
    const auto number = go::parse_int(format_.substr(0, end));
    format_.remove_prefix(end);
    if (number && *number <= kNumberLimit) return static_cast<int>(*number);
    format_ = {};  // Nobody means that.
    return std::nullopt;
  }

  void add_extra() {
    text_ += "%!(EXTRA ";
    for (std::size_t i = next_; i < arguments_.size(); ++i) {
      const std::string type = arguments_[i].is_nil() ? "" : type_name(arguments_[i]) + "=";
      text_ += (i > next_ ? ", " : "") + type + shown(arguments_[i]);
    }
    text_ += ')';
  }

  std::string_view format_;  // What is left of it.
  const std::vector<Value>& arguments_;
  std::size_t next_ = 1;
  bool has_numbers_ = false;
  bool is_bad_ = false;
  std::string text_;
  std::vector<Insertion> verbs_;
  bool has_plain_backslash_ = false;
};

}  // namespace

Result<Value> print_formatted(const std::vector<Value>& arguments) {
  if (arguments[0].as<std::string>() == nullptr)
    return fail(ErrorCode::InvalidArgument, "printf: the format must be a string");
  return Formatter(arguments).run();
}

}  // namespace dkron::notify
