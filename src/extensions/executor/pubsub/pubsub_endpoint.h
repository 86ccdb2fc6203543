// Where a gcppubsub run sends its request, and whether that server gets an access token.
//
// Every credential belongs to the node, including a file that the job names. A token therefore goes
// only to Google over HTTPS, or to the endpoint in the node's environment. Otherwise the author of
// a job could collect it. Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "lib/cloud/cloud.h"

namespace dkron::executor {

inline constexpr const char* kPubSubEndpointVariable = "CLOUDSDK_API_ENDPOINT_OVERRIDES_PUBSUB";

struct PubSubEndpoint {
  enum class Kind {
    Trusted,   // The only kind that gets a token.
    Emulator,  // From PUBSUB_EMULATOR_HOST.
    JobOnly,   // Only the job names it.
  };

  std::string origin;  // Such as "https://pubsub.googleapis.com".
  Kind kind = Kind::JobOnly;
};

// The first that is set of: PUBSUB_EMULATOR_HOST, so that a test node never publishes to
// production; the job's `endpoint`; kPubSubEndpointVariable; Google's global endpoint.
Result<PubSubEndpoint> choose_pubsub_endpoint(std::string_view job_endpoint,
                                              const cloud::Environment& environment);

// Why an endpoint of the kind JobOnly gets no token, and how to change that.
std::string explain_untrusted_pubsub_endpoint();

}  // namespace dkron::executor
