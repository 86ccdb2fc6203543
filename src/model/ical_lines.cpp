#include "model/ical_lines.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"

namespace dkron::model {
namespace {

constexpr std::size_t kComponentDepthLimit = 8;

struct UnfoldedLine {
  std::size_t number = 0;
  std::string text;
};

// A line that starts with a blank continues the previous one, unless the file is merely indented.
std::vector<UnfoldedLine> unfold(std::string_view text) {
  static constexpr std::string_view kStructure[] = {
      "BEGIN:V", "END:V", "DTSTART", "DTEND",   "DURATION:",
      "RRULE:",  "RDATE", "EXDATE",  "STATUS:", "RECURRENCE-ID"};
  std::vector<UnfoldedLine> lines;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    const std::string_view trimmed = go::trim_space(line);
    if (trimmed.empty()) continue;
    const bool is_continuation =
        !lines.empty() && (line[0] == ' ' || line[0] == '\t') &&
        std::ranges::none_of(kStructure, [&](auto start) { return trimmed.starts_with(start); });
    if (is_continuation) {
      lines.back().text += line.substr(1);
    } else {
      lines.push_back({number, std::string(line)});
    }
  }
  return lines;
}

IcalProperty read_property(const UnfoldedLine& line) {
  std::string_view text = go::trim_space(line.text);
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // Of a concatenated file.
  IcalProperty property;
  property.line = line.number;
  const std::size_t name_end = std::min(text.find_first_of(":;"), text.size());
  property.name = ascii_upper(go::trim_space(text.substr(0, name_end)));
  // No value that is used contains a colon, whereas unquoted zone names often do.
  const std::size_t colon = text.substr(name_end).starts_with(':') ? name_end : text.rfind(':');
  if (colon == text.npos) return property;
  property.value = go::trim_space(text.substr(colon + 1));
  const std::string_view parameters = text.substr(name_end, colon - name_end);
  const std::string upper = ascii_upper(parameters);
  property.has_range = upper.find(";RANGE=") != upper.npos;
  if (const std::size_t at = upper.find(";TZID="); at != upper.npos) {
    std::string_view zone = parameters.substr(at + 6);
    const bool is_quoted = zone.starts_with('"');
    zone.remove_prefix(is_quoted ? 1 : 0);
    property.zone = zone.substr(0, zone.find(is_quoted ? '"' : ';'));
  }
  return property;
}

}  // namespace

std::string ascii_upper(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

tl::unexpected<Error> invalid_at(std::size_t line, const std::string& message) {
  return invalid("line " + std::to_string(line) + ": " + message);
}

const IcalProperty* IcalComponent::find(std::string_view property) const {
  const auto found =
      std::ranges::find(properties.rbegin(), properties.rend(), property, &IcalProperty::name);
  return found == properties.rend() ? nullptr : &*found;
}

Result<std::vector<IcalComponent>> read_ical_components(std::string_view text) {
  std::vector<IcalComponent> components;
  std::vector<std::string> open;
  std::size_t calendar = 0;  // An index into `components`.
  for (const UnfoldedLine& line : unfold(text)) {
    IcalProperty property = read_property(line);
    const std::string name = ascii_upper(property.value.substr(0, 64));
    if (open.empty() && (property.name != "BEGIN" || name != "VCALENDAR"))
      return invalid_at(line.number, "expected BEGIN:VCALENDAR or the end of the file");
    if (property.name == "BEGIN") {
      const bool is_misplaced =
          name == "VCALENDAR" ? !open.empty() : name == "VEVENT" && open.size() > 1;
      if (is_misplaced) return invalid_at(line.number, "END:" + open.back() + " is missing");
      if (open.size() == kComponentDepthLimit)
        return invalid_at(line.number, "components are nested more than 8 deep");
      if (open.empty()) calendar = components.size();
      if (open.size() < 2) components.push_back({line.number, name});
      open.push_back(name);
    } else if (property.name == "END") {
      if (name != open.back()) return invalid_at(line.number, "expected END:" + open.back());
      open.pop_back();
    } else if (open.size() == 1 && property.name == "DTSTART") {
      return invalid_at(line.number, "BEGIN:VEVENT is missing");
    } else if (open.size() <= 2) {
      (open.size() == 1 ? components[calendar] : components.back())
          .properties.push_back(std::move(property));
    }
  }
  if (!open.empty()) return invalid("the calendar is incomplete: END:VCALENDAR is missing");
  return components;
}

}  // namespace dkron::model
