// Value: what a template works with, and how Go prints it.
//
// Plain values, thread-safe to read. Lists and objects are shared, never changed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "lib/base/time.h"

namespace dkron::notify {

struct Value;
using List = std::vector<Value>;

struct Object {
  std::map<std::string, Value> members;
  // A name that a structure does not have is an error; in a map it is "no value".
  bool is_structure = false;
};

struct Time {
  Instant instant;
  bool is_local = false;  // Shown in the zone of this process instead of UTC.
};

// A month or a weekday: it prints as its name, and is a number to `printf "%d"`.
struct NamedNumber {
  std::int64_t number = 0;
  std::string name;
};

// Text that was inserted into other text: by an action into the output, or by a verb of printf.
struct Insertion {
  std::size_t offset = 0;
  std::size_t size = 0;
  bool is_escaped = false;  // See Value for these three.
  bool is_url_encoded = false;
  std::shared_ptr<const std::vector<Insertion>> verbs{};
};

struct Value {
  using ListPtr = std::shared_ptr<const List>;
  using ObjectPtr = std::shared_ptr<const Object>;
  std::variant<std::monostate, bool, std::int64_t, double, std::string, Time, Duration, NamedNumber,
               ListPtr, ObjectPtr>
      data;
  // The backslashes in this text come from the template, through a literal or a function such as
  // `js`, so they start escapes. Those in a job's text are ordinary characters.
  bool is_escaped = false;
  bool is_url_encoded = false;  // It has been through `urlquery`.
  // For a result of printf, what each verb inserted. The rest is the template's own text.
  std::shared_ptr<const std::vector<Insertion>> verbs;

  Value() = default;
  Value(bool v) : data(v) {}
  Value(std::int64_t v) : data(v) {}
  Value(double v) : data(v) {}
  Value(std::string v) : data(std::move(v)) {}
  Value(std::string_view v) : data(std::string(v)) {}
  Value(const char* v) : data(std::string(v)) {}
  Value(Instant v) : data(Time{v}) {}
  Value(Time v) : data(v) {}
  Value(NamedNumber v) : data(std::move(v)) {}
  Value(Duration v) : data(v) {}
  Value(List v) : data(std::make_shared<const List>(std::move(v))) {}
  Value(Object v) : data(std::make_shared<const Object>(std::move(v))) {}

  template <class T>
  const T* as() const {
    return std::get_if<T>(&data);
  }
  bool is_nil() const { return data.index() == 0; }
  bool is_true() const;       // As `if` sees it.
  std::string print() const;  // As %v.
  // Of the types that are integers in Go.
  std::optional<std::int64_t> to_integer() const;
  // An estimate of the memory that it takes, with its elements.
  std::size_t size_bytes() const;
};

// One character; U+FFFD for what is none.
std::string utf8(std::uint32_t rune);

}  // namespace dkron::notify
