#include "lib/cloud/aws_service.h"

#include <pugixml.hpp>

namespace dkron::cloud {

std::string aws_service_url(const std::string& service, const std::string& region) {
  return "https://" + service + "." + region + ".amazonaws.com" +
         (region.starts_with("cn-") ? ".cn" : "");
}

bool is_aws_region(const std::string& text) {
  return text.size() <= 64 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

std::string explain_aws_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return "";
  pugi::xml_node error = document.child("Response").child("Errors").child("Error");
  if (!error) error = document.child("ErrorResponse").child("Error");  // The form of STS.
  const std::string code = error.child_value("Code");
  return code.empty() ? "" : code + ": " + error.child_value("Message");
}

}  // namespace dkron::cloud
