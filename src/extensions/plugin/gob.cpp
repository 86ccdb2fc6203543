#include "extensions/plugin/gob.h"

#include <algorithm>

namespace dkron::plugin::gob {
namespace {

// The predefined types that describe types.
constexpr std::int64_t kWireType = 16;
constexpr std::int64_t kArrayType = 17;
constexpr std::int64_t kCommonType = 18;
constexpr std::int64_t kSliceType = 19;
constexpr std::int64_t kStructType = 20;
constexpr std::int64_t kFieldType = 21;
constexpr std::int64_t kFieldListType = 22;
constexpr std::int64_t kMapType = 23;
constexpr std::int64_t kMarshalerType = 24;
constexpr std::int64_t kFirstUserType = 64;

std::string encode_named_id(std::string_view name, std::int64_t id) {
  return encode_struct({encode_text(name), encode_int(id)});
}

// A number below 128 is one byte. Otherwise the first byte is the negated count of those after it.
std::size_t uint_size(char first) {
  const auto byte = static_cast<std::uint8_t>(first);
  return byte < 128 ? 1 : std::size_t{257} - byte;
}

std::int64_t to_signed(std::uint64_t number) {
  return static_cast<std::int64_t>((number & 1) != 0 ? ~(number >> 1) : number >> 1);
}

}  // namespace

std::string encode_uint(std::uint64_t value) {
  if (value < 128) return {static_cast<char>(value)};
  std::string bytes;
  for (; value != 0; value >>= 8) bytes += static_cast<char>(value);
  bytes += static_cast<char>(256 - bytes.size());
  return {bytes.rbegin(), bytes.rend()};
}

std::string encode_int(std::int64_t value) {
  const std::uint64_t doubled = static_cast<std::uint64_t>(value) << 1;
  return encode_uint(value < 0 ? ~doubled : doubled);
}

std::string encode_text(std::string_view text) {
  return encode_uint(text.size()).append(text);
}

std::string encode_struct(std::initializer_list<std::string_view> fields) {
  std::string bytes;
  std::uint64_t delta = 0;
  for (const std::string_view field : fields) {
    ++delta;
    if (!field.empty() && field.front() != '\0')
      bytes.append(encode_uint(std::exchange(delta, 0))).append(field);
  }
  bytes += '\0';
  return bytes;
}

std::string value_message(std::int64_t type, std::string_view value) {
  return encode_text(encode_int(type).append(value));
}

std::string struct_definition(std::int64_t type, std::string_view name,
                              const std::vector<Field>& fields) {
  std::string list = encode_uint(fields.size());
  for (const Field& field : fields) list += encode_named_id(field.name, field.type);
  const std::string definition = encode_struct({encode_named_id(name, type), list});
  return value_message(-type, encode_struct({"", "", definition}));
}

std::string string_map_definition(std::int64_t type, std::string_view name) {
  const std::string definition =
      encode_struct({encode_named_id(name, type), encode_int(kString), encode_int(kString)});
  return value_message(-type, encode_struct({"", "", "", definition}));
}

std::int64_t Value::as_int() const {
  return to_signed(number);
}

const Value& Value::operator[](std::string_view field) const {
  static const Value zero;
  const auto found = std::ranges::find(items, field, &Value::name);
  return found == items.end() ? zero : *found;
}

// Reads one message. After the first problem it yields only zeros, which ends every loop.
class Decoder::Cursor {
 public:
  explicit Cursor(std::string_view bytes) : rest_(bytes) {}

  std::string_view take(std::uint64_t size) {
    if (size > rest_.size()) reject("a value is longer than its message");
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }
  std::uint64_t take_uint() {
    const std::size_t size = rest_.empty() ? 1 : uint_size(rest_.front());
    if (size > 9) reject("a number has more than 64 bits");
    if (size > 1) take(1);
    std::uint64_t value = 0;
    for (const char byte : take(size > 1 ? size - 1 : 1))
      value = value << 8 | static_cast<std::uint8_t>(byte);
    return value;
  }
  void count_value() {
    if (++values_ > kValueLimit) reject("a message has too many values");
  }
  void reject(const char* problem) {
    if (problem_ == nullptr) problem_ = problem;
    rest_ = {};
  }
  const char* problem() const { return problem_; }
  bool is_at_end() const { return rest_.empty(); }

 private:
  std::string_view rest_;
  std::size_t values_ = 0;
  const char* problem_ = nullptr;
};

Decoder::Decoder() {
  const auto add = [this](std::int64_t id, std::vector<Field> fields) {
    types_[id] = {Type::Shape::Struct, std::move(fields)};
  };
  add(kWireType, {{"array", kArrayType},
                  {"slice", kSliceType},
                  {"struct", kStructType},
                  {"map", kMapType},
                  {"gob", kMarshalerType},
                  {"binary", kMarshalerType},
                  {"text", kMarshalerType}});
  add(kArrayType, {{"common", kCommonType}, {"element", kInt}, {"length", kInt}});
  add(kCommonType, {{"name", kString}, {"id", kInt}});
  add(kSliceType, {{"common", kCommonType}, {"element", kInt}});
  add(kStructType, {{"common", kCommonType}, {"fields", kFieldListType}});
  add(kFieldType, {{"name", kString}, {"id", kInt}});
  add(kMapType, {{"common", kCommonType}, {"key", kInt}, {"element", kInt}});
  add(kMarshalerType, {{"common", kCommonType}});
  types_[kFieldListType] = {Type::Shape::List, {{"", kFieldType}}};
}

void Decoder::feed(std::string_view bytes) {
  input_.erase(0, std::exchange(position_, 0));
  input_ += bytes;
}

Result<std::optional<Value>> Decoder::next() {
  while (position_ < input_.size()) {
    const std::string_view rest = std::string_view(input_).substr(position_);
    const std::size_t prefix = uint_size(rest.front());
    if (prefix <= 9 && rest.size() < prefix) break;
    const std::uint64_t size = Cursor(rest).take_uint();
    if (size == 0 || size > kMessageLimitBytes)
      return fail(ErrorCode::Corrupt, "gob: a message is empty or larger than 16 MiB");
    if (rest.size() < prefix + size) break;
    position_ += prefix + size;
    Cursor cursor(rest.substr(prefix, size));
    const std::int64_t id = to_signed(cursor.take_uint());
    std::optional<Value> value;
    if (id < 0) {
      define(&cursor, id == INT64_MIN ? 0 : -id);
    } else {
      const auto type = types_.find(id);
      const bool is_struct = type != types_.end() && type->second.shape == Type::Shape::Struct;
      if (!is_struct && cursor.take_uint() != 0) cursor.reject("a value lacks its leading zero");
      value = read_value(&cursor, id, 0);
    }
    if (!cursor.is_at_end()) cursor.reject("a message is longer than its value");
    if (cursor.problem() != nullptr)
      return fail(ErrorCode::Corrupt, std::string("gob: ") + cursor.problem());
    if (value) return value;
  }
  return std::optional<Value>();
}

Value Decoder::read_value(Cursor* cursor, std::int64_t type, int depth) const {
  cursor->count_value();
  if (depth > kDepthLimit) cursor->reject("values are nested too deeply");
  Value value;
  const auto found = types_.find(type);
  const bool is_defined = found != types_.end();
  if (is_defined && found->second.shape != Type::Shape::Opaque) {
    value = read_composite(cursor, found->second, depth);
  } else if (is_defined || type == kBytes || type == kString) {
    value.text = cursor->take(cursor->take_uint());
  } else if (type >= kBool && type <= kComplex) {
    value.number = cursor->take_uint();
    if (type == kComplex) cursor->take_uint();
  } else {
    cursor->reject("a value has an undefined or unsupported type");
  }
  return value;
}

Value Decoder::read_composite(Cursor* cursor, const Type& type, int depth) const {
  Value value;
  const auto read = [&](const Field& field) {
    value.items.push_back(read_value(cursor, field.type, depth + 1));
    value.items.back().name = field.name;
  };
  if (type.shape == Type::Shape::List) {
    for (auto count = cursor->take_uint(); count > 0 && cursor->problem() == nullptr; --count)
      std::ranges::for_each(type.fields, read);
    return value;
  }
  std::size_t passed = 0;
  while (const std::uint64_t delta = cursor->take_uint()) {
    if (delta > type.fields.size() - passed) {
      cursor->reject("a struct has a field that its type lacks");
      break;
    }
    passed += delta;
    read(type.fields[passed - 1]);
  }
  return value;
}

void Decoder::define(Cursor* cursor, std::int64_t id) {
  const Value wire = read_value(cursor, kWireType, 0);
  if (id < kFirstUserType || types_.contains(id) || wire.items.size() != 1)
    return cursor->reject("invalid type definition");
  if (types_.size() >= kTypeLimit) return cursor->reject("too many types");
  const Value& definition = wire.items.front();
  Type& type = types_[id];
  if (definition.name == "struct") {
    type.shape = Type::Shape::Struct;
    for (const Value& field : definition["fields"].items) {
      if (field["name"].text.size() > kNameLimitBytes) return cursor->reject("a name is too long");
      type.fields.push_back({field["name"].text, field["id"].as_int()});
    }
  } else if (definition.name == "map" || definition.name == "slice" || definition.name == "array") {
    type.shape = Type::Shape::List;
    if (definition.name == "map") type.fields.push_back({"", definition["key"].as_int()});
    type.fields.push_back({"", definition["element"].as_int()});
  }
}

}  // namespace dkron::plugin::gob
