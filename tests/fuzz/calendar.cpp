// Calendars from outside: what is accepted is written as dates that mean the same.
#include "domain/model/calendars/calendar.h"

#include "lib/base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dkron;
  const Instant now = Instant::from_unix(1'780'000'000);
  const auto calendar = model::parse_calendar({reinterpret_cast<const char*>(data), size}, now);
  if (!calendar) return 0;
  auto dates = JsonWriter::object();
  model::write_calendar_fields(dates, calendar->days, std::nullopt);
  const auto again = model::parse_calendar(dates.take(), now);
  DK_ASSERT(again && again->days.ranges() == calendar->days.ranges());
  return 0;
}
