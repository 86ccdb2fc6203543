// The executors of this server and their settings, for forms and reference pages.
#include <string_view>
#include <vector>

#include "lib/base/text/json_writer.h"
#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

void write_executor(JsonWriter& json, const executor::Descriptor& descriptor) {
  json.begin_object().field("name", descriptor.name).key("settings").begin_array();
  for (const executor::Setting& setting : descriptor.settings) {
    json.begin_object().field("name", setting.name).field("label", setting.label);
    json.field("type", to_string(setting.type)).field("use", to_string(setting.use));
    json.field("description", setting.description).field("default", setting.default_value);
    json.field("secret", setting.is_secret).end();
  }
  json.end().end();
}

Reply get_executors(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::array();
  for (const executor::Descriptor* descriptor : services.executors.descriptors())
    write_executor(json, *descriptor);
  return Response::json(200, json.take());
}

// Dkron's form converts each string to its property's type, and saves any default into the job. So
// the types are real ones, and there are no defaults.
void write_executor_schema(JsonWriter& json, const executor::Descriptor& descriptor) {
  using Type = executor::Setting::Type;
  std::vector<std::string_view> required;
  json.begin_object().field("type", "object").key("properties").begin_object();
  for (const executor::Setting& setting : descriptor.settings) {
    const char* type = setting.type == Type::Boolean   ? "boolean"
                       : setting.type == Type::Integer ? "integer"
                                                       : "string";
    json.key(setting.name).begin_object().field("type", type).field("title", setting.label);
    json.field("description", setting.description).end();
    if (setting.use == executor::Setting::Use::Required) required.emplace_back(setting.name);
  }
  json.end().field("required", required).end();
}

Reply get_executor_schemas(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::array();
  for (const executor::Descriptor* descriptor : services.executors.descriptors()) {
    json.begin_object().field("id", descriptor->name).field("name", descriptor->name);
    if (!descriptor->settings.empty()) write_executor_schema(json.key("schema"), *descriptor);
    json.end();
  }
  return Response::json(200, json.take());
}

}  // namespace

void add_executor_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/executors", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_executors));
  router.add(net::Method::Get, "/v1/plugins/executors", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_executor_schemas));
}

}  // namespace dkron::api
