// Adding a field to an encoded protobuf message without parsing it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace dkron::model {

inline constexpr std::size_t kFieldHeaderLimitBytes = 15;  // A tag and a length.

// Appends a string or message field, and returns where the caller must write its `size` bytes.
std::uint8_t* append_encoded_field(std::string* message, int number, std::size_t size);

}  // namespace dkron::model
