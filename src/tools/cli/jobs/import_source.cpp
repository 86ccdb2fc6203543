#include "tools/cli/jobs/import_source.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <functional>
#include <memory>
#include <utility>

#include "domain/model/jobs/job_json.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/text/json_writer.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/credentials.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/dkron4/data_directory.h"
#include "tools/migrate/source_address.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kExportLimitBytes = std::size_t{1024} * 1024 * 1024;
constexpr Duration kLeaderProbeTimeout = seconds(5);
constexpr Duration kLeaderCheckInterval = milliseconds(250);
constexpr Duration kLeaderChangeLimit = seconds(30);
constexpr std::size_t kSourceServersLimit = 16;

Result<ImportSource> open_data_directory(const Path& directory) {
  if (!dkron4::is_data_directory(directory)) {
    return fail(ErrorCode::NotFound,
                directory.string() + " is not a Dkron 4 data directory: raft/raft.db is missing");
  }
  auto contents = dkron4::read_data_directory(directory);
  if (!contents) return fail(contents.error());
  std::string servers;
  for (const dkron4::Server& server : contents->raft.servers)
    servers += (servers.empty() ? "" : ", ") + server.name + " (" + server.address + ")";
  print_line(directory.string() + " contains " + count_text(contents->jobs.size(), "job") +
             "; last log index: " + std::to_string(contents->raft.last_index) +
             "; servers: " + servers);
  for (const std::string& damage : contents->raft.damaged_snapshots)
    print_line("warning: skipped a damaged snapshot: " + damage);
  for (const std::string& job : contents->unreadable)
    print_line("warning: skipped unreadable " + job);
  auto list = JsonWriter::array();
  for (const auto& [name, job] : contents->jobs) list.value(RawJson{model::to_json(job)});
  return ImportSource{directory.string(), list.take(), {}, std::move(contents->executions)};
}

// The credentials for this cluster never go to the source.
ApiClient source_client(const std::string& address) {
  ApiClient client(address);
  if (const char* token = std::getenv("DKRON_SOURCE_TOKEN"); token != nullptr && *token != '\0') {
    client.set_authorization(
        [header = "Bearer " + std::string(token)](const std::string&) { return header; });
  }
  return client;
}

bool is_source_leader(const ApiClient& client) {
  return client.call("GET", "/v1/isleader", {}, kLeaderProbeTimeout).has_value();
}

// The address is only a guess, so it gets no credentials before it has given the leader's name.
bool is_member_at(const std::string& url, const std::string& member) {
  const auto value = parse(member);
  const auto response =
      ApiClient(without_credentials(url)).ask("GET", "/v1/isleader", {}, kLeaderProbeTimeout);
  return value && value->is_object() && response &&
         net::find_header(response->headers, "X-Whom") == text_of(value->get_object(), "Name");
}

Result<ApiClient> find_source_leader(const ApiClient& client) {
  for (const std::string& url : client.base_urls()) {
    if (ApiClient server = client.pinned_to(url); is_source_leader(server)) return server;
  }
  const auto leader = client.call("GET", "/v1/leader", {}, kLeaderProbeTimeout);
  const auto url = leader ? migrate::guess_leader_url(client.base_url(), *leader) : std::nullopt;
  if (!url) return fail(ErrorCode::Unavailable, "the source names no leader");
  if (ApiClient server = client.pinned_to(*url);
      is_member_at(*url, *leader) && is_source_leader(server))
    return server;
  return fail(ErrorCode::Unavailable,
              "the source's leader does not respond at " + without_credentials(*url));
}

Result<migrate::Response> to_response(Result<net::FetchResult> answer) {
  if (!answer) return fail(answer.error());
  std::string date(net::find_header(answer->headers, "Date"));
  if (ApiClient::is_success(*answer))
    return migrate::Response{answer->status, std::move(answer->body), std::move(date)};
  return migrate::Response{answer->status, ApiClient::error_text(*answer), std::move(date),
                           ApiClient::detail_of(*answer)};
}

// Sends each request to whichever server leads the source, because the others read stale jobs. All
// requests of a migration can be repeated.
class SourceLeader {
 public:
  SourceLeader(ApiClient given, ApiClient leader)
      : given_(std::move(given)), leader_(std::move(leader)) {
    // The server whose address was given may be the one that fails.
    const auto members = array_from(leader_.call("GET", "/v1/members", {}, kLeaderProbeTimeout));
    for (const json::value& member : members.value_or(json::array())) {
      const json::value* tags =
          member.is_object() ? member.get_object().if_contains("Tags") : nullptr;
      if (tags != nullptr && tags->is_object() && text_of(tags->get_object(), "server") == "true" &&
          servers_.size() < kSourceServersLimit)
        servers_.push_back(json::serialize(member));
    }
  }

  Result<migrate::Response> send(const std::string& method, const std::string& path,
                                 const std::string& body) {
    while (true) {
      const Duration now = system_clock().steady();
      if ((!lost_at_ && now - confirmed_at_ < kLeaderCheckInterval) || find_leader()) {
        auto answer = leader_.ask_for_list(method, path, body);
        if ((answer && answer->status < 500) || is_source_leader(leader_)) {
          lost_at_.reset();
          return to_response(std::move(answer));
        }
      }
      if (!lost_at_) lost_at_ = now;
      if (now - *lost_at_ >= kLeaderChangeLimit)
        return fail(ErrorCode::Unavailable, "the source has had no reachable leader for 30s");
      let_pass(kLeaderCheckInterval);
    }
  }

 private:
  bool find_leader() {
    if (!is_source_leader(leader_)) {
      auto found = find_source_leader(given_);
      for (auto server = servers_.begin(); !found && server != servers_.end(); ++server) {
        const auto url = migrate::guess_leader_url(leader_.base_url(), *server);
        if (url && is_member_at(*url, *server) && is_source_leader(given_.pinned_to(*url)))
          found = given_.pinned_to(*url);
      }
      if (!found) return false;
      leader_ = std::move(*found);
      print_line("The source's leader is now at " + without_credentials(leader_.base_url()));
    }
    confirmed_at_ = system_clock().steady();
    return true;
  }

  ApiClient given_;
  ApiClient leader_;
  std::vector<std::string> servers_;  // Entries of GET /v1/members.
  Duration confirmed_at_ = system_clock().steady();
  std::optional<Duration> lost_at_;
};

Result<std::string> list_source_jobs(const ApiClient& client) {
  auto list = client.get_list("/v1/jobs");
  if (list) return std::move(list->body);
  if (list.error().detail != ErrorDetail::CredentialsRefused) return fail(list.error());
  // The usual advice, which ends the message, names the credentials for this cluster.
  std::string why = list.error().message;
  why.resize(std::min(why.size(), why.rfind(kCredentialsAdvice)));
  return fail(list.error().code,
              why + "Set DKRON_SOURCE_TOKEN, or put USER:PASSWORD@ into the address");
}

Result<ImportSource> open_api(const std::string& address, bool needs_leader) {
  const ApiClient given = source_client(address);
  const auto leader = find_source_leader(given);
  const ApiClient& client = leader ? *leader : given;
  auto jobs = list_source_jobs(client);
  if (!jobs) return fail(jobs.error());
  if (!leader && needs_leader)
    return fail(leader.error().code, leader.error().message + "; give the leader's own address");
  if (!leader) {
    print_line("warning: " + leader.error().message +
               "; reading from a server that may lack the latest changes");
  } else if (leader->base_url() != given.base_urls().front()) {
    print_line("Reading from the source's leader at " + without_credentials(leader->base_url()));
  }
  ImportSource source{without_credentials(address), std::move(*jobs)};
  if (!leader) {
    source.cluster.emplace(cluster_behind("the source", given));
    return source;
  }
  source.cluster.emplace(
      "the source",
      std::bind_front(&SourceLeader::send, std::make_shared<SourceLeader>(given, *leader)),
      system_clock());
  return source;
}

}  // namespace

bool is_api_address(const std::string& source) {
  std::error_code error;
  return source.contains(':') && !std::filesystem::exists(source, error);
}

Result<ImportSource> open_import_source(const std::string& source, bool needs_leader) {
  if (is_api_address(source)) return open_api(migrate::api_address_of(source), needs_leader);
  std::error_code error;
  if (std::filesystem::is_directory(source, error)) return open_data_directory(source);
  auto text = read_file(source, kExportLimitBytes);
  if (!text) return fail(text.error());
  return ImportSource{source, std::move(*text)};
}

migrate::RestCluster cluster_behind(const std::string& label, ApiClient client) {
  auto send = [client = std::move(client)](const std::string& method, const std::string& path,
                                           std::string body) -> Result<migrate::Response> {
    return to_response(client.ask_for_list(method, path, std::move(body)));
  };
  return {label, std::move(send), system_clock()};
}

}  // namespace dkron::cli
