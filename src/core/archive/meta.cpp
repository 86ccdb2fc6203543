#include "core/archive/meta.h"

#include <boost/json.hpp>
#include <charconv>

#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/codec/json_fields.h"

namespace dkron::archive {
namespace {

namespace json = boost::json;

constexpr std::size_t kServersLimit = 1'000;

std::unexpected<Error> unreadable(const std::string& why) {
  return fail(ErrorCode::Corrupt, "meta.json " + why);
}

// Numbers above 2^53 are written as texts.
bool read_number(const json::object& object, std::string_view name, std::uint64_t* number) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr) return false;
  if (value->is_int64() && value->as_int64() >= 0) {
    *number = static_cast<std::uint64_t>(value->as_int64());
    return true;
  }
  if (!value->is_string()) return false;
  const auto& text = value->as_string();
  const auto [end, error] = std::from_chars(text.begin(), text.end(), *number);
  return error == std::errc() && end == text.end();
}

Result<std::vector<raft::Server>> read_servers(const json::object& object) {
  const json::value* value = object.if_contains("servers");
  if (value == nullptr || !value->is_array() || value->get_array().size() > kServersLimit) {
    return unreadable("lists no servers");
  }
  std::vector<raft::Server> servers;
  for (const json::value& item : value->get_array()) {
    if (!item.is_object()) return unreadable("lists a server that is not a JSON object");
    const json::object& entry = item.get_object();
    raft::Server server;
    server.node_name = codec::string_of(entry, "id");
    server.id = raft::server_id(server.node_name);
    server.address = codec::string_of(entry, "address");
    const json::value* voter = entry.if_contains("voter");
    server.is_voter = voter != nullptr && voter->is_bool() && voter->get_bool();
    servers.push_back(std::move(server));
  }
  return servers;
}

}  // namespace

std::string to_json(const Meta& meta) {
  auto out = JsonWriter::object();
  out.field("format", meta.format).field("version", meta.version);
  out.field("cluster_id", std::to_string(meta.cluster_id)).field("time", meta.time);
  out.field_if_set("region", meta.region);
  if (meta.tenure != 0) out.field("tenure", std::to_string(meta.tenure));
  if (meta.key_generation != 0) out.field("key_generation", std::to_string(meta.key_generation));
  if (meta.tenure != 0) {
    out.key("earlier_tenures").begin_object();
    for (const auto& [id, index] : meta.earlier_tenures) out.field(std::to_string(id), index);
    out.end().field("written_by", meta.written_by);
  }
  out.field_if_set("restrictions", meta.restrictions);
  out.field("index", meta.index).field("term", meta.term);
  out.field("jobs", meta.jobs).field("executions", meta.executions);
  out.key("servers").begin_array();
  for (const raft::Server& server : meta.servers) {
    out.begin_object().field("id", server.node_name).field("address", server.address);
    out.field("voter", server.is_voter).end();
  }
  return out.take();
}

Result<Meta> parse_meta(std::string_view text) {
  json::error_code error;
  const json::value value = json::parse(text, error);
  if (error || !value.is_object()) return unreadable("is not a JSON object");
  const json::object& object = value.get_object();
  Meta meta;
  std::uint64_t format = 0;
  if (!read_number(object, "format", &format) || format == 0)
    return unreadable("has no valid format field");
  if (format > kFormat) {
    return fail(ErrorCode::Unsupported, "the snapshot has format " + std::to_string(format) +
                                            ", but this version of dkron reads format " +
                                            std::to_string(kFormat) +
                                            ". Use a newer version of dkron");
  }
  for (const auto& [name, number] :
       {std::pair("cluster_id", &meta.cluster_id), std::pair("index", &meta.index),
        std::pair("term", &meta.term), std::pair("jobs", &meta.jobs),
        std::pair("executions", &meta.executions)}) {
    if (!read_number(object, name, number))
      return unreadable(std::string("has no valid ") + name + " field");
  }
  const auto time = parse_rfc3339(codec::string_of(object, "time"));
  if (!time) return unreadable("has no valid time field");
  meta.time = *time;
  meta.version = codec::string_of(object, "version");
  meta.region = codec::string_of(object, "region");
  meta.restrictions = codec::string_of(object, "restrictions");
  read_number(object, "tenure", &meta.tenure);
  read_number(object, "key_generation", &meta.key_generation);
  meta.written_by = codec::string_of(object, "written_by");
  if (const json::object* earlier = codec::find_object(&object, "earlier_tenures")) {
    for (const auto& tenure : *earlier) {
      const auto id = leading_number<std::uint64_t>(tenure.key());
      read_number(*earlier, tenure.key(), &meta.earlier_tenures[id]);
    }
  }
  auto servers = read_servers(object);
  if (!servers) return fail(servers.error());
  meta.servers = std::move(*servers);
  return meta;
}

}  // namespace dkron::archive
