#include "tools/cli/cluster/raft_calls.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>

#include "lib/base/log.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/rpc_call.h"

namespace dkron::cli {
namespace {

Result<ApiClient> open_raft_client(const Flags& flags) {
  log::configure({log::Level::Info, log::Format::Text, {}});
  ApiClient client = client_of(flags);
  const bool uses_tls = std::ranges::any_of(
      client.base_urls(), [](const std::string& url) { return url.starts_with("https://"); });
  for (const std::string flag : {"cert-file", "key-file", "trusted-ca-file"}) {
    if (flags.has(flag) && !uses_tls)
      return usage_error("--" + flag + " requires an --api-addr that starts with https://");
  }
  return client;
}

std::string shown_servers(const ApiClient& client) {
  std::string text;
  for (const std::string& url : client.base_urls())
    text += (text.empty() ? "" : ",") + without_credentials(url);
  return text;
}

std::string force_query(bool force) {
  return force ? "?force=true" : "";
}

Result<void> send_cluster_change(const ApiClient& client, const std::string& method,
                                 const std::string& path) {
  DK_ASSIGN(const auto response, client.ask(method, path));
  if (ApiClient::is_success(response)) return {};
  if (response.status == 405 || response.body == "404 page not found") {
    return fail(ErrorCode::Unsupported, "the server at " + without_credentials(client.base_url()) +
                                            " does not support " + method + " " + path +
                                            ". Upgrade it, or use --rpc-addr");
  }
  const std::string text = ApiClient::error_text(response);
  const ErrorDetail detail = ApiClient::detail_of(response);
  const std::string hint(unknown_peer_hint(detail));
  return fail(ErrorCode::Internal, hint.empty() ? text : text + " (hint: " + hint + ")", detail);
}

model::RaftServer read_raft_server(const json::object& row) {
  model::RaftServer server;
  server.id = text_of(row, "id");
  server.node_name = text_of(row, "node");
  server.address = text_of(row, "address");
  server.is_leader = text_of(row, "state") == "leader";
  server.is_voter = is_true(row, "voter");
  server.member_status = text_of(row, "member_status");
  server.lag_entries = codec::find_count(row, "lag_entries");
  if (const auto contact_ms = codec::find_count(row, "last_contact_ms"))
    server.silent_for = milliseconds(static_cast<std::int64_t>(*contact_ms));
  return server;
}

// The inverse of model::to_json().
Result<model::RaftConfiguration> read_raft_configuration(const json::value& value) {
  const json::object* body = value.if_object();
  const json::value* servers = body == nullptr ? nullptr : body->if_contains("servers");
  if (servers == nullptr || !servers->is_array())
    return fail(ErrorCode::Corrupt, "the server's response has no list of servers");
  model::RaftConfiguration configuration;
  configuration.index = codec::find_count(*body, "index").value_or(0);
  configuration.answered_by = text_of(*body, "answered_by");
  configuration.why_no_leader = text_of(*body, "why_no_leader");
  for (const json::value& row : servers->get_array()) {
    if (row.is_object()) configuration.servers.push_back(read_raft_server(row.get_object()));
  }
  const json::value* recoveries = body->if_contains("recoveries");
  if (recoveries == nullptr || !recoveries->is_array()) return configuration;
  for (const json::value& text : recoveries->get_array()) {
    if (text.is_string()) configuration.recoveries.emplace_back(text.get_string());
  }
  return configuration;
}

}  // namespace

bool raft_uses_api(const Flags& flags) {
  if (uses_context(flags)) return !has_rpc_address(flags);
  return flags.has("api-addr") || (!api_address_variable().empty() && !has_rpc_address(flags));
}

Result<model::RaftConfiguration> fetch_raft_configuration(const Flags& flags) {
  if (!raft_uses_api(flags)) {
    return call_node<rpc::RaftConfiguration>(
        flags, "RaftGetConfiguration", [](rpc::Client& client, const std::string& to, auto done) {
          client.raft_configuration(to, std::move(done));
        });
  }
  DK_ASSIGN(const auto client, open_raft_client(flags));
  return client.call("GET", "/v1/peers").and_then(parse).and_then(read_raft_configuration);
}

Result<void> request_peer_removal(const Flags& flags, const std::string& id, bool force) {
  const auto announce = [&id](const std::string& address) {
    log::info("Removing peer", {{"peer", id}, {"server_addr", address}});
  };
  if (!raft_uses_api(flags)) {
    return call_node<void>(flags, "RaftRemovePeerByID",
                           [&](rpc::Client& client, const std::string& to, auto done) {
                             announce(to);
                             client.remove_peer(to, id, force, std::move(done));
                           });
  }
  DK_ASSIGN(const auto client, open_raft_client(flags));
  announce(shown_servers(client));
  return send_cluster_change(client, "DELETE",
                             "/v1/peers/" + net::encode_segment(id) + force_query(force));
}

Result<void> request_leadership_transfer(const Flags& flags, const std::string& to) {
  if (!raft_uses_api(flags)) {
    return call_node<void>(flags, kPlainErrors,
                           [&](rpc::Client& client, const std::string& address, auto done) {
                             client.transfer_leadership(address, to, std::move(done));
                           });
  }
  DK_ASSIGN(const auto client, open_raft_client(flags));
  const std::string query = to.empty() ? "" : "?to=" + net::encode_query(to);
  return send_cluster_change(client, "POST", "/v1/leader/transfer" + query);
}

Result<void> request_node_removal(const Flags& flags, const std::string& node, bool force) {
  const auto announce = [&node](const std::string& address) {
    log::info("Removing failed node " + node, {{"server_addr", address}});
  };
  if (!raft_uses_api(flags)) {
    return call_node<void>(flags, kPlainErrors,
                           [&](rpc::Client& client, const std::string& to, auto done) {
                             announce(to);
                             client.force_leave(to, node, force, std::move(done));
                           });
  }
  DK_ASSIGN(const auto client, open_raft_client(flags));
  announce(shown_servers(client));
  return send_cluster_change(client, "DELETE",
                             "/v1/members/" + net::encode_segment(node) + force_query(force));
}

Result<std::string> request_leave(const Flags& flags, bool force) {
  std::string target;
  const auto announce = [&target](const std::string& address) {
    target = address;
    log::info("Asking the node to leave the cluster", {{"server_addr", address}});
  };
  Result<void> left;
  if (flags.has("api-addr")) {
    DK_ASSIGN(const auto client, open_raft_client(flags));
    if (client.base_urls().size() > 1) {
      return usage_error(
          "--api-addr lists several servers, so it is unclear which one should leave. Give only "
          "the address of that server, or remove a failed node with --node NAME");
    }
    announce(shown_servers(client));
    left = send_cluster_change(client, "POST", "/v1/leave" + force_query(force));
  } else if (flags.has("context")) {
    return usage_error(
        "--context does not say which node should leave. Add --api-addr with the address of that "
        "server, or remove a failed node with --node NAME");
  } else {
    if (raft_uses_api(flags)) {
      std::fprintf(stderr, "warning: ignoring %s: without an address, the local node leaves\n",
                   uses_context(flags) ? "the context" : "DKRON_API_ADDR");
    }
    left =
        call_node<void>(flags, "Leave", [&](rpc::Client& client, const std::string& to, auto done) {
          announce(to);
          client.leave(to, force, std::move(done));
        });
  }
  if (!left) return fail(left.error());
  return target;
}

}  // namespace dkron::cli
