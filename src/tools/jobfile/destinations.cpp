#include "tools/jobfile/destinations.h"

#include <algorithm>

#include "lib/base/text/ascii.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/tree.h"

namespace dkron::jobfile {
namespace {

bool is_default_of_destination(const codec::Node& field) {
  // An empty list of jobs is not the default: it selects only those that name the destination.
  if (field.key == "jobs") return field.children.size() == 1 && field.children.front().text == "*";
  if (field.key == "remind_after") return field.text == "0s";
  if (field.key == "disabled") return field.text == "false";
  return field.text.empty() && field.children.empty();
}

}  // namespace

Result<alerts::DestinationRequest> read_destination(const std::string& name,
                                                    const codec::JsonValue& entry) {
  codec::Node map = tree_of_json(entry);
  std::erase_if(map.children, [](const codec::Node& field) {
    const std::string key = ascii_lower(field.key);
    return key == "kind" || key == "name" || key == "$schema" || key.starts_with("x-");
  });
  return alerts::parse_destination(name, to_compact_json(map));
}

codec::Node canonical_destination(const store::Destination& row) {
  auto json = JsonWriter::object();
  json.field("kind", "destination");
  alerts::write_settings(json, row);
  const std::string text = json.take();
  codec::Node map = tree_of_json(codec::JsonValue(text));
  std::erase_if(map.children, is_default_of_destination);
  for (codec::Node& field : map.children) {
    if (field.key == "remind_after") field.text = short_duration(field.text);
  }
  return map;
}

bool has_same_settings(const store::Destination& a, const store::Destination& b) {
  return to_compact_json(canonical_destination(a)) == to_compact_json(canonical_destination(b));
}

std::string destination_request_body(const alerts::DestinationRequest& request) {
  auto json = JsonWriter::object();
  alerts::write_settings(json, request.row);
  if (request.address)
    json.field("url", request.address->url()).field_if_set("key", request.address->key());
  return json.take();
}

}  // namespace dkron::jobfile
