#include "roles/api/cluster/gossip_key.h"

#include <boost/json.hpp>

namespace dkron::api {

namespace json = boost::json;

Result<std::string> read_gossip_key(std::string_view body) {
  json::error_code error;
  const json::value value = json::parse(body, error);
  const json::object* object = error ? nullptr : value.if_object();
  if (object != nullptr) {
    for (const char* name : {"key", "Key"}) {
      const json::value* key = object->if_contains(name);
      if (key != nullptr && key->is_string() && !key->as_string().empty()) {
        return std::string(key->as_string());
      }
    }
  }
  return fail(ErrorCode::InvalidArgument, "the body must be {\"key\": \"<Base64>\"}");
}

}  // namespace dkron::api
