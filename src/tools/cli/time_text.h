// Times and durations as the command line shows and reads them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "lib/base/time_zone.h"

namespace dkron::cli {

// Whether standard output was a terminal at the first call. --watch redirects it afterwards.
bool prints_to_terminal();

// To the second. On a terminal it is the local time, such as "2026-12-27 06:00:00 +01:00". For a
// program that splits the columns of a table it is RFC 3339, which is one word.
std::string readable_time(Instant time);
// At most two units: "120ms", "4.2s", "3m10s", "2h5m", "3d4h".
std::string readable_duration(Duration length);

// Where a program gets another form than the two above, and must keep it. A terminal gets those.
std::string exact_time(Instant time);  // Otherwise RFC 3339, with any fraction of a second.
std::string shown_duration(Duration length, const std::string& for_programs);
// An RFC 3339 time whose offset matters, such as that of a job's time zone. A terminal keeps it.
std::string zoned_time(const std::string& rfc3339);
// For the times and durations in sentences of a server or a library. A program gets them unchanged.
std::string with_shown_times(const std::string& sentences);
// What that gives on a terminal. Those in `commands`, after a flag and in a schedule stay.
std::string with_local_times(std::string_view sentences, const TimeZone& zone);

// "in 3m10s" or "2h5m ago"; "-" for the zero time.
std::string relative_time(Instant time, Instant now);

// RFC 3339, what readable_time() prints, "now", "now-2h", or +DURATION or -DURATION from `base`. Or
// a day in `zone`: a date, "today", "yesterday" or "tomorrow", at midnight unless "02:30" follows.
std::optional<Instant> parse_time_argument(const std::string& text, Instant now, Instant base,
                                           const TimeZone& zone);
// The same from the current time, with an error that lists the forms.
Result<Instant> read_time_argument(const std::string& text,
                                   const TimeZone& zone = TimeZone::local());

}  // namespace dkron::cli
