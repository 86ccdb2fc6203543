// Who asks AWS, and where: credentials and the region, from the places that AWS's own programs
// know.
//
// Free functions; blocking, thread-safe. Everything found is a secret of the session from then on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/cloud/aws_signature.h"
#include "lib/cloud/cloud.h"

namespace dkron::cloud {

// The first that there are of: the keys access_key_id, secret_access_key and session_token; the
// variables AWS_ACCESS_KEY_ID and so on; a web identity (IRSA); the profile AWS_PROFILE of
// AWS_SHARED_CREDENTIALS_FILE (`default` of ~/.aws/credentials); those of the container (ECS, EKS);
// the role of the instance.
// A source that was asked for and is broken is an error, lest another identity is taken.
Result<AwsCredentials> find_aws_credentials(CloudSession* session, const std::string& region);

// The key `region`, AWS_REGION, AWS_DEFAULT_REGION, else the region of this instance.
Result<std::string> find_aws_region(CloudSession* session);

// The credentials of a profile in the text of such a file; nothing when it has none.
std::optional<AwsCredentials> read_aws_profile(std::string_view text, std::string_view profile);

// Where a container gets its credentials; "" outside of one. Plain http is for this machine only:
// InvalidArgument for another host.
Result<std::string> aws_container_url(const CloudSession& session);

// What the services of containers and instances answer. Corrupt without both keys.
Result<AwsCredentials> parse_aws_credentials(std::string_view json);

}  // namespace dkron::cloud
