#include "notify/value.h"

#include <array>
#include <charconv>
#include <chrono>
#include <cmath>

#include "base/time_zone.h"

namespace dkron::notify {
namespace {

constexpr std::array<std::string_view, 12> kMonths = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
constexpr std::array<std::string_view, 7> kDays = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                   "Thursday", "Friday", "Saturday"};

std::string padded_number(std::int64_t value, std::size_t width, char fill = '0') {
  std::string text = std::to_string(value);
  return text.size() < width ? std::string(width - text.size(), fill) + text : text;
}

// ".000" keeps all digits, ".999" drops final zeros, and the point with them.
std::string fraction(std::int32_t nanos, std::string_view places) {
  std::string digits = padded_number(nanos, 9).substr(0, places.size() - 1);
  if (places[1] == '9') {
    while (!digits.empty() && digits.back() == '0') digits.pop_back();
  }
  return digits.empty() ? "" : places[0] + digits;
}

int day_of_year(const Civil& c) {
  const std::chrono::year year(static_cast<int>(c.year));
  const std::chrono::sys_days day = year / static_cast<int>(c.month) / static_cast<int>(c.day);
  return static_cast<int>((day - std::chrono::sys_days(year / 1 / 1)).count()) + 1;
}

struct Piece {
  std::string_view pattern;
  std::string (*render)(const Civil& c);
};

// Longer patterns before those that they begin with.
constexpr Piece kPieces[] = {
    {"January", [](const Civil& c) { return std::string(kMonths[c.month - 1]); }},
    {"Jan", [](const Civil& c) { return std::string(kMonths[c.month - 1].substr(0, 3)); }},
    {"Monday", [](const Civil& c) { return std::string(kDays[weekday(c)]); }},
    {"Mon", [](const Civil& c) { return std::string(kDays[weekday(c)].substr(0, 3)); }},
    {"MST", [](const Civil&) { return std::string("UTC"); }},
    {"2006", [](const Civil& c) { return padded_number(c.year, 4); }},
    {"002", [](const Civil& c) { return padded_number(day_of_year(c), 3); }},
    {"01", [](const Civil& c) { return padded_number(c.month, 2); }},
    {"02", [](const Civil& c) { return padded_number(c.day, 2); }},
    {"03", [](const Civil& c) { return padded_number((c.hour + 11) % 12 + 1, 2); }},
    {"04", [](const Civil& c) { return padded_number(c.minute, 2); }},
    {"05", [](const Civil& c) { return padded_number(c.second, 2); }},
    {"06", [](const Civil& c) { return padded_number(c.year % 100, 2); }},
    {"15", [](const Civil& c) { return padded_number(c.hour, 2); }},
    {"_2", [](const Civil& c) { return padded_number(c.day, 2, ' '); }},
    {"PM", [](const Civil& c) { return std::string(c.hour >= 12 ? "PM" : "AM"); }},
    {"pm", [](const Civil& c) { return std::string(c.hour >= 12 ? "pm" : "am"); }},
    {"Z07:00", [](const Civil&) { return std::string("Z"); }},
    {"Z0700", [](const Civil&) { return std::string("Z"); }},
    {"-07:00", [](const Civil&) { return std::string("+00:00"); }},
    {"-0700", [](const Civil&) { return std::string("+0000"); }},
    {"-07", [](const Civil&) { return std::string("+00"); }},
    {"1", [](const Civil& c) { return padded_number(c.month, 1); }},
    {"2", [](const Civil& c) { return padded_number(c.day, 1); }},
    {"3", [](const Civil& c) { return padded_number((c.hour + 11) % 12 + 1, 1); }},
    {"4", [](const Civil& c) { return padded_number(c.minute, 1); }},
    {"5", [](const Civil& c) { return padded_number(c.second, 1); }},
};

// ".000" or ".999999", also with a comma; 0 when there is none.
std::size_t fraction_length(std::string_view layout) {
  if (layout.size() < 2 || (layout[0] != '.' && layout[0] != ',')) return 0;
  if (layout[1] != '0' && layout[1] != '9') return 0;
  std::size_t end = 1;
  while (end < layout.size() && layout[end] == layout[1]) ++end;
  const bool goes_on = end < layout.size() && layout[end] >= '0' && layout[end] <= '9';
  return goes_on || end > 10 ? 0 : end;
}

std::string print_list(const List& list) {
  std::string text = "[";
  for (const Value& value : list) text += (text.size() > 1 ? " " : "") + value.print();
  return text + "]";
}

std::string print_object(const Object& object) {
  std::string text = object.is_structure ? "{" : "map[";
  bool is_first = true;
  for (const auto& [name, value] : object.members) {
    if (!std::exchange(is_first, false)) text += ' ';
    text += (object.is_structure ? "" : name + ":") + value.print();
  }
  return text + (object.is_structure ? "}" : "]");
}

std::string print_shortest(double value, std::chars_format format) {
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value, format).ptr;
  return {text.data(), end};
}

// %g: all digits that there are, with an exponent when it is below -4 or from 6 on.
std::string print_shortest(double value) {
  std::string text = print_shortest(value, std::chars_format::scientific);
  const std::size_t e = text.find('e');
  if (e == text.npos) return std::isnan(value) ? "NaN" : value < 0 ? "-Inf" : "+Inf";
  const int exponent = std::stoi(text.substr(e + 1));
  if (exponent < -4 || exponent >= 6) return text;
  return print_shortest(value, std::chars_format::fixed);
}

struct Printer {
  std::string operator()(std::monostate) const { return "<no value>"; }
  std::string operator()(bool v) const { return v ? "true" : "false"; }
  std::string operator()(std::int64_t v) const { return std::to_string(v); }
  std::string operator()(double v) const { return print_shortest(v); }
  std::string operator()(const std::string& v) const { return v; }
  std::string operator()(Instant v) const {
    return format_time(v, "2006-01-02 15:04:05.999999999 -0700 MST");
  }
  std::string operator()(Duration v) const { return format_duration(v); }
  std::string operator()(const Value::ListPtr& v) const { return print_list(*v); }
  std::string operator()(const Value::ObjectPtr& v) const { return print_object(*v); }
};

struct Truth {
  bool operator()(std::monostate) const { return false; }
  bool operator()(bool v) const { return v; }
  bool operator()(std::int64_t v) const { return v != 0; }
  bool operator()(double v) const { return v != 0; }
  bool operator()(const std::string& v) const { return !v.empty(); }
  bool operator()(Instant) const { return true; }  // A structure.
  bool operator()(Duration v) const { return v != Duration(0); }
  bool operator()(const Value::ListPtr& v) const { return !v->empty(); }
  bool operator()(const Value::ObjectPtr& v) const {
    return v->is_structure || !v->members.empty();
  }
};

}  // namespace

std::string utf8(std::uint32_t rune) {
  if (rune > 0x10FFFF || (rune >= 0xD800 && rune < 0xE000)) rune = 0xFFFD;
  const auto tail = [rune](int shift) {
    return static_cast<char>(0x80 | ((rune >> shift) & 0x3F));
  };
  const auto head = [rune](std::uint32_t mark, int shift) {
    return static_cast<char>(mark | (rune >> shift));
  };
  if (rune < 0x80) return {head(0, 0)};
  if (rune < 0x800) return {head(0xC0, 6), tail(0)};
  if (rune < 0x10000) return {head(0xE0, 12), tail(6), tail(0)};
  return {head(0xF0, 18), tail(12), tail(6), tail(0)};
}

std::string format_time(Instant time, std::string_view layout) {
  const Civil civil = TimeZone::utc().to_civil(time).civil;
  std::string text;
  while (!layout.empty()) {
    std::size_t length = fraction_length(layout);
    if (length > 0) {
      text += fraction(time.nanos(), layout.substr(0, length));
    } else {
      for (const Piece& piece : kPieces) {
        if (!layout.starts_with(piece.pattern)) continue;
        text += piece.render(civil);
        length = piece.pattern.size();
        break;
      }
    }
    if (length == 0) {
      text += layout[0];
      length = 1;
    }
    layout.remove_prefix(length);
  }
  return text;
}

bool Value::is_true() const {
  return std::visit(Truth(), data);
}
std::string Value::print() const {
  return std::visit(Printer(), data);
}

}  // namespace dkron::notify
