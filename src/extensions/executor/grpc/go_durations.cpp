#include "extensions/executor/grpc/go_durations.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>

#include <boost/json.hpp>
#include <cstdlib>

#include "lib/base/time.h"

namespace dkron::executor {
namespace {

bool rewrite_duration_text(boost::json::string& text) {
  const auto duration = parse_duration(text);
  if (!duration) return false;
  const auto parts = std::lldiv(duration->count(), 1'000'000'000);
  text = fmt::format("{}{}.{:09}s", *duration < Duration(0) ? "-" : "", std::abs(parts.quot),
                     std::abs(parts.rem));
  return true;
}

// `type` is null for a scalar. The parser has limited the depth. Returns whether anything changed.
bool rewrite_durations_in(const google::protobuf::Descriptor* type, boost::json::value& value) {
  if (type == nullptr) return false;
  if (value.is_string())
    return type->full_name() == "google.protobuf.Duration" &&
           rewrite_duration_text(value.get_string());
  bool has_changed = false;
  if (boost::json::array* items = value.if_array()) {
    for (boost::json::value& item : *items) has_changed |= rewrite_durations_in(type, item);
  } else if (boost::json::object* fields = value.if_object()) {
    for (auto& entry : *fields) {
      const google::protobuf::FieldDescriptor* field = type->map_value();
      if (field == nullptr) field = type->FindFieldByName(entry.key());
      if (field == nullptr) field = type->FindFieldByCamelcaseName(entry.key());
      if (field != nullptr)
        has_changed |= rewrite_durations_in(field->message_type(), entry.value());
    }
  }
  return has_changed;
}

}  // namespace

std::optional<std::string> rewrite_go_durations(const google::protobuf::Descriptor& type,
                                                const std::string& json) {
  boost::system::error_code error;
  boost::json::value message = boost::json::parse(json, error);
  if (error || !rewrite_durations_in(&type, message)) return std::nullopt;
  return boost::json::serialize(message);
}

}  // namespace dkron::executor
