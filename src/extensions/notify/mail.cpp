#include "extensions/notify/mail.h"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

#include "extensions/notify/mail_message.h"
#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::notify {
namespace {

constexpr int kImplicitTlsPort = 465;
// libcurl checks it once a second.
constexpr Duration kProbeLimit = seconds(9);
// Tried in this order until the server supports one. On its own, libcurl prefers GSSAPI, CRAM-MD5
// and NTLM, which many servers offer although they do not work for a user name and password.
constexpr std::array kLoginOptions = {"AUTH=PLAIN;AUTH=LOGIN", "AUTH=LOGIN",
                                      "AUTH=CRAM-MD5;AUTH=DIGEST-MD5;AUTH=NTLM"};

struct Source {
  std::string_view rest;
  static std::size_t read(char* to, std::size_t size, std::size_t count, void* self) {
    auto& rest = static_cast<Source*>(self)->rest;
    const std::size_t taken = std::min(size * count, rest.size());
    std::memcpy(to, rest.data(), taken);
    rest.remove_prefix(taken);
    return taken;
  }
};

bool may_pass(std::string_view reply) {
  return reply.starts_with('4');
}
bool is_refusal(std::string_view reply) {
  return may_pass(reply) || reply.starts_with('5');
}

// What the server says, of which curl tells the last word only.
class Dialogue {
 public:
  explicit Dialogue(std::size_t addressees) : refusals_(addressees) {}

  static int listen(CURL*, curl_infotype type, char* data, std::size_t size, void* self) noexcept {
    const std::string text(go::trim_space({data, size}));
    if (type == CURLINFO_HEADER_OUT) static_cast<Dialogue*>(self)->on_command(text);
    if (type == CURLINFO_HEADER_IN) static_cast<Dialogue*>(self)->on_reply(text);
    return 0;
  }

  // Of one addressee; "": none.
  const std::string& refusal(std::size_t addressee) const { return refusals_[addressee]; }
  // Of what came last and was about no addressee; "": none.
  const std::string& refusal() const { return refusal_; }

 private:
  void on_command(const std::string& text) {
    says_goodbye_ = text == "QUIT";
    is_about_addressee_ = text.starts_with("RCPT TO:") && asked_ < refusals_.size();
    if (is_about_addressee_) ++asked_;
  }
  void on_reply(const std::string& text) {
    if (says_goodbye_) return;
    (is_about_addressee_ ? refusals_[asked_ - 1] : refusal_) = is_refusal(text) ? text : "";
  }

  std::vector<std::string> refusals_;  // In the order of the addressees.
  std::size_t asked_ = 0;
  bool is_about_addressee_ = false;
  bool says_goodbye_ = false;
  std::string refusal_;
};

bool is_this_machine(const std::string& host) {
  return host == "localhost" || host == "127.0.0.1" || host == "::1";
}

// One connection to the mail server. What curl holds on to must live until perform() returns.
class SmtpSession {
 public:
  SmtpSession(std::size_t addressees, Duration limit, const std::atomic<bool>& canceled)
      : dialogue_(addressees), deadline_(system_clock().steady() + limit), canceled_(canceled) {}

  template <class Option, class Value>
  void set(Option option, Value value) {
    if (easy_ != nullptr) curl_easy_setopt(easy_.get(), option, value);
  }
  // Returns after QUIT.
  CURLcode perform(const std::string& host, int port, bool needs_tls);

  const Dialogue& dialogue() const { return dialogue_; }
  std::string describe(CURLcode code) const {
    if (code == CURLE_ABORTED_BY_CALLBACK) return "the mail server did not respond in time";
    return why_[0] != '\0' ? why_.data() : curl_easy_strerror(code);
  }
  bool was_canceled(CURLcode code) const { return code == CURLE_ABORTED_BY_CALLBACK && canceled_; }

 private:
  static CURL* open_handle() {
    static const bool is_ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    return is_ready ? curl_easy_init() : nullptr;
  }
  // Unlike CURLOPT_TIMEOUT, this also ends the wait for the reply to QUIT.
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) noexcept {
    const auto& session = *static_cast<const SmtpSession*>(self);
    return session.canceled_ || system_clock().steady() >= session.deadline_ ? 1 : 0;
  }

  Dialogue dialogue_;
  const Duration deadline_;
  const std::atomic<bool>& canceled_;
  std::array<char, CURL_ERROR_SIZE> why_{};
  const net::ClientTls tls_{net::find_trust("")};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{open_handle(), curl_easy_cleanup};
};

CURLcode SmtpSession::perform(const std::string& host, int port, bool needs_tls) {
  if (easy_ == nullptr) return CURLE_FAILED_INIT;
  const bool is_encrypted = port == kImplicitTlsPort;
  // The path is the name in EHLO.
  const std::string url = (is_encrypted ? "smtps://" : "smtp://") +
                          (host.find(':') == host.npos ? host : "[" + host + "]") + ":" +
                          std::to_string(port) + "/localhost";
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_PROXY, "");
  net::set_up_client_tls(easy_.get(), &tls_);
  set(CURLOPT_USE_SSL,
      static_cast<long>(is_encrypted || needs_tls ? CURLUSESSL_ALL : CURLUSESSL_TRY));
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // No waiting for a resolver that hangs.
  set(CURLOPT_FORBID_REUSE, 1L);
  set(CURLOPT_ERRORBUFFER, why_.data());
  set(CURLOPT_CONNECTTIMEOUT, static_cast<long>(Mail::kConnectLimit / seconds(1)));
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &on_progress);
  set(CURLOPT_XFERINFODATA, static_cast<void*>(this));
  set(CURLOPT_VERBOSE, 1L);  // To the function only.
  set(CURLOPT_DEBUGFUNCTION, &Dialogue::listen);
  set(CURLOPT_DEBUGDATA, static_cast<void*>(&dialogue_));
  return curl_easy_perform(easy_.get());
}

// One try.
class Delivery {
 public:
  Delivery(const Mail& mail, const std::vector<std::string>& addressees,
           const std::atomic<bool>& canceled)
      : mail_(mail), addressees_(addressees), session_(addressees.size(), Mail::kLimit, canceled) {
    for (const std::string& one : addressees)
      list_.reset(curl_slist_append(list_.release(), one.c_str()));
  }

  Result<void> perform(const char* login_options);
  // The server offered none of these mechanisms, or refused one as unsupported.
  bool needs_other_login() const {
    const std::string& refusal = dialogue_.refusal();
    return code_ == CURLE_LOGIN_DENIED && (refusal.empty() || refusal.starts_with("504"));
  }
  // Status 530 means that the server takes no mail without a login.
  bool is_login_refused() const {
    const std::string& refusal = dialogue_.refusal();
    return (code_ == CURLE_LOGIN_DENIED && !may_pass(refusal)) || refusal.starts_with("530");
  }
  std::vector<std::string> rest() const;  // Whom another try may reach.

 private:
  std::string refusals() const;
  Result<void> failed() const;

  const Mail& mail_;
  const std::vector<std::string>& addressees_;
  const std::string message_ = render_mail(mail_);
  Source source_{message_};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list_{nullptr, curl_slist_free_all};
  SmtpSession session_;
  const Dialogue& dialogue_ = session_.dialogue();
  CURLcode code_ = CURLE_OK;
};

Result<void> Delivery::perform(const char* login_options) {
  const bool has_login = !mail_.username.empty() && !mail_.password.empty();
  if (has_login) {
    session_.set(CURLOPT_USERNAME, mail_.username.c_str());
    session_.set(CURLOPT_PASSWORD, mail_.password.c_str());
  }
  session_.set(CURLOPT_LOGIN_OPTIONS, login_options);
  session_.set(CURLOPT_MAIL_FROM, ("<" + bare_address(mail_.from) + ">").c_str());
  session_.set(CURLOPT_MAIL_RCPT, list_.get());
  // One that is refused keeps the mail from nobody else. Newer curls spell it with two L.
  session_.set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  session_.set(CURLOPT_UPLOAD, 1L);
  session_.set(CURLOPT_READFUNCTION, &Source::read);
  session_.set(CURLOPT_READDATA, static_cast<void*>(&source_));
  code_ = session_.perform(mail_.host, mail_.port, has_login && !is_this_machine(mail_.host));
  if (code_ != CURLE_OK) return failed();
  const std::string refused = refusals();
  if (refused.empty()) return {};
  return fail(rest().empty() ? ErrorCode::Io : ErrorCode::Unavailable, refused);
}

std::vector<std::string> Delivery::rest() const {
  std::vector<std::string> rest;
  for (std::size_t i = 0; i < addressees_.size(); ++i) {
    const std::string& refusal = dialogue_.refusal(i);
    if (code_ == CURLE_OK ? may_pass(refusal) : may_pass(refusal) || refusal.empty())
      rest.push_back(addressees_[i]);
  }
  return rest;
}

std::string Delivery::refusals() const {
  std::string text;
  for (std::size_t i = 0; i < addressees_.size(); ++i) {
    if (dialogue_.refusal(i).empty()) continue;
    text += (text.empty() ? "" : ", ") + addressees_[i] + ": " + dialogue_.refusal(i);
  }
  return text;
}

Result<void> Delivery::failed() const {
  if (session_.was_canceled(code_)) return fail(ErrorCode::Canceled, "mail delivery was canceled");
  if (code_ == CURLE_LOGIN_DENIED && dialogue_.refusal().empty()) {
    return fail(ErrorCode::Io,
                "the mail server offers no login with a password; enable PLAIN or LOGIN there, or "
                "remove mail-username");
  }
  const std::string refused = refusals();
  const std::string& refusal = dialogue_.refusal();
  const std::string& reply = refusal.empty() ? refused : refusal;
  std::string text = session_.describe(code_);
  if (!reply.empty()) text += ": " + reply;
  if (!refusal.empty())
    return fail(may_pass(refusal) ? ErrorCode::Unavailable : ErrorCode::Io, text);
  if (!refused.empty()) return fail(rest().empty() ? ErrorCode::Io : ErrorCode::Unavailable, text);
  if (code_ == CURLE_URL_MALFORMAT) return fail(ErrorCode::Io, text);
  // The server has refused nothing, so the fault of the network, TLS or the protocol may pass.
  return fail(source_.rest.empty() ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable, text);
}

}  // namespace

std::string bare_address(std::string_view address) {
  const auto parsed = model::parse_mail_addresses(address);
  return parsed.valid.empty() ? "" : parsed.valid.front().address;
}

Result<void> send_mail(const Mail& mail, std::vector<std::string>* addressees,
                       const std::atomic<bool>& canceled, bool* is_login_refused) {
  if (bare_address(mail.from).empty() || addressees->empty()) {
    return fail(ErrorCode::InvalidArgument,
                "Must specify at least one From address and one To address");
  }
  for (std::size_t i = 0;; ++i) {
    Delivery delivery(mail, *addressees, canceled);
    auto sent = delivery.perform(kLoginOptions[i]);
    if (delivery.needs_other_login() && i + 1 < kLoginOptions.size()) continue;
    *addressees = delivery.rest();
    if (is_login_refused != nullptr) *is_login_refused = delivery.is_login_refused();
    return sent;
  }
}

Result<void> probe_mail_server(const std::string& host, int port,
                               const std::atomic<bool>& canceled) {
  SmtpSession session(0, kProbeLimit, canceled);
  session.set(CURLOPT_CUSTOMREQUEST, "NOOP");
  session.set(CURLOPT_NOBODY, 1L);
  const CURLcode code = session.perform(host, port, false);
  if (code == CURLE_OK) return {};
  if (session.was_canceled(code))
    return fail(ErrorCode::Canceled, "the check of the mail server was canceled");
  const std::string& refusal = session.dialogue().refusal();
  return fail(ErrorCode::Unavailable,
              session.describe(code) + (refusal.empty() ? "" : ": " + refusal));
}

}  // namespace dkron::notify
