// provider=aws: the running instances of EC2 that have a tag, by DescribeInstances.
//
// Blocking; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "extensions/discovery/address_pages.h"
#include "lib/cloud/aws_service.h"

namespace dkron::discovery {

// provider=aws tag_key= tag_value= [region=] [addr_type=private_v4|public_v4|public_v6]
// [access_key_id= secret_access_key= [session_token=]] [endpoint=] [service=ec2].
// Credentials and region: aws_credentials.h. The API is at `endpoint`, AWS_ENDPOINT_URL_EC2,
// AWS_ENDPOINT_URL or where the region has it. ECS (service=ecs, ecs_cluster=, ecs_family=) is
// refused with a hint.
Result<Addresses> aws_provider(const Query& query);
Result<Addresses> find_aws_instances(const Query& query, const cloud::Environment& environment);

enum class AwsAddressType { PrivateV4, PublicV4, PublicV6 };

// The addresses in one answer: one of each running instance, all when they are PublicV6. Corrupt
// for what is no DescribeInstancesResponse.
Result<AddressPage> parse_aws_instances(std::string_view xml, AwsAddressType type,
                                        std::uint16_t port);

}  // namespace dkron::discovery
