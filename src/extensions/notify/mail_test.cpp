#include "extensions/notify/mail.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <future>
#include <map>
#include <thread>

#include "extensions/notify/mail_message.h"
#include "extensions/notify/notifications.h"
#include "lib/base/file.h"

namespace dkron::notify {
namespace {

TEST(Mail, finds_the_address) {
  EXPECT_EQ(bare_address("Dkron <dkron@example.com>"), "dkron@example.com");
  EXPECT_EQ(bare_address(" a@b "), "a@b");
  for (const char* bad : {"", "a", "@b", "a@", "a b@c", "<a@b"})
    EXPECT_EQ(bare_address(bad), "") << bad;
}

TEST(Mail, is_a_message_that_no_text_of_a_job_can_break) {
  Mail mail;
  mail.from = "dkron@example.com";
  mail.to = {{"", "a@b"}};
  mail.subject = "Success j\r\nBcc: evil@x";
  mail.body =
      "tr\xC3\xBC"
      "e = 1 \n" +
      std::string(100, 'x') + "\n.";
  mail.message_id = "1-n";
  mail.date = Instant::from_unix(1'766'226'491);
  const std::string text = render_mail(mail);
  EXPECT_NE(text.find("Subject: Success j  Bcc: evil@x\r\n"), text.npos) << text;
  EXPECT_NE(text.find("Date: Sat, 20 Dec 2025 10:28:11 +0000\r\n"), text.npos) << text;
  EXPECT_NE(text.find("\r\n\r\ntr=C3=BCe =3D 1=20\r\nxxx"), text.npos) << text;
  EXPECT_NE(text.find("x=\r\nx"), text.npos);
  mail.subject =
      "gr\xC3\xBC\xC3\x9F"
      "e";
  EXPECT_NE(render_mail(mail).find("Subject: =?UTF-8?q?gr=C3=BC=C3=9Fe?=\r\n"), text.npos);
}

TEST(Mail, encodes_and_folds_its_headers) {
  Mail mail;
  mail.from = "Ops, night <a@b>";
  mail.to = {{"J\xC3\xBCrg", "j@x"}};
  mail.message_id = "1-n <1>@dkron";
  for (int i = 0; i < 300; ++i) mail.subject += "\xE2\x82\xAC";
  const std::string text = render_mail(mail);
  EXPECT_TRUE(text.starts_with("From: \"Ops, night\" <a@b>\r\nTo: =?UTF-8?q?J=C3=BCrg?=\r\n <j@x>"))
      << text;
  EXPECT_NE(text.find("Message-Id: <1-n=20=3C1=3E@dkron>\r\n"), text.npos) << text;
  EXPECT_NE(text.find("=AC?=\r\n =?UTF-8?q?=E2"), text.npos) << text;
  for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1)
    EXPECT_LE(text.find('\r', at) - at, 76U) << text.substr(at, 100);
}

// A mail server on a thread of its own. It says what the test wants to commands that begin as told,
// and is content with all others.
class Smtp {
 public:
  // "": the greeting; ".": the end of the message.
  using Answers = std::map<std::string, std::string>;

  explicit Smtp(Answers answers) : answers_(std::move(answers)) {
    listener_ = UniqueFd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    ::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { run(); });
  }
  ~Smtp() { stop(); }
  // What all clients have said, but for messages.
  std::vector<std::string> stop() {
    ::shutdown(listener_.get(), SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    return said_;
  }
  int port() const { return port_; }

 private:
  void run() {
    for (;;) {
      const UniqueFd connection(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (!connection.is_open()) return;
      std::unique_ptr<FILE, int (*)(FILE*)> lines(::fdopen(::dup(connection.get()), "r"),
                                                  &::fclose);
      answer(connection.get(), "", "220 here");
      bool is_message = false;
      for (char line[2048]; ::fgets(line, sizeof line, lines.get()) != nullptr;) {
        const std::string text(line, ::strcspn(line, "\r\n"));
        if (is_message && text != ".") continue;
        if (!is_message) said_.push_back(text);
        const std::string usual = text == "DATA" ? "354 go on" : "250 fine";
        const std::string reply = answer(connection.get(), text, usual);
        if (text == "STARTTLS" && reply.starts_with("220")) break;  // It has no TLS.
        is_message = reply.starts_with("354");
      }
    }
  }
  std::string answer(int fd, const std::string& command, std::string reply) const {
    for (const auto& [begin, text] : answers_) {
      if (begin.empty() ? command.empty() : command.starts_with(begin)) reply = text;
    }
    reply += "\r\n";
    ::send(fd, reply.data(), reply.size(), MSG_NOSIGNAL);
    return reply;
  }

  const Answers answers_;
  UniqueFd listener_;
  int port_ = 0;
  std::vector<std::string> said_;
  std::thread thread_;
};

std::string text_of(const Result<void>& sent) {
  if (sent) return "sent";
  return (sent.error().code == ErrorCode::Unavailable ? "later: " : "never: ") +
         sent.error().message;
}

class SendMail : public testing::Test {
 protected:
  SendMail() {
    mail_.host = "127.0.0.1";
    mail_.from = "Dkron <a@b>";
    mail_.to = {{"C", "c@x"}, {"", "d@x"}};
  }
  std::string send() { return text_of(send_mail(mail_, &addressees_, canceled_)); }

  Mail mail_;
  std::vector<std::string> addressees_ = {"c@x", "d@x"};
  std::atomic<bool> canceled_ = false;
};

TEST_F(SendMail, says_why_it_was_not_sent) {
  mail_.port = 1;
  EXPECT_TRUE(send().starts_with("later: ")) << send();
  addressees_.clear();
  EXPECT_EQ(send(), "never: Must specify at least one From address and one To address");
}

TEST_F(SendMail, logs_in_with_plain_then_login_then_any_other_mechanism) {
  mail_.username = "u";
  mail_.password = "p";
  const auto log_in = [this](const std::string& offered, const char* reply) {
    Smtp server(Smtp::Answers{{"EHLO", "250-here\r\n250 AUTH " + offered}, {"AUTH", reply}});
    mail_.port = server.port();
    const std::string result = send();
    std::string commands;
    for (const std::string& line : server.stop()) commands += line.starts_with("AUTH") ? line : "";
    return commands.empty() ? result : commands;
  };
  EXPECT_EQ(log_in("GSSAPI NTLM CRAM-MD5 LOGIN PLAIN", "535 no"), "AUTH PLAIN");
  EXPECT_EQ(log_in("GSSAPI NTLM LOGIN", "535 no"), "AUTH LOGIN");
  EXPECT_EQ(log_in("PLAIN LOGIN", "504 unsupported"), "AUTH PLAINAUTH LOGIN");
  EXPECT_EQ(log_in("GSSAPI CRAM-MD5", "535 no"), "AUTH CRAM-MD5");
  EXPECT_TRUE(log_in("GSSAPI", "").starts_with("never: the mail server offers no login"));
}

TEST_F(SendMail, who_is_refused_keeps_it_from_nobody_else) {
  Smtp server(Smtp::Answers{{"RCPT TO:<c@x>", "550 no such user"}});
  mail_.port = server.port();
  EXPECT_EQ(send(), "never: c@x: 550 no such user");
  EXPECT_TRUE(addressees_.empty());
  const auto said = server.stop();
  EXPECT_EQ(std::count(said.begin(), said.end(), "DATA"), 1);
}

TEST_F(SendMail, only_who_is_to_wait_gets_another_one) {
  {
    const Smtp server(Smtp::Answers{{"RCPT TO:<d@x>", "450 come again"}});
    mail_.port = server.port();
    EXPECT_EQ(send(), "later: d@x: 450 come again");
  }
  EXPECT_EQ(addressees_, std::vector<std::string>{"d@x"});
  Smtp server(Smtp::Answers{});
  mail_.port = server.port();
  EXPECT_EQ(send(), "sent");
  const auto said = server.stop();
  EXPECT_EQ(std::count(said.begin(), said.end(), "RCPT TO:<c@x>"), 0);
  EXPECT_EQ(std::count(said.begin(), said.end(), "RCPT TO:<d@x>"), 1);
}

TEST_F(SendMail, what_the_server_refuses_for_now_is_worth_another_try) {
  for (const char* at : {"", "MAIL", "RCPT", "DATA", "."}) {
    for (const bool passes : {true, false}) {
      const Smtp server(Smtp::Answers{{at, passes ? "451 not now" : "554 not you"}});
      mail_.port = server.port();
      const std::string text = send();
      EXPECT_TRUE(text.starts_with(passes ? "later: " : "never: ")) << at << ": " << text;
      EXPECT_NE(text.find(passes ? "451 not now" : "554 not you"), text.npos) << text;
      addressees_ = {"c@x", "d@x"};
    }
  }
}

const Smtp::Answers kBrokenHandshake{{"EHLO", "250-here\r\n250 STARTTLS"}, {"STARTTLS", "220 go"}};

TEST_F(SendMail, a_failure_without_a_refusal_is_worth_another_try) {
  for (const Smtp::Answers& answers :
       {kBrokenHandshake,
        {{"EHLO", "250-here\r\n250 STARTTLS"}, {"STARTTLS", "220 go\r\nnot a handshake"}},
        {{"", "354 not a greeting"}},
        {{"DATA", "250 out of turn"}},
        {{".", "220 neither accepted nor refused"}}}) {
    const Smtp server(answers);
    mail_.port = server.port();
    const SendResult sent = mail_notification(mail_).send(canceled_);
    ASSERT_FALSE(sent.has_value());
    EXPECT_TRUE(sent.error().is_temporary()) << sent.error().message;
    EXPECT_FALSE(sent.error().is_revoked);
  }
}

TEST_F(SendMail, only_a_refused_login_means_that_no_mail_can_be_sent) {
  mail_.username = "u";
  mail_.password = "p";
  const auto is_revoked = [this](const char* command, const char* reply) {
    Smtp::Answers answers{{"EHLO", "250-here\r\n250 AUTH PLAIN"}, {command, reply}};
    if (answers.count("AUTH") == 0) answers.erase("EHLO");
    const Smtp server(answers);
    mail_.port = server.port();
    return mail_notification(mail_).send(canceled_).error().is_revoked;
  };
  EXPECT_TRUE(is_revoked("AUTH", "535 wrong password"));
  EXPECT_TRUE(is_revoked("MAIL", "530 log in first"));
  EXPECT_FALSE(is_revoked("AUTH", "454 not now"));
  EXPECT_FALSE(is_revoked(".", "554 spam"));
}

TEST_F(SendMail, a_probe_sends_nothing_and_fails_where_a_delivery_would) {
  Smtp healthy(Smtp::Answers{{"EHLO", "250-here\r\n250 AUTH PLAIN"}});
  EXPECT_EQ(text_of(probe_mail_server(mail_.host, healthy.port(), canceled_)), "sent");
  EXPECT_EQ(healthy.stop(), (std::vector<std::string>{"EHLO localhost", "NOOP", "QUIT"}));
  EXPECT_FALSE(probe_mail_server(mail_.host, healthy.port(), canceled_).has_value());
  for (const Smtp::Answers& answers :
       {kBrokenHandshake, {{"", "554 no service"}}, {{"NOOP", "421 shutting down"}}}) {
    const Smtp server(answers);
    EXPECT_FALSE(probe_mail_server(mail_.host, server.port(), canceled_).has_value());
  }
}

TEST_F(SendMail, a_probe_does_not_hang_in_its_goodbye) {
  const Smtp server(Smtp::Answers{{"QUIT", "221-this reply never ends"}});
  auto probed = std::async(std::launch::async,
                           [&] { return probe_mail_server(mail_.host, server.port(), canceled_); });
  EXPECT_EQ(probed.wait_for(milliseconds(300)), std::future_status::timeout);
  canceled_ = true;
  EXPECT_EQ(probed.wait_for(seconds(20)), std::future_status::ready);
}

TEST_F(SendMail, a_server_that_hangs_is_left_when_nobody_waits_any_more) {
  // Takes connections into its queue, and says nothing.
  const UniqueFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(::listen(listener.get(), 8), 0);
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size);
  mail_.port = ntohs(address.sin_port);
  auto sent = std::async(std::launch::async, [this] { return send(); });
  canceled_ = true;
  EXPECT_EQ(sent.wait_for(seconds(20)), std::future_status::ready);
  EXPECT_EQ(sent.get(), "never: mail delivery was canceled");
}

}  // namespace
}  // namespace dkron::notify
