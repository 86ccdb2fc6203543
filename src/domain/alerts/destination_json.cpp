#include "domain/alerts/destination_json.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::alerts {
namespace {

constexpr std::string_view kSettingFields[] = {
    "name",   "format",       "url",          "key",      "jobs",
    "events", "min_severity", "remind_after", "template", "disabled"};
constexpr std::string_view kComputedFields[] = {
    "target", "sends", "encrypted", "open_incidents", "changed_at", "changed_by", "generated_key"};

const boost::json::value* find_set(const boost::json::object& fields, std::string_view name) {
  const boost::json::value* value = fields.if_contains(name);
  return value != nullptr && value->is_null() ? nullptr : value;
}

Result<void> read_text(const boost::json::object& fields, std::string_view name, std::string* to) {
  const boost::json::value* value = find_set(fields, name);
  if (value == nullptr) return {};
  if (!value->is_string()) return invalid(std::string(name) + " must be a string");
  *to = value->get_string();
  return {};
}

Result<void> read_list(const boost::json::object& fields, std::string_view name,
                       google::protobuf::RepeatedPtrField<std::string>* to) {
  const boost::json::value* value = find_set(fields, name);
  if (value == nullptr) return {};
  if (!value->is_array() ||
      !std::ranges::all_of(value->get_array(), &boost::json::value::is_string))
    return invalid(std::string(name) + " must be a list of strings");
  to->Clear();
  for (const boost::json::value& entry : value->get_array())
    to->Add(std::string(entry.get_string()));
  return {};
}

Result<void> check_field_names(const boost::json::object& fields) {
  for (const auto& field : fields) {
    const std::string_view name = field.key();
    if (std::ranges::count(kSettingFields, name) + std::ranges::count(kComputedFields, name) == 0)
      return invalid("unknown field " + go::quote(name.substr(0, 64)) + "; a destination has " +
                     joined(kSettingFields));
  }
  return {};
}

Result<void> read_settings(const boost::json::object& fields, store::Destination* row) {
  row->add_jobs("*");
  DK_TRY(read_list(fields, "jobs", row->mutable_jobs()));
  DK_TRY(read_list(fields, "events", row->mutable_events()));
  DK_TRY(read_text(fields, "format", row->mutable_format()));
  DK_TRY(read_text(fields, "min_severity", row->mutable_min_severity()));
  DK_TRY(read_text(fields, "template", row->mutable_body_template()));
  std::string reminder;
  DK_TRY(read_text(fields, "remind_after", &reminder));
  const auto length = parse_duration(reminder.empty() ? "0s" : reminder);
  if (!length) return invalid(R"(remind_after must be a duration, such as "4h")");
  row->set_remind_after_ns(length->count());
  const boost::json::value* disabled = find_set(fields, "disabled");
  if (disabled != nullptr && !disabled->is_bool()) return invalid("disabled must be true or false");
  row->set_disabled(disabled != nullptr && disabled->get_bool());
  return {};
}

}  // namespace

Result<DestinationRequest> parse_destination(const std::string& name, std::string_view json) {
  const auto fields = codec::parse_object(json);
  if (!fields) return invalid(R"(the body must be a JSON object, such as {"url": "https://..."})");
  DK_TRY(check_destination_name(name));
  DK_TRY(check_field_names(*fields));
  if (find_set(*fields, "name") != nullptr && codec::find_text(&*fields, "name") != name)
    return invalid("name in path and body differ");
  DestinationRequest request;
  store::Destination& row = request.row;
  row.set_name(name);
  DK_TRY(read_settings(*fields, &row));
  store::DestinationAddress address;
  DK_TRY(read_text(*fields, "url", address.mutable_url()));
  DK_TRY(read_text(*fields, "key", address.mutable_key()));
  if (address.ByteSizeLong() > 0) {
    if (row.format().empty())
      row.set_format(std::string(kFormatNames.at(std::size_t(detect_format(address.url())))));
    DK_ASSIGN(const Format format, parse_format(row.format()));
    if (address.url().empty() && format != Format::PagerDuty)
      return invalid("key requires url, because they are replaced together");
    request.has_default_url = address.url().empty();
    DK_ASSIGN(request.address, complete_address(format, std::move(address)));
  }
  store::Destination checked = row;
  if (checked.format().empty()) checked.set_format("webhook");  // It allows every option.
  DK_TRY(Destination::parse(std::move(checked)));
  return request;
}

void write_settings(JsonWriter& json, const store::Destination& row) {
  json.field("name", row.name()).field("format", row.format()).field("jobs", row.jobs());
  json.field("events", row.events()).field("min_severity", row.min_severity());
  json.field("remind_after", Duration(row.remind_after_ns()));
  json.field("template", row.body_template()).field("disabled", row.disabled());
}

}  // namespace dkron::alerts
