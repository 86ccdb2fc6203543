// Temporary credentials for an AWS role, from the Security Token Service (STS).
//
// Free functions; blocking, thread-safe.
#pragma once

#include <string>

#include "lib/cloud/aws_signature.h"
#include "lib/cloud/cloud.h"

namespace dkron::cloud {

// The credentials are valid for an hour.
Result<AwsCredentials> assume_aws_role(CloudSession* session, const AwsCredentials& own,
                                       const std::string& region, const std::string& role_arn);

// AWS_ENDPOINT_URL_STS, AWS_ENDPOINT_URL, or the region's endpoint.
std::string sts_url(const CloudSession& session, const std::string& region);

// Sends a request for this action of STS, and reads the credentials in the response.
Result<AwsCredentials> fetch_assumed_role(CloudSession* session, const CloudRequest& request,
                                          const std::string& action);

}  // namespace dkron::cloud
