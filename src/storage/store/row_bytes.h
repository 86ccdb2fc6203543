// A row as bytes, for files and pages of a snapshot:
//
//   key length (4, big-endian), value length (4), key, value
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace dkron::store {

inline constexpr std::size_t kRowHeaderBytes = 8;

void append_row(std::string* bytes, std::string_view key, std::string_view value);

struct RowSize {
  std::size_t key = 0;
  std::size_t value = 0;
};
// Of a row that begins with these kRowHeaderBytes.
RowSize read_row_size(std::string_view header);

// Takes the first row off `bytes`; false when it is not whole. The views point into `bytes`.
bool take_row(std::string_view* bytes, std::string_view* key, std::string_view* value);

}  // namespace dkron::store
