// The components and properties of iCalendar text (RFC 5545), read as tolerantly as is safe.
//
// Pure function, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"

namespace dkron::model {

struct IcalProperty {
  std::size_t line = 0;
  std::string name;        // In upper case.
  std::string value;       // Without surrounding blanks.
  std::string zone;        // The parameter TZID.
  bool has_range = false;  // It has the parameter RANGE.
};

// A component directly inside a VCALENDAR, or the VCALENDAR itself, which precedes its contents.
// Properties of nested components, such as alarms, are left out.
struct IcalComponent {
  std::size_t line = 0;
  std::string name;  // In upper case.
  std::vector<IcalProperty> properties{};

  // The last one with that name; null if there is none.
  const IcalProperty* find(std::string_view property) const;
};

struct IcalComponents {
  std::vector<IcalComponent> components;
  // The first lines that were ignored or found missing, each with a description.
  std::vector<std::pair<std::size_t, std::string>> repairs;
};

// Reads every calendar in the text. One that is cut off is an error.
Result<IcalComponents> read_ical_components(std::string_view text);

std::unexpected<Error> invalid_at(std::size_t line, const std::string& message);

}  // namespace dkron::model
