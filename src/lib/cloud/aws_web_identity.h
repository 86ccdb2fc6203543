// Exchanges a web identity token for AWS credentials (STS AssumeRoleWithWebIdentity), which is how
// a pod on EKS gets the role of its service account (IRSA).
//
// Free functions; blocking, thread-safe.
#pragma once

#include <optional>
#include <string>

#include "lib/cloud/aws_signature.h"
#include "lib/cloud/cloud.h"

namespace dkron::cloud {

// Nothing if AWS_WEB_IDENTITY_TOKEN_FILE is not set. The file is read at every call, because
// Kubernetes replaces the token.
Result<std::optional<AwsCredentials>> assume_web_identity(CloudSession* session,
                                                          const std::string& region);

}  // namespace dkron::cloud
