// Dkron 4 accepts a google.protobuf.Duration in Go's syntax, such as "1m30s", while protobuf's JSON
// format has only seconds. A pure function, thread-safe.
#pragma once

#include <optional>
#include <string>

namespace google::protobuf {
class Descriptor;
}

namespace dkron::executor {

// The message with its durations in seconds. Nullopt if that changes nothing.
std::optional<std::string> rewrite_go_durations(const google::protobuf::Descriptor& type,
                                                const std::string& json);

}  // namespace dkron::executor
