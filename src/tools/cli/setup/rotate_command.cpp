// `dkron rotate`: starts a rotation over the REST API, and follows it. The leader does the work.
#include <poll.h>

#include <boost/json.hpp>
#include <cstdio>
#include <utility>

#include "coordination/trust/credential_store.h"
#include "lib/base/clock.h"
#include "lib/base/scratch.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/contexts.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr int kRotationPollMs = 250;
constexpr std::array kRotationOptions{
    kApiAddr,
    Option{"prepare", Type::Bool, "",
           "Distribute the new key, but do not use it until the command is run without this flag"},
    Option{"timeout", Type::Duration, "5m",
           "How long to wait. The rotation continues afterwards."}};

// Calls the routes below /v1/credentials, and trusts the CAs that they return.
class CredentialsClient {
 public:
  explicit CredentialsClient(const Flags& flags)
      : client_(client_of(flags)), given_file_(client_.trusted_file()) {}

  // Unavailable: the request may succeed later.
  Result<json::object> call(const std::string& method, const std::string& path = "") {
    DK_ASSIGN(const auto response, client_.ask(method, "/v1/credentials" + path));
    if (!ApiClient::is_success(response)) {
      return ApiClient::failure(
          response, response.status >= 500 ? ErrorCode::Unavailable : ErrorCode::Internal);
    }
    DK_ASSIGN(auto status, object_from(response.body));
    if (!status.contains("keys"))
      return fail(ErrorCode::Corrupt, "the server's response has no keys");
    DK_TRY(follow(text_of(status, "ca_certificates")));
    return status;
  }

 private:
  Result<void> follow(const std::string& authorities) {
    if (given_file_.empty() || authorities.empty() || authorities == trusted_) return {};
    if (!scratch_) {
      DK_ASSIGN(scratch_, Scratch::make());
      DK_ASSIGN(trusted_, read_file(given_file_, trust::kCredentialFileLimitBytes));
    }
    const Path file = scratch_->path() / "ca.pem";
    DK_TRY(write_file(file, authorities));
    client_.set_trusted_file(file);
    // The API may have a certificate from another CA, which must then stay trusted.
    if (client_.ask("GET", "/health/live", {}, ApiClient::kProbeTimeout)) {
      trusted_ = authorities;
    } else {
      if (!trusted_.contains(authorities)) trusted_ += "\n" + authorities;
      DK_TRY(write_file(file, trusted_));
    }
    if (context_ca_file(current_context_name()).value_or(Path()) != given_file_) return {};
    return write_file_durably(given_file_, trusted_);
  }

  ApiClient client_;
  Path given_file_;
  std::unique_ptr<Scratch> scratch_;
  std::string trusted_;
};

std::string key_field(const json::object& status, const std::string& kind, std::string_view field) {
  const json::object* key = codec::find_object(codec::find_object(&status, "keys"), kind);
  return key != nullptr ? text_of(*key, field) : "";
}

std::string awaited_nodes(const json::object& status) {
  return joined(array_in(status, "waiting_for"), ", ", [](const json::value& name) {
    return name.is_string() ? std::string(name.get_string()) : "?";
  });
}

std::string kit_reminder(const json::object& status) {
  const json::object* kit = codec::find_object(&status, "recovery_kit");
  if (kit == nullptr || is_true(*kit, "confirmed")) return "";
  return "Save the current recovery kit: run `dkron recovery-kit save FILE` on a server.";
}

Result<json::object> await_rotation(CredentialsClient& client, const std::string& kind,
                                    const json::object& started, const std::string& goal,
                                    Duration timeout) {
  const Duration start = system_clock().steady();
  std::string shown;
  for (Result<json::object> status = started;; status = client.call("GET")) {
    if (!status && status.error().code != ErrorCode::Unavailable) return status;
    std::string obstacle = status ? "the server reports another key" : status.error().message;
    // After a failover, the server may still report the previous key as complete.
    if (status && key_field(*status, kind, "id") == key_field(started, kind, "id")) {
      const std::string stage = key_field(*status, kind, "stage");
      const std::string nodes = awaited_nodes(*status);
      if (stage == goal && nodes.empty()) return status;
      obstacle = "waiting for " + (nodes.empty() ? "the leader" : nodes);
      if (std::exchange(shown, stage) != stage)
        print_line(joined(
            std::array<std::string, 3>{kind, stage == "complete" ? "retiring the old key" : stage,
                                       obstacle},
            ": "));
      std::fflush(stdout);
    }
    if (system_clock().steady() - start >= timeout) {
      return fail(ErrorCode::Unavailable,
                  "the rotation has not finished: " + obstacle +
                      ". It continues by itself; see `dkron rotate status`",
                  status ? ErrorDetail() : status.error().detail);
    }
    ::poll(nullptr, 0, kRotationPollMs);
  }
}

Result<Reply> rotate_cluster_key(const Flags& flags, const std::string& kind) {
  DK_ASSIGN(const Duration timeout, config::read_duration(flags.get("timeout", kRotationOptions)));
  if (timeout <= Duration(0)) return usage_error("--timeout must be positive");
  CredentialsClient client(flags);
  const std::string path = "/rotate/" + kind;
  // A new CA is not used before this client has stored it, so an interruption cannot lock it out.
  const bool holds = flags.is_on("prepare");
  DK_ASSIGN(auto status,
            client.call("POST", holds || kind == "ca" ? path + "?prepare=true" : path));
  const bool is_prepared = key_field(status, kind, "stage") == "prepared";
  if (is_prepared && !holds) {
    DK_ASSIGN(status, client.call("POST", path));
  }
  const bool stops_early = holds && is_prepared;
  DK_ASSIGN(status,
            await_rotation(client, kind, status, stops_early ? "prepared" : "complete", timeout));
  print_line(stops_early ? "The new key is prepared. To use it, run `dkron rotate " + kind + "`."
                         : "The rotation is complete.");
  if (kind == "ca")
    print_line(
        "Clients with their own copy of the CA need the new ca.pem from a node's credentials-dir.");
  return Reply{.data = status, .text = kit_reminder(status)};
}

constexpr Column kRotationColumns[] = {{"KEY", "+kind"}, {"STAGE", "stage"}, {"ID", "id"}};
constexpr Table kRotationTable{"KeyRotation", kRotationColumns};

Result<Reply> show_rotations(const Flags& flags) {
  DK_ASSIGN(const auto status, CredentialsClient(flags).call("GET"));
  json::array rows;
  for (const char* kind : trust::kKindNames) {
    const json::object* key = codec::find_object(codec::find_object(&status, "keys"), kind);
    rows.emplace_back(key != nullptr ? *key : json::object()).get_object()["+kind"] = kind;
  }
  const std::string nodes = awaited_nodes(status);
  return Reply{.data = status,
               .text = (nodes.empty() ? "" : "Waiting for " + nodes + ".\n") + kit_reminder(status),
               .table = &kRotationTable,
               .rows = std::move(rows)};
}

Command rotation_of(const std::string& kind, const std::string& summary) {
  return {kind,
          summary,
          summary + ".\nIf a rotation of this key is unfinished, the command continues that one.",
          "",
          kRotationOptions,
          [kind](const Flags& flags) { return rotate_cluster_key(flags, kind); },
          {}};
}

}  // namespace

Command rotate_command() {
  Command group;
  group.name = "rotate";
  group.summary = "Replace the CA, the gossip key or the secrets key of a running cluster";
  group.is_ours = true;
  group.commands = {
      rotation_of("ca", "Replace the CA and every node's certificate"),
      rotation_of("gossip-key", "Replace the gossip key"),
      rotation_of("secrets-key", "Replace the secrets key and encrypt the secrets again"),
      {"status", "Show the stage of each key, and update the context's CA", "", "", kPlainOptions,
       show_rotations, summary_with(kRotationTable)}};
  return group;
}

}  // namespace dkron::cli
