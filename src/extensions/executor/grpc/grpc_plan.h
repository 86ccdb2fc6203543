// What the settings of a grpc job say, read and checked. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "extensions/executor/executor.h"

namespace dkron::executor {

inline constexpr std::size_t kGrpcMetadataLimitBytes = std::size_t{64} << 10;
inline constexpr std::size_t kGrpcDepthLimit = 64;  // Of nested messages.
inline constexpr std::string_view kGrpcIdempotencyKey = "idempotency-key";

// Names are in lower case, and the values of -bin names are decoded.
using GrpcMetadata = std::vector<std::pair<std::string, std::string>>;

struct GrpcServer {
  std::string address;  // HOST:PORT.
  bool uses_tls = false;
  bool skips_verification = false;
  // Empty values are not used.
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
};

struct GrpcPlan {
  GrpcServer server;
  std::string service;  // With its package.
  std::string method;
  std::string protoset;               // Empty: use reflection.
  std::vector<std::string> requests;  // One JSON text per message.
  bool has_secret_body = false;
  GrpcMetadata metadata;
  std::vector<int> expected_codes;
  std::string expected_body;
  std::vector<std::string> hidden;  // The parts of secrets that a server may echo.

  // Dkron 4 begins every error about the schema or the request like this.
  const char* error_prefix() const {
    return protoset.empty() ? "Failed querying reflection server: " : "";
  }
};

Result<GrpcPlan> plan_grpc(const RunContext& context);

// See Descriptor::warnings and Descriptor::simplify.
std::vector<std::string> grpc_warnings(const Config& config);
void simplify_grpc_settings(Config* config);

// As Go writes it: "NotFound", or "Code(17)".
std::string grpc_code_name(int code);

}  // namespace dkron::executor
