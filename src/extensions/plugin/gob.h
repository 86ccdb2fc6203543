// Go's gob encoding, as far as net/rpc calls to processor plugins need it.
//
// A stream is a sequence of messages, each with its length and a type id. A negative id defines
// that type; a positive one is followed by a value of it. The sender chooses the ids, and fields
// are matched by name. Every type except interfaces can be read. One thread at a time.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"

namespace dkron::plugin::gob {

// The ids that Go predefines.
inline constexpr std::int64_t kBool = 1;
inline constexpr std::int64_t kInt = 2;
inline constexpr std::int64_t kUint = 3;
inline constexpr std::int64_t kFloat = 4;
inline constexpr std::int64_t kBytes = 5;
inline constexpr std::int64_t kString = 6;
inline constexpr std::int64_t kComplex = 7;

struct Field {
  std::string name;
  std::int64_t type = 0;
};

std::string encode_uint(std::uint64_t value);
std::string encode_int(std::int64_t value);
std::string encode_text(std::string_view text);
// Takes the encoded value of each field, in order. One that encodes as zero is left out.
std::string encode_struct(std::initializer_list<std::string_view> fields);

// Whole messages. A value that is not a struct must be preceded by a zero byte.
std::string value_message(std::int64_t type, std::string_view value);
std::string struct_definition(std::int64_t type, std::string_view name,
                              const std::vector<Field>& fields);
std::string string_map_definition(std::int64_t type, std::string_view name);

struct Value {
  std::string name;          // Of the field that it was sent in.
  std::uint64_t number = 0;  // As encoded.
  std::string text;
  std::vector<Value> items;  // Fields, elements, or alternating keys and values.

  std::int64_t as_int() const;
  // The zero value if the field was not sent.
  const Value& operator[](std::string_view field) const;
};

class Decoder {
 public:
  static constexpr std::size_t kMessageLimitBytes = std::size_t{16} << 20;
  static constexpr std::size_t kTypeLimit = 256;
  static constexpr std::size_t kNameLimitBytes = 256;
  static constexpr std::size_t kValueLimit = 10'000;  // In one message.
  static constexpr int kDepthLimit = 32;

  Decoder();
  void feed(std::string_view bytes);
  // Nothing until a value is complete. After an error, the stream cannot be read any further.
  Result<std::optional<Value>> next();

 private:
  struct Type {
    enum class Shape { Struct, List, Opaque };
    Shape shape = Shape::Opaque;
    std::vector<Field> fields{};  // For a list, what one entry consists of.
  };
  class Cursor;

  Value read_value(Cursor* cursor, std::int64_t type, int depth) const;
  Value read_composite(Cursor* cursor, const Type& type, int depth) const;
  void define(Cursor* cursor, std::int64_t id);

  std::map<std::int64_t, Type> types_;
  std::string input_;
  std::size_t position_ = 0;
};

}  // namespace dkron::plugin::gob
