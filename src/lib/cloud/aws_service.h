// The endpoints and error responses of AWS services.
#pragma once

#include <string>

namespace dkron::cloud {

// The public endpoint of a service, such as "ec2".
std::string aws_service_url(const std::string& service, const std::string& region);

// Whether the text can be the name of a region, and so a part of a host name.
bool is_aws_region(const std::string& text);

// Returns "Code: message" from an XML error response, or an empty string.
std::string explain_aws_error(std::string_view xml);

}  // namespace dkron::cloud
