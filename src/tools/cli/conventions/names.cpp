#include "tools/cli/conventions/names.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/archive/verify.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "tools/cli/access/acl_calls.h"
#include "tools/cli/cluster/raft_calls.h"
#include "tools/cli/contexts.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

using KnownNames = std::vector<KnownName>;

// A larger snapshot takes too long to read for a suggestion.
constexpr std::uintmax_t kNamedSnapshotLimitBytes = std::uintmax_t{64} * 1024 * 1024;

struct NameSource {
  NameKind kind;
  const char* noun;
  const char* path = nullptr;  // Null if the names do not come from a REST list.
  const char* name_field = "name";
  const char* list_field = nullptr;  // Null if the response is the list.
};

constexpr NameSource kNameSources[] = {
    {NameKind::Job, "job", "/v1/jobs"},
    {NameKind::Pool, "pool", "/v1/pools"},
    {NameKind::Destination, "destination", "/v1/destinations"},
    {NameKind::Silence, "silence", "/v1/silences", "id"},
    {NameKind::Node, "node", "/v1/members", "Name"},
    {NameKind::Peer, "server"},
    {NameKind::Calendar, "calendar", "/v1/calendars"},
    {NameKind::Secret, "secret", "/v1/secrets"},
    {NameKind::Policy, "policy"},
    {NameKind::Token, "token"},
    {NameKind::JoinToken, "join token", "/v1/join-tokens", "id"},
    {NameKind::Plugin, "plugin", "/v1/plugins"},
    {NameKind::Region, "region", "/v1/regions", "name", "regions"},
    {NameKind::FencedServer, "server", "/v1/recovery", "name", "fenced_servers"},
    {NameKind::Context, "context"},
    {NameKind::SavedJob, "job"},
    {NameKind::SavedCalendar, "calendar"}};

const NameSource& name_source(NameKind kind) {
  const NameSource* source = std::ranges::find(kNameSources, kind, &NameSource::kind);
  DK_ASSERT(source != std::end(kNameSources));
  return *source;
}

Result<json::array> fetch_named_entries(const Flags& flags, const NameSource& source,
                                        const std::string& query, Duration timeout) {
  DK_ASSERT(source.path != nullptr);
  const auto body = client_of(flags).call("GET", source.path + query, {}, timeout);
  if (source.list_field == nullptr) return array_from(body);
  DK_ASSIGN(const auto response, object_from(body));
  return array_in(response, source.list_field);
}

Result<KnownNames> fetch_listed_names(const Flags& flags, NameKind kind,
                                      const std::string& query = {}) {
  const NameSource& source = name_source(kind);
  DK_ASSIGN(const auto entries, fetch_named_entries(flags, source, query, kNameTimeout));
  KnownNames names;
  for (const json::value& value : entries) {
    if (const json::object* entry = value.if_object())
      names.push_back(
          {text_of(*entry, source.name_field), kind == NameKind::Job ? job_trigger(*entry) : ""});
  }
  return names;
}

Result<KnownNames> read_saved_names(const Flags& flags, std::string_view key_prefix) {
  KnownNames names;
  if (flags.positional.empty()) return names;
  std::error_code error;
  if (std::filesystem::file_size(flags.positional[0], error) > kNamedSnapshotLimitBytes || error)
    return names;
  DK_TRY(archive::decode(flags.positional[0], [&](const archive::Row& row) {
    if (row.key.starts_with(key_prefix))
      names.push_back({std::string(row.key.substr(key_prefix.size()))});
  }));
  return names;
}

}  // namespace

std::string noun_of(NameKind kind) {
  return name_source(kind).noun;
}

Result<KnownNames> list_names(const Found& found, const Flags& flags, NameKind kind,
                              std::string_view part) {
  // A command that calls an RPC port has no API address, and there it can only list the servers.
  if (kind == NameKind::Node && found.has_option("rpc-addr") && !raft_uses_api(flags))
    kind = NameKind::Peer;
  KnownNames names;
  switch (kind) {
    case NameKind::Job:
      return fetch_listed_names(
          flags, kind,
          "?_start=0&_end=" + std::to_string(kJobNameLimit) + "&q=" + net::encode_segment(part));
    case NameKind::Peer: {
      DK_ASSIGN(const auto configuration, fetch_raft_configuration(flags));
      for (const auto& server : configuration.servers) names.push_back({server.id, server.address});
      return names;
    }
    case NameKind::Policy: {
      DK_ASSIGN(const auto policies, fetch_policies(flags));
      for (const AclPolicy& policy : policies) names.push_back({policy.name()});
      return names;
    }
    case NameKind::Token: {
      DK_ASSIGN(const auto tokens, fetch_tokens(flags));
      for (const AclToken& token : tokens) names.push_back({token.accessor(), token.name()});
      return names;
    }
    case NameKind::Context:
      for (const std::string& name : context_names()) names.push_back({name});
      return names;
    case NameKind::SavedJob: return read_saved_names(flags, "j/");
    case NameKind::SavedCalendar: return read_saved_names(flags, "c/");
    default: return fetch_listed_names(flags, kind);
  }
}

Result<bool> name_exists(const Found& found, const Flags& flags, NameKind kind,
                         const std::string& name) {
  DK_ASSIGN(const auto names,
            kind == NameKind::Job
                ? fetch_listed_names(flags, kind, "?id=" + net::encode_query(name))
                : list_names(found, flags, kind));
  return std::ranges::contains(names, name, &KnownName::name);
}

Command get_entry_command(NameKind kind, std::string summary, const char* operand) {
  const auto run = [kind](const Flags& flags) -> Result<Reply> {
    const NameSource& source = name_source(kind);
    const std::string& name = flags.positional.front();
    DK_ASSIGN(const auto entries, fetch_named_entries(flags, source, "", seconds(30)));
    for (const json::value& entry : entries) {
      if (!entry.is_object() || text_of(entry.get_object(), source.name_field) != name) continue;
      return Reply{.body = model::pretty(json::serialize(entry))};
    }
    return fail(ErrorCode::NotFound, noun_of(kind) + " " + name + " not found");
  };
  const std::string if_missing = "expected exactly one " + noun_of(kind);
  return {"get", std::move(summary), "", {operand, if_missing.c_str()}, kPlainOptions,
          run,   document_output()};
}

}  // namespace dkron::cli
