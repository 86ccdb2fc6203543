// The gRPC methods, each with its handler and with the rule for who may call it.
//
// Servers may call every method. A client is checked as for the REST route that does the same. The
// server does not start unless every method of a service has a row. Constants, thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "coordination/rpc/server/handlers.h"
#include "domain/auth/audit_record.h"
#include "domain/auth/authorize.h"

namespace dkron::rpc {

struct MethodRule {
  enum class Callers : std::uint8_t {
    Servers,
    AgentForItself,  // Also an agent whose name is the request's target.
    Clients,         // Also clients that `route` allows.
    AgentsAndClients,
    ClientsAndOwnAgent,  // An agent's certificate is valid only at that agent.
  };
  // Gives the job, node or other thing that the request names; empty if the request is invalid.
  using ReadTarget = std::string (*)(const grpc::ByteBuffer& request);

  Callers callers;
  ReadTarget read_target = nullptr;
  auth::Rule route = auth::kAdmin;
  auth::Verb verb = auth::Verb::Read;
  std::string_view path{};                             // "{}" stands for the target.
  auth::AuditKind audit_kind = auth::AuditKind::Read;  // Reads are recorded only if denied.
  bool is_called_by_dkron4_agents = false;
  // Finds, on gRPC's thread, a client's request that is too large for the main loop to decode.
  Result<void> (*check_size)(const grpc::ByteBuffer& request) = nullptr;
};

struct MethodRow {
  using Handler = void (Handlers::*)(const CallPtr&, const grpc::ByteBuffer&) const;
  constexpr MethodRow(const char* method, Handler on_call, const MethodRule& access)
      : name(method), handler(on_call), rule(access) {}

  const char* name;
  Handler handler;  // Null for AgentRun, which streams.
  MethodRule rule;
};

// For both families of each service. The older Dkron service has no DeleteExecutions.
std::span<const MethodRow> dkron_methods();
std::span<const MethodRow> pro_methods();
std::span<const MethodRow> cluster_methods();
const MethodRow& agent_run_method();
const MethodRow& dispatch_method();

}  // namespace dkron::rpc
