// Mail: one message to one SMTP server, blocking (worker threads only).
//
// The connection is encrypted when the server offers it (STARTTLS), from the start on port 465, and
// always before a password is sent to another machine. Errors are the server's words or curl's;
// Unavailable means that another try may help. After OutcomeUnknown, it may send a duplicate.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/mail_addresses.h"
#include "lib/base/error.h"
#include "lib/base/time.h"

namespace dkron::notify {

struct Mail {
  static constexpr Duration kConnectLimit = seconds(10);
  static constexpr Duration kLimit = seconds(60);  // For the whole dialogue.

  std::string host;
  int port = 25;
  std::string username;  // With a password only.
  std::string password;
  std::string from;  // Perhaps with a name: "Dkron <dkron@example.com>".
  std::vector<model::MailAddress> to;
  std::string subject;
  std::string body;  // UTF-8
  std::string message_id;
  Instant date;
  std::string thread_id;  // A Message-ID that all mails of one thread refer to. Empty: none.
};

// To `addressees`, at first those of `to`. Takes out who has it now, and whom the server refused
// for good, so that another try reaches the rest. `canceled` is checked at least once a second.
Result<void> send_mail(const Mail& mail, std::vector<std::string>* addressees,
                       const std::atomic<bool>& canceled, bool* is_login_refused = nullptr);

// Checks within 10 seconds that the server greets, completes TLS if it offers it, and accepts NOOP.
// It does not log in.
Result<void> probe_mail_server(const std::string& host, int port,
                               const std::atomic<bool>& canceled);

// "dkron@example.com" of "Dkron <dkron@example.com>"; empty when there is none.
std::string bare_address(std::string_view address);

}  // namespace dkron::notify
