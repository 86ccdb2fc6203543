// Reads a list of email addresses as people type it, such as a job's owner_email.
//
// Commas, semicolons and line breaks separate the entries. An entry is `a@b`, `Name <a@b>`,
// `"Last, First" <a@b>` or `a@b (Name)`. Blanks also separate plain addresses. Pure, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace dkron::model {

struct MailAddress {
  std::string name;  // Without quotes. May be empty.
  std::string address;

  bool operator==(const MailAddress&) const = default;
};

struct MailAddresses {
  std::vector<MailAddress> valid;
  std::vector<std::string> invalid;  // The entries that are not addresses, as written.
};

MailAddresses parse_mail_addresses(std::string_view text);

}  // namespace dkron::model
