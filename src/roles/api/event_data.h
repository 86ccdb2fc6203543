// EventData: the data of one event, a flat JSON object on one line.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::api {

class EventData {
 public:
  EventData& text(std::string_view name, std::string_view value);
  EventData& raw(std::string_view name, std::string_view value);  // JSON already.
  EventData& time(std::string_view name, Instant value);          // Left out when it is zero.
  std::string take();

 private:
  void begin(std::string_view name);
  std::string json_ = "{";
};

// What all events of one attempt say. Groups are texts: they are beyond the whole numbers of
// JavaScript.
EventData attempt_data(const std::string& job_name, std::int64_t group, std::uint32_t attempt,
                       const std::string& node);

}  // namespace dkron::api
