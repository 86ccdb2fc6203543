// The components and properties of iCalendar text (RFC 5545), read as tolerantly as is safe.
//
// Pure function, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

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

// Reads every calendar in the text. Anything outside them is an error.
Result<std::vector<IcalComponent>> read_ical_components(std::string_view text);

std::string ascii_upper(std::string_view text);
tl::unexpected<Error> invalid_at(std::size_t line, const std::string& message);

}  // namespace dkron::model
