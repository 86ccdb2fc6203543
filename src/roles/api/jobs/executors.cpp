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

}  // namespace

void add_executor_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/executors", auth::on_some_jobs(auth::Capability::Read),
             loop_handler(services, get_executors));
}

}  // namespace dkron::api
