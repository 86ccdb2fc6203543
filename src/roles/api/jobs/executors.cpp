// The executors of this server and their settings, for forms and reference pages.
#include <boost/json.hpp>

#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

boost::json::object describe_executor(const executor::Descriptor& descriptor) {
  boost::json::array settings;
  for (const executor::Setting& setting : descriptor.settings) {
    settings.push_back(boost::json::object{{"name", setting.name},
                                           {"label", setting.label},
                                           {"type", to_string(setting.type)},
                                           {"use", to_string(setting.use)},
                                           {"description", setting.description},
                                           {"default", setting.default_value},
                                           {"secret", setting.is_secret}});
  }
  return {{"name", descriptor.name}, {"settings", std::move(settings)}};
}

void get_executors(const Services& services, const ExchangePtr& exchange) {
  boost::json::array all;
  for (const executor::Descriptor* descriptor : services.executors.descriptors())
    all.push_back(describe_executor(*descriptor));
  exchange->json(200, boost::json::serialize(all));
}

// Dkron's form converts each string to its property's type, and saves any default into the job. So
// the types are real ones, and there are no defaults.
boost::json::object executor_schema(const executor::Descriptor& descriptor) {
  using Type = executor::Setting::Type;
  boost::json::object properties;
  boost::json::array required;
  for (const executor::Setting& setting : descriptor.settings) {
    const char* type = setting.type == Type::Boolean   ? "boolean"
                       : setting.type == Type::Integer ? "integer"
                                                       : "string";
    properties[setting.name] = boost::json::object{
        {"type", type}, {"title", setting.label}, {"description", setting.description}};
    if (setting.use == executor::Setting::Use::Required) required.emplace_back(setting.name);
  }
  return {
      {"type", "object"}, {"properties", std::move(properties)}, {"required", std::move(required)}};
}

void get_executor_schemas(const Services& services, const ExchangePtr& exchange) {
  boost::json::array all;
  for (const executor::Descriptor* descriptor : services.executors.descriptors()) {
    boost::json::object entry{{"id", descriptor->name}, {"name", descriptor->name}};
    if (!descriptor->settings.empty()) entry["schema"] = executor_schema(*descriptor);
    all.push_back(std::move(entry));
  }
  exchange->json(200, boost::json::serialize(all));
}

}  // namespace

void add_executor_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/executors", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_executors));
  router.add(net::Method::Get, "/v1/plugins/executors", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_executor_schemas));
}

}  // namespace dkron::api
