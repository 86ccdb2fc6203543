// The data of an event is a flat JSON object on one line.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/text/json_writer.h"

namespace dkron::api {

// What all events of one attempt say. Groups are texts: they are beyond the whole numbers of
// JavaScript.
JsonWriter attempt_data(const std::string& job_name, std::int64_t group, std::uint32_t attempt,
                        const std::string& node);

}  // namespace dkron::api
