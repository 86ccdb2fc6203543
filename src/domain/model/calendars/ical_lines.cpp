#include "domain/model/calendars/ical_lines.h"

#include <algorithm>
#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

constexpr std::size_t kComponentDepthLimit = 8;
constexpr std::size_t kRepairsLimit = 5;

struct UnfoldedLine {
  std::size_t number = 0;
  std::string text;
};

bool starts_with_property_name(std::string_view line) {
  const std::size_t end = line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ-");
  return end > 2 && end != line.npos && (line[end] == ':' || line[end] == ';');
}

// A line that starts with a blank continues the previous one, unless the file is merely indented.
std::vector<UnfoldedLine> unfold(std::string_view text) {
  std::vector<UnfoldedLine> raw;
  bool is_indented = false;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
    const std::string_view trimmed = go::trim_space(line);
    if (trimmed.empty()) continue;
    is_indented |= trimmed.data() != line.data() &&
                   (trimmed == "BEGIN:VEVENT" ||
                    (trimmed.starts_with("DTSTART") && starts_with_property_name(trimmed)));
    raw.push_back({number, std::string(line)});
  }
  std::vector<UnfoldedLine> lines;
  for (UnfoldedLine& line : raw) {
    const bool is_folded = !lines.empty() && (line.text[0] == ' ' || line.text[0] == '\t');
    if (is_folded && !(is_indented && starts_with_property_name(go::trim_space(line.text)))) {
      lines.back().text += line.text.substr(1);
    } else {
      lines.push_back(std::move(line));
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

class ComponentReader {
 public:
  Result<void> take(IcalProperty property) {
    const std::string name = ascii_upper(property.value.substr(0, 64));
    if (property.name == "BEGIN") return begin(name, property.line);
    if (property.name == "END" && std::ranges::contains(open_, name)) {
      close_inside(name, property.line);
      open_.pop_back();
      has_ended_ |= open_.empty();
    } else if (open_.empty() || property.name == "END") {
      note(property.line, "this line is outside the calendar's components, so it is ignored");
    } else if (open_.size() == 1 && property.name == "DTSTART") {
      note(property.line, "BEGIN:VEVENT is missing, so this event is ignored");
    } else if (open_.size() <= 2) {
      (open_.size() == 1 ? file_.components[calendar_] : file_.components.back())
          .properties.push_back(std::move(property));
    }
    return {};
  }

  Result<IcalComponents> finish() {
    const bool is_after_last_event = has_ended_ && open_.size() == 1;
    if (!open_.empty() && !is_after_last_event)
      return invalid("the calendar is incomplete: END:VCALENDAR is missing");
    return std::move(file_);
  }

 private:
  Result<void> begin(const std::string& name, std::size_t line) {
    if (name == "VCALENDAR") {
      if (!open_.empty() && !has_ended_) note(line, "END:VCALENDAR is missing before this line");
      open_.clear();
      has_ended_ = false;
      calendar_ = file_.components.size();
    } else if (file_.components.empty()) {
      return invalid_at(line, "expected BEGIN:VCALENDAR");
    } else if (open_.empty()) {
      open_.emplace_back("VCALENDAR");  // Events that were appended to a calendar belong to it.
    } else if (name == "VEVENT") {
      close_inside("VCALENDAR", line);
    }
    if (open_.size() == kComponentDepthLimit)
      return invalid_at(line, "components are nested more than 8 deep");
    if (open_.size() < 2) file_.components.push_back({line, name});
    open_.push_back(name);
    return {};
  }

  void close_inside(const std::string& name, std::size_t line) {
    for (; open_.back() != name; open_.pop_back())
      note(line, "END:" + open_.back() + " is missing before this line");
  }

  void note(std::size_t line, std::string text) {
    if (file_.repairs.size() < kRepairsLimit) file_.repairs.emplace_back(line, std::move(text));
  }

  IcalComponents file_;
  std::vector<std::string> open_;
  std::size_t calendar_ = 0;  // An index into the components.
  bool has_ended_ = false;    // The current calendar has had its END.
};

}  // namespace

std::unexpected<Error> invalid_at(std::size_t line, const std::string& message) {
  return invalid("line " + std::to_string(line) + ": " + message);
}

const IcalProperty* IcalComponent::find(std::string_view property) const {
  const auto found =
      std::ranges::find(properties.rbegin(), properties.rend(), property, &IcalProperty::name);
  return found == properties.rend() ? nullptr : &*found;
}

Result<IcalComponents> read_ical_components(std::string_view text) {
  ComponentReader reader;
  for (const UnfoldedLine& line : unfold(text)) {
    if (auto taken = reader.take(read_property(line)); !taken) return fail(taken.error());
  }
  return reader.finish();
}

}  // namespace dkron::model
