#include "storage/store/row_bytes.h"

#include <cstdint>

namespace dkron::store {
namespace {

void append_size(std::string* bytes, std::size_t value) {
  for (int shift = 24; shift >= 0; shift -= 8) bytes->push_back(static_cast<char>(value >> shift));
}

std::size_t read_u32(std::string_view bytes) {
  std::size_t value = 0;
  for (const char c : bytes.substr(0, 4)) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

}  // namespace

void append_row(std::string* bytes, std::string_view key, std::string_view value) {
  append_size(bytes, key.size());
  append_size(bytes, value.size());
  *bytes += key;
  *bytes += value;
}

RowSize read_row_size(std::string_view header) {
  return {read_u32(header), read_u32(header.substr(4))};
}

bool take_row(std::string_view* bytes, std::string_view* key, std::string_view* value) {
  if (bytes->size() < kRowHeaderBytes) return false;
  const RowSize size = read_row_size(*bytes);
  if (size.key + size.value > bytes->size() - kRowHeaderBytes) return false;
  *key = bytes->substr(kRowHeaderBytes, size.key);
  *value = bytes->substr(kRowHeaderBytes + size.key, size.value);
  bytes->remove_prefix(kRowHeaderBytes + size.key + size.value);
  return true;
}

}  // namespace dkron::store
