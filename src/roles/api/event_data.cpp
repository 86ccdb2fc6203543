#include "roles/api/event_data.h"

namespace dkron::api {

JsonWriter attempt_data(const std::string& job_name, std::int64_t group, std::uint32_t attempt,
                        const std::string& node) {
  auto data = JsonWriter::object();
  data.field("job_name", job_name)
      .field("group", std::to_string(group))
      .field("attempt", attempt)
      .field("node_name", node);
  return data;
}

}  // namespace dkron::api
