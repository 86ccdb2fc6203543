#include "extensions/notify/mail.h"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

#include "extensions/notify/mail_message.h"
#include "lib/base/text/go_text.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::notify {
namespace {

constexpr int kImplicitTlsPort = 465;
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

int on_progress(void* canceled, curl_off_t, curl_off_t, curl_off_t, curl_off_t) noexcept {
  return static_cast<const std::atomic<bool>*>(canceled)->load() ? 1 : 0;
}

bool is_this_machine(const std::string& host) {
  return host == "localhost" || host == "127.0.0.1" || host == "::1";
}

// One try. What curl holds on to lives as long as its handle, which says goodbye at its end.
class Delivery {
 public:
  Delivery(const Mail& mail, const std::vector<std::string>& addressees)
      : mail_(mail), addressees_(addressees), dialogue_(addressees.size()) {
    for (const std::string& one : addressees)
      list_.reset(curl_slist_append(list_.release(), one.c_str()));
  }

  Result<void> perform(const char* login_options, const std::atomic<bool>& canceled);
  // The server offered none of these mechanisms, or refused one as unsupported.
  bool needs_other_login() const {
    const std::string& refusal = dialogue_.refusal();
    return code_ == CURLE_LOGIN_DENIED && (refusal.empty() || refusal.starts_with("504"));
  }
  std::vector<std::string> rest() const;  // Whom another try may reach.

 private:
  void set_up(const std::atomic<bool>& canceled);
  template <class Option, class Value>
  void set(Option option, Value value) {
    curl_easy_setopt(easy_.get(), option, value);
  }
  std::string refusals() const;
  Result<void> failed() const;

  const Mail& mail_;
  const std::vector<std::string>& addressees_;
  Dialogue dialogue_;
  const std::string message_ = render_mail(mail_);
  Source source_{message_};
  std::array<char, CURL_ERROR_SIZE> why_{};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list_{nullptr, curl_slist_free_all};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_easy_init(), curl_easy_cleanup};
  CURLcode code_ = CURLE_OK;
};

Result<void> Delivery::perform(const char* login_options, const std::atomic<bool>& canceled) {
  if (easy_ == nullptr) return fail(ErrorCode::Internal, "cannot initialize libcurl");
  set_up(canceled);
  set(CURLOPT_LOGIN_OPTIONS, login_options);
  code_ = curl_easy_perform(easy_.get());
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
  if (code_ == CURLE_ABORTED_BY_CALLBACK)
    return fail(ErrorCode::Canceled, "mail delivery was canceled");
  if (code_ == CURLE_LOGIN_DENIED && dialogue_.refusal().empty()) {
    return fail(ErrorCode::Io,
                "the mail server offers no login with a password; enable PLAIN or LOGIN there, or "
                "remove mail-username");
  }
  const std::string refused = refusals();
  const std::string& refusal = dialogue_.refusal();
  const std::string& reply = refusal.empty() ? refused : refusal;
  std::string text = why_[0] != '\0' ? why_.data() : curl_easy_strerror(code_);
  if (!reply.empty()) text += ": " + reply;
  if (!refusal.empty())
    return fail(may_pass(refusal) ? ErrorCode::Unavailable : ErrorCode::Io, text);
  if (!refused.empty()) return fail(rest().empty() ? ErrorCode::Io : ErrorCode::Unavailable, text);
  switch (code_) {
    case CURLE_COULDNT_CONNECT:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
    case CURLE_GOT_NOTHING:
      return fail(source_.rest.empty() ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable, text);
    default: return fail(ErrorCode::Io, text);
  }
}

void Delivery::set_up(const std::atomic<bool>& canceled) {
  const auto whole_seconds = [](Duration time) {
    return static_cast<long>(std::chrono::duration_cast<seconds>(time).count());
  };
  const bool is_encrypted = mail_.port == kImplicitTlsPort;
  const std::string host =
      mail_.host.find(':') == mail_.host.npos ? mail_.host : "[" + mail_.host + "]";
  // The path is the name in EHLO.
  const std::string url = (is_encrypted ? "smtps://" : "smtp://") + host + ":" +
                          std::to_string(mail_.port) + "/localhost";
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_PROXY, "");
  net::set_up_client_tls(easy_.get(), "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // No waiting for a resolver that hangs.
  set(CURLOPT_ERRORBUFFER, why_.data());
  set(CURLOPT_CONNECTTIMEOUT, whole_seconds(Mail::kConnectLimit));
  set(CURLOPT_TIMEOUT, whole_seconds(Mail::kLimit));
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &on_progress);
  set(CURLOPT_XFERINFODATA, static_cast<const void*>(&canceled));
  set(CURLOPT_VERBOSE, 1L);  // To the function only.
  set(CURLOPT_DEBUGFUNCTION, &Dialogue::listen);
  set(CURLOPT_DEBUGDATA, static_cast<void*>(&dialogue_));
  const bool has_login = !mail_.username.empty() && !mail_.password.empty();
  const bool must_encrypt = is_encrypted || (has_login && !is_this_machine(mail_.host));
  set(CURLOPT_USE_SSL, static_cast<long>(must_encrypt ? CURLUSESSL_ALL : CURLUSESSL_TRY));
  if (has_login) {
    set(CURLOPT_USERNAME, mail_.username.c_str());
    set(CURLOPT_PASSWORD, mail_.password.c_str());
  }
  set(CURLOPT_MAIL_FROM, ("<" + bare_address(mail_.from) + ">").c_str());
  set(CURLOPT_MAIL_RCPT, list_.get());
  // One that is refused keeps the mail from nobody else. Newer curls spell it with two L.
  set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_READFUNCTION, &Source::read);
  set(CURLOPT_READDATA, static_cast<void*>(&source_));
}

}  // namespace

std::string bare_address(std::string_view address) {
  const auto parsed = model::parse_mail_addresses(address);
  return parsed.valid.empty() ? "" : parsed.valid.front().address;
}

Result<void> send_mail(const Mail& mail, std::vector<std::string>* addressees,
                       const std::atomic<bool>& canceled) {
  static const bool is_ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  if (!is_ready) return fail(ErrorCode::Internal, "cannot initialize libcurl");
  if (bare_address(mail.from).empty() || addressees->empty()) {
    return fail(ErrorCode::InvalidArgument,
                "Must specify at least one From address and one To address");
  }
  for (std::size_t i = 0;; ++i) {
    Delivery delivery(mail, *addressees);
    auto sent = delivery.perform(kLoginOptions[i], canceled);
    if (delivery.needs_other_login() && i + 1 < kLoginOptions.size()) continue;
    *addressees = delivery.rest();
    return sent;
  }
}

}  // namespace dkron::notify
