#include "extensions/notify/value.h"

#include <array>
#include <charconv>
#include <cmath>

#include "extensions/notify/time_format.h"

namespace dkron::notify {
namespace {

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
  std::string operator()(const NamedNumber& v) const { return v.name; }
  std::string operator()(const Time& v) const {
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
  bool operator()(const NamedNumber& v) const { return v.number != 0; }
  bool operator()(const Time&) const { return true; }  // A structure.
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

bool Value::is_true() const {
  return std::visit(Truth(), data);
}
std::string Value::print() const {
  return std::visit(Printer(), data);
}

std::optional<std::int64_t> Value::to_integer() const {
  if (const auto* number = as<std::int64_t>()) return *number;
  if (const auto* duration = as<Duration>()) return duration->count();
  if (const auto* named = as<NamedNumber>()) return named->number;
  return std::nullopt;
}

std::size_t Value::size_bytes() const {
  std::size_t size = sizeof(Value);
  if (const auto* text = as<std::string>()) size += text->size();
  if (const auto* list = as<ListPtr>()) {
    for (const Value& element : **list) size += element.size_bytes();
  }
  if (const auto* object = as<ObjectPtr>()) {
    for (const auto& [name, member] : (*object)->members) size += name.size() + member.size_bytes();
  }
  return size;
}

}  // namespace dkron::notify
