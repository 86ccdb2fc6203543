// The framing of every file of a continuous backup (docs/internals/formats.md): compressed pairs of
// key and value, between the file's own name and a SHA-256. Blocking; for one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/archive/sha256.h"
#include "lib/base/file.h"

namespace dkron::archive {

std::string pack_numbers(std::initializer_list<std::uint64_t> numbers);
std::uint64_t packed_number(std::string_view bytes, std::size_t position);  // 0 if it is absent.

class RecordWriter {
 public:
  explicit RecordWriter(std::string_view name);
  void add(std::string_view key, std::string_view value);  // The key must not be empty.
  // Both return the bytes of the file that are ready and were not returned before.
  std::string take();
  std::string finish();

 private:
  Sha256 sum_;
  std::string plain_;
};

// The records can be trusted only once the call has succeeded.
using OnRecord = std::function<Result<void>(std::string_view key, std::string_view value)>;
Result<void> read_records(const Path& file, std::string_view name, const OnRecord& on_record);

}  // namespace dkron::archive
