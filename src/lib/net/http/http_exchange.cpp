#include "lib/net/http/http_exchange.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <optional>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/net/dead_peer.h"
#include "lib/net/direct/curl_reader.h"
#include "lib/net/direct/curl_url.h"
#include "lib/net/http/capped_body.h"
#include "lib/net/http/content_length.h"
#include "lib/net/http/gzip_decoder.h"
#include "lib/net/http/http_hop.h"
#include "lib/net/http/http_proxy.h"
#include "lib/net/http/http_token.h"
#include "lib/net/http/http_url.h"
#include "lib/net/http/peer_text.h"
#include "lib/net/tls/handshake_failure.h"
#include "lib/net/tls/request_tls.h"

namespace dkron::net {
namespace {

constexpr long kConnectTimeoutMs = 30'000;  // When the caller sets no limit.

bool is_header_value(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    return static_cast<unsigned char>(c) >= 0x20 ? c != 0x7f : c == '\t';
  });
}

// A reset would make libcurl refuse to send on the handle's connection.
void release_direct_handle(CURL* handle) {
  curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, nullptr);
}

}  // namespace

bool initialise_curl() {
  // The language makes other first callers wait.
  static const bool is_ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  return is_ready;
}

class Exchange::Impl final : public ResponseSink {
 public:
  Impl(const FetchOptions& options, CURL* handle, Resend resend);

  CURL* begin();
  bool begin_direct(Headers headers);
  CURL* go_on(CURLcode code);
  Result<FetchResult> take_result() { return std::move(result_); }

 private:
  friend Exchange;
  using Easy = std::unique_ptr<CURL, decltype(&curl_easy_cleanup)>;
  using List = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

  Result<void> prepare(Headers headers);
  CURL* next_transfer();
  CURL* end(Result<FetchResult> result);
  Result<void> check(const Hop& hop) const;
  void set_up(const Hop& hop);
  void set_request(const Hop& hop);
  std::string next_url();
  bool is_redirected() const;
  bool is_gzipped() const;
  void take_head(int status, Headers headers) override;
  bool take_line(int status, std::string_view line) override;
  bool take_body(std::string_view bytes) override;
  bool decode(std::string_view bytes);
  bool deliver(std::string_view bytes);
  bool is_canceled() const { return options_.canceled != nullptr && options_.canceled->load(); }
  void finish_headers();
  bool refuses_resend();

  std::unexpected<Error> failed(const Hop& hop, ErrorCode code, std::string_view text,
                                ErrorDetail detail = ErrorDetail::None) const;
  std::unexpected<Error> transport_error(const Hop& hop, CURLcode code);
  std::string socket_error(std::string_view call, int error) const;
  std::string connection_ends();

  static std::size_t on_header(char* data, std::size_t size, std::size_t count,
                               void* self) noexcept;
  static std::size_t on_body(char* data, std::size_t size, std::size_t count, void* self) noexcept;
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) noexcept;
  static int on_connected(void* self, char*, char*, int, int) noexcept;
  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* address) noexcept;

  const FetchOptions& options_;
  const Resend resend_;
  Easy easy_{nullptr, &curl_easy_cleanup};
  List list_{nullptr, &curl_slist_free_all};
  char error_text_[CURL_ERROR_SIZE] = "";
  Duration deadline_ = Duration::max();
  Hop hop_;
  int redirects_ = 0;
  FetchResult answer_;
  Result<FetchResult> result_;
  CappedBody body_;
  std::optional<GzipDecoder> gzip_;
  std::optional<Error> body_error_;
  std::string proxy_;
  std::unique_ptr<RequestTls> tls_;
  bool has_given_up_session_ = false;
  std::size_t header_bytes_ = 0;
  std::optional<std::uint64_t> unread_bytes_;  // Of a body whose length libcurl ignores.
  bool has_enough_ = false;      // The rest of the body was not wanted.
  bool is_refused_ = false;      // By FetchOptions::on_body.
  bool is_direct_ = false;       // A DirectTransfer carries the current hop.
  bool is_connected_ = false;
  bool was_resend_refused_ = false;
  bool has_final_head_ = false;  // The headers of the answer are complete.
  std::string first_peer_;       // "127.0.0.1:80", the first address that was tried.
};

Exchange::Impl::Impl(const FetchOptions& options, CURL* handle, Resend resend)
    : options_(options), resend_(resend), body_(options.body_limit_bytes, options.keep_tail) {
  if (handle != nullptr) easy_ = Easy(handle, &curl_easy_reset);
}

CURL* Exchange::Impl::begin() {
  if (auto prepared = prepare(options_.headers); !prepared)
    return end(fail(std::move(prepared.error())));
  return next_transfer();
}

bool Exchange::Impl::begin_direct(Headers headers) {
  is_direct_ = true;
  easy_.get_deleter() = &release_direct_handle;
  curl_easy_setopt(easy_.get(), CURLOPT_ERRORBUFFER, error_text_);
  auto valid = prepare(std::move(headers)).and_then([this] { return check(hop_); });
  if (!valid) end(fail(std::move(valid.error())));
  return valid.has_value();
}

Result<void> Exchange::Impl::prepare(Headers headers) {
  if (!initialise_curl()) return fail(ErrorCode::Internal, "cannot initialize libcurl");
  if (!easy_) easy_.reset(curl_easy_init());
  if (!easy_) return fail(ErrorCode::Internal, "curl: out of memory");
  if (options_.timeout > Duration(0)) {
    const Duration now = system_clock().steady();
    if (options_.timeout < Duration::max() - now) deadline_ = now + options_.timeout;
  }
  hop_ = {options_.method.empty() ? "GET" : options_.method, options_.url, std::move(headers),
          !options_.body.empty(), ""};
  if (!is_token(hop_.method)) {
    return fail(ErrorCode::InvalidArgument, "net/http: invalid method " + go::quote(hop_.method));
  }
  auto valid = check_url_syntax(hop_.url);
  if (valid || !options_.hides_url) return valid;
  return fail(ErrorCode::InvalidArgument, "the URL is malformed");
}

CURL* Exchange::Impl::next_transfer() {
  if (auto valid = check(hop_); !valid) return end(fail(std::move(valid.error())));
  if (std::exchange(is_direct_, false)) easy_ = Easy(curl_easy_init(), &curl_easy_cleanup);
  if (!easy_) return end(fail(ErrorCode::Internal, "curl: out of memory"));
  answer_ = FetchResult();
  body_.clear();
  gzip_.reset();
  header_bytes_ = 0;
  unread_bytes_.reset();
  has_enough_ = is_connected_ = has_final_head_ = false;
  first_peer_.clear();
  error_text_[0] = '\0';
  set_up(hop_);
  set_request(hop_);
  return easy_.get();
}

CURL* Exchange::Impl::go_on(CURLcode code) {
  if (is_refused_) return end(failed(hop_, ErrorCode::Canceled, "context canceled"));
  if (body_error_) return end(fail(*body_error_));
  // Both codes come only from a handshake, so the server has received no request.
  if ((code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION) &&
      !is_connected_ && tls_ != nullptr && tls_->give_up_session() &&
      !std::exchange(has_given_up_session_, true))
    return next_transfer();
  if (was_resend_refused_) code = CURLE_GOT_NOTHING;
  if (code == CURLE_WRITE_ERROR && unread_bytes_ == 0U && !has_enough_) code = CURLE_OK;
  // libcurl accepts a response that ends within its headers.
  if (code == CURLE_OK &&
      (!has_final_head_ || unread_bytes_ > 0U || (gzip_ && !gzip_->is_complete())))
    code = CURLE_PARTIAL_FILE;
  if (code == CURLE_OK && has_conflicting_lengths(answer_.headers))
    return end(failed(hop_, ErrorCode::Io, "the response has several different Content-Lengths"));
  if (code != CURLE_OK && !(code == CURLE_WRITE_ERROR && has_enough_)) {
    return end(transport_error(hop_, code));
  }
  long status = answer_.status;
  if (!is_direct_) curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
  answer_.status = static_cast<int>(status);
  std::string url = is_redirected() ? next_url() : "";
  if (url.empty()) {
    answer_.body_truncated = body_.is_truncated();
    answer_.body = body_.take();
    finish_headers();
    return end(std::move(answer_));
  }
  if (redirects_++ >= options_.redirect_limit) {
    return end(failed(hop_, ErrorCode::Io,
                      fmt::format("stopped after {} redirects", options_.redirect_limit)));
  }
  hop_ = follow_redirect(std::move(hop_), answer_.status, std::move(url));
  if (options_.hides_url) hop_.referer.clear();
  return next_transfer();
}

CURL* Exchange::Impl::end(Result<FetchResult> result) {
  result_ = std::move(result);
  return nullptr;
}

Result<void> Exchange::Impl::check(const Hop& hop) const {
  if (auto valid = check_url_target(hop.url); !valid) {
    return failed(hop, valid.error().code, valid.error().message);
  }
  for (const auto& [name, value] : hop.headers) {
    if (!is_token(name)) {
      return failed(hop, ErrorCode::InvalidArgument,
                    "net/http: invalid header field name " + go::quote(name));
    }
    if (!is_header_value(value)) {
      return failed(hop, ErrorCode::InvalidArgument,
                    "net/http: invalid header field value for " + go::quote(name));
    }
  }
  if (is_canceled()) return failed(hop, ErrorCode::Canceled, "context canceled");
  return {};
}

void Exchange::Impl::set_up(const Hop& hop) {
  CURL* curl = easy_.get();
  if (redirects_ > 0) curl_easy_reset(curl);  // Keeps the connection.
  curl_easy_setopt(curl, CURLOPT_URL, with_escaped_target(hop.url).c_str());
  if (!options_.unix_socket.empty())
    curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, options_.unix_socket.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);  // No waiting for a resolver that hangs.
  proxy_ = options_.uses_proxy ? choose_proxy(proxy_settings_from_environment(), hop.url) : "";
  // With both options set, libcurl reads no proxy variable itself.
  curl_easy_setopt(curl, CURLOPT_PROXY, proxy_.c_str());
  curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
  curl_easy_setopt(curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  set_response_options(curl);
  curl_easy_setopt(curl, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error_text_);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, &Exchange::Impl::on_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &Exchange::Impl::on_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &Exchange::Impl::on_progress);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, this);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, &Exchange::Impl::open_socket);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, this);
  if (deadline_ == Duration::max()) {
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, kConnectTimeoutMs);
  } else {
    const Duration left = deadline_ - system_clock().steady();
    const std::int64_t left_ms = std::chrono::duration_cast<milliseconds>(left).count();
    const auto limit = static_cast<long>(std::clamp<std::int64_t>(left_ms, 1, INT_MAX));
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, limit);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, limit);
  }
  if (options_.connect_timeout > Duration(0)) {
    const auto limit = std::chrono::ceil<milliseconds>(options_.connect_timeout);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(limit.count()));
  }
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, options_.stall_timeout > Duration(0) ? 1L : 0L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME,
                   static_cast<long>(std::chrono::ceil<seconds>(options_.stall_timeout).count()));
  curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, &Exchange::Impl::on_connected);
  curl_easy_setopt(curl, CURLOPT_PREREQDATA, this);
  if (!options_.verify_peer) {
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
  }
  if (!options_.certificate_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_SSLCERT, options_.certificate_file.c_str());
    curl_easy_setopt(curl, CURLOPT_SSLKEY, options_.key_file.c_str());
    // Else OpenSSL asks for the password of an encrypted one, at the terminal.
    curl_easy_setopt(curl, CURLOPT_KEYPASSWD, "");
  }
  const bool has_tls_proxy = !proxy_.empty() && !proxy_.starts_with("http://");
  if (hop.url.starts_with("http://") && !has_tls_proxy) return;
  tls_ = std::make_unique<RequestTls>(options_, hop.url, resend_ == Resend::Never, has_tls_proxy);
  tls_->set_up(curl);
}

void Exchange::Impl::set_request(const Hop& hop) {
  CURL* curl = easy_.get();
  const bool is_head = hop.method == "HEAD";
  if (is_head) {
    curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  } else if (announces_body(hop)) {
    const curl_off_t size = hop.has_body ? static_cast<curl_off_t>(options_.body.size()) : 0;
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, size);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, options_.body.data());
  }
  if (!is_head) curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, hop.method.c_str());
  list_.reset();
  for (const std::string& line : curl_header_lines(hop))
    list_.reset(curl_slist_append(list_.release(), line.c_str()));
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list_.get());
}

bool Exchange::Impl::is_redirected() const {
  return is_followed(options_, hop_, answer_.status) &&
         !find_header(answer_.headers, "Location").empty();
}

// Where the answer sends us; empty when it is the end.
std::string Exchange::Impl::next_url() {
  const std::string from = with_escaped_target(hop_.url);
  if (is_direct_ || unread_bytes_)
    return resolve_location(from, std::string(find_header(answer_.headers, "Location")));
  char* url = nullptr;
  curl_easy_getinfo(easy_.get(), CURLINFO_REDIRECT_URL, &url);
  return url == nullptr ? "" : resolve_location(from, url);
}

bool Exchange::Impl::is_gzipped() const {
  return asks_for_gzip(hop_) &&
         is_same_header(find_header(answer_.headers, "Content-Encoding"), "gzip");
}

void Exchange::Impl::take_head(int status, Headers headers) {
  answer_.status = status;
  answer_.headers = std::move(headers);
  has_final_head_ = true;
}

// Takes a part of the body as it arrives. Returns false to end the transfer.
bool Exchange::Impl::take_body(std::string_view bytes) {
  if (!unread_bytes_) return decode(bytes);
  bytes = bytes.substr(0, *unread_bytes_);
  *unread_bytes_ -= bytes.size();
  return decode(bytes) && *unread_bytes_ > 0;
}

bool Exchange::Impl::decode(std::string_view bytes) {
  if (is_redirected()) {
    has_enough_ = !body_.append(bytes);
    return !has_enough_;
  }
  if (!gzip_ && is_gzipped()) gzip_.emplace();
  if (!gzip_) return deliver(bytes);
  const auto decoded = gzip_->decode(bytes, [this](auto part) { return deliver(part); });
  if (!decoded) body_error_ = decoded.error();
  return decoded.value_or(false);
}

bool Exchange::Impl::deliver(std::string_view bytes) {
  if (options_.on_body && answer_.status / 100 == 2) {
    is_refused_ = !options_.on_body(bytes);
    return !is_refused_;
  }
  if (options_.on_part) options_.on_part(bytes);
  has_enough_ = !body_.append(bytes) && !options_.reads_to_end;
  return !has_enough_;
}

// What was unpacked on the way is not packed any more.
void Exchange::Impl::finish_headers() {
  if (!is_gzipped()) return;
  std::erase_if(answer_.headers, [](const auto& header) {
    return is_same_header(header.first, "Content-Encoding") ||
           is_same_header(header.first, "Content-Length");
  });
}

std::size_t Exchange::Impl::on_header(char* data, std::size_t size, std::size_t count,
                                      void* self) noexcept {
  auto& exchange = *static_cast<Impl*>(self);
  long status = 0;
  curl_easy_getinfo(exchange.easy_.get(), CURLINFO_RESPONSE_CODE, &status);
  const std::string_view line(data, size * count);
  return exchange.take_line(static_cast<int>(status), line) ? line.size() : 0;
}

bool Exchange::Impl::take_line(int status, std::string_view line) {
  answer_.status = status;
  header_bytes_ += line.size();
  if (header_bytes_ > kResponseHeaderLimitBytes) return false;
  if (line.starts_with("HTTP/")) {  // A new head: the one before was "100 Continue" or the like.
    answer_.headers.clear();
    has_final_head_ = false;
    return true;
  }
  std::string_view text = line;
  while (!text.empty() && (text.back() == '\r' || text.back() == '\n' || text.back() == ' ')) {
    text.remove_suffix(1);
  }
  const std::size_t colon = text.find(':');
  if (text.empty() && !std::exchange(has_final_head_, true) && hop_.method != "HEAD")
    unread_bytes_ = find_ignored_length(status, answer_.headers);
  if (colon != text.npos) {
    const std::string_view value = text.substr(colon + 1);
    const std::size_t begin = std::min(value.size(), value.find_first_not_of(" \t"));
    answer_.headers.emplace_back(text.substr(0, colon), value.substr(begin));
  }
  return unread_bytes_ != 0U;
}

std::size_t Exchange::Impl::on_body(char* data, std::size_t size, std::size_t count,
                                    void* self) noexcept {
  auto& exchange = *static_cast<Impl*>(self);
  const std::size_t bytes = size * count;
  long status = 0;
  curl_easy_getinfo(exchange.easy_.get(), CURLINFO_RESPONSE_CODE, &status);
  exchange.answer_.status = static_cast<int>(status);
  if (exchange.take_body({data, bytes})) return bytes;
  return bytes == 0 ? 1 : 0;  // Anything but `bytes` ends the transfer.
}

int Exchange::Impl::on_progress(void* self, curl_off_t, curl_off_t, curl_off_t,
                                curl_off_t) noexcept {
  return static_cast<Impl*>(self)->is_canceled() ? 1 : 0;
}

// libcurl has no option against resending, but it must get a second connection for it.
bool Exchange::Impl::refuses_resend() {
  was_resend_refused_ = is_connected_ && resend_ == Resend::Never;
  return was_resend_refused_;
}

int Exchange::Impl::on_connected(void* self, char*, char*, int, int) noexcept {
  auto& exchange = *static_cast<Impl*>(self);
  if (exchange.refuses_resend()) return CURL_PREREQFUNC_ABORT;
  exchange.is_connected_ = true;
  if (exchange.options_.on_connected) exchange.options_.on_connected();
  return CURL_PREREQFUNC_OK;
}

curl_socket_t Exchange::Impl::open_socket(void* self, curlsocktype,
                                          curl_sockaddr* address) noexcept {
  auto& exchange = *static_cast<Impl*>(self);
  if (exchange.refuses_resend()) return CURL_SOCKET_BAD;
  if (exchange.first_peer_.empty()) exchange.first_peer_ = show_peer(&address->addr);
  const int fd = ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  if (fd >= 0) probe_idle_peer(fd, kDeadPeerTimeout);
  return fd;
}

// `Get "http://host/": text`, with the method in Go's spelling.
std::unexpected<Error> Exchange::Impl::failed(const Hop& hop, ErrorCode code, std::string_view text,
                                              ErrorDetail detail) const {
  std::string operation = hop.method;
  for (std::size_t i = 1; i < operation.size(); ++i) {
    if (operation[i] >= 'A' && operation[i] <= 'Z')
      operation[i] = static_cast<char>(operation[i] + 32);
  }
  const std::string url = options_.hides_url ? url_origin(hop.url) : without_password(hop.url);
  return fail(code, fmt::format("{} {}: {}", operation, go::quote(url), text), detail);
}

std::string Exchange::Impl::socket_error(std::string_view call, int error) const {
  std::string text = std::strerror(error);
  if (text[0] >= 'A' && text[0] <= 'Z') text[0] = static_cast<char>(text[0] + 32);
  if (!options_.unix_socket.empty())
    return fmt::format("dial unix {}: {}: {}", options_.unix_socket, call, text);
  return fmt::format("{}dial tcp {}: {}: {}",
                     proxy_.empty() ? "" : "proxyconnect tcp: ", first_peer_, call, text);
}

// "127.0.0.1:40000->127.0.0.1:80"
std::string Exchange::Impl::connection_ends() {
  const auto text = [this](CURLINFO ip, CURLINFO port) {
    char* address = nullptr;
    long number = 0;
    curl_easy_getinfo(easy_.get(), ip, &address);
    curl_easy_getinfo(easy_.get(), port, &number);
    const std::string shown = address == nullptr ? "" : address;
    const bool is_ipv6 = shown.find(':') != std::string::npos;
    return (is_ipv6 ? "[" + shown + "]" : shown) + ":" + std::to_string(number);
  };
  return text(CURLINFO_LOCAL_IP, CURLINFO_LOCAL_PORT) + "->" +
         text(CURLINFO_PRIMARY_IP, CURLINFO_PRIMARY_PORT);
}

std::unexpected<Error> Exchange::Impl::transport_error(const Hop& hop, CURLcode code) {
  long system_error = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_OS_ERRNO, &system_error);
  const int error = static_cast<int>(system_error);
  switch (code) {
    case CURLE_ABORTED_BY_CALLBACK: return failed(hop, ErrorCode::Canceled, "context canceled");
    case CURLE_OPERATION_TIMEDOUT:
      if (deadline_ == Duration::max() ||
          (!is_connected_ && options_.connect_timeout > Duration(0))) {
        return failed(hop, ErrorCode::Timeout, "dial tcp " + first_peer_ + ": i/o timeout");
      }
      if (has_final_head_) {
        return fail(ErrorCode::Timeout,
                    "context deadline exceeded (Client.Timeout or context cancellation while "
                    "reading body)");
      }
      return failed(hop, ErrorCode::Timeout,
                    "context deadline exceeded (Client.Timeout exceeded while awaiting headers)");
    case CURLE_COULDNT_RESOLVE_HOST:
      return failed(hop, ErrorCode::Unavailable,
                    "dial tcp: lookup " + url_host(hop.url) + ": no such host");
    case CURLE_COULDNT_CONNECT:
      return failed(hop, ErrorCode::Unavailable,
                    error == 0 ? "dial tcp " + first_peer_ + ": " + error_text_
                               : socket_error("connect", error));
    case CURLE_WRITE_ERROR:
      if (header_bytes_ <= kResponseHeaderLimitBytes)
        return failed(hop, ErrorCode::Io, "the body does not match its Transfer-Encoding");
      return failed(hop, ErrorCode::TooLarge,
                    fmt::format("net/http: server response headers exceeded {} bytes; aborted",
                                kResponseHeaderLimitBytes));
    case CURLE_BAD_CONTENT_ENCODING:
      return failed(hop, ErrorCode::Io, "cannot decode the response's Transfer-Encoding");
    case CURLE_GOT_NOTHING:
      return failed(hop, ErrorCode::Unavailable, "EOF", ErrorDetail::ConnectionClosed);
    case CURLE_PARTIAL_FILE: return fail(ErrorCode::Io, "unexpected EOF");
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
      if (error == ECONNRESET ||
          std::string_view(error_text_).find("reset") != std::string_view::npos) {
        return failed(hop, ErrorCode::Unavailable,
                      "read tcp " + connection_ends() + ": read: connection reset by peer",
                      ErrorDetail::ConnectionClosed);
      }
      return failed(hop, ErrorCode::Unavailable, error_text_);
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return failed(hop, ErrorCode::Io,
                    "net/http: HTTP/1.x transport connection broken: malformed HTTP response");
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CIPHER: {
      const Error cause = handshake_failure(error_text_, code == CURLE_PEER_FAILED_VERIFICATION);
      return failed(hop, cause.code, cause.message, cause.detail);
    }
    default:
      return failed(hop, ErrorCode::Io,
                    error_text_[0] == '\0' ? curl_easy_strerror(code) : error_text_);
  }
}

Exchange::Exchange(const FetchOptions& options, void* handle, Resend resend)
    : impl_(std::make_unique<Impl>(options, handle, resend)) {}
Exchange::~Exchange() = default;

void* Exchange::begin() {
  return impl_->begin();
}

bool Exchange::begin_direct(Headers headers) {
  return impl_->begin_direct(std::move(headers));
}

void* Exchange::connect() {
  impl_->set_up(impl_->hop_);
  curl_easy_setopt(impl_->easy_.get(), CURLOPT_CONNECT_ONLY, 1L);
  return impl_->easy_.get();
}

const Hop& Exchange::hop() const {
  return impl_->hop_;
}

ResponseSink& Exchange::sink() {
  return *impl_;
}

Duration Exchange::deadline() const {
  return impl_->deadline_;
}

void* Exchange::go_on(int code, std::string_view error_text) {
  if (!error_text.empty())
    impl_->error_text_[error_text.copy(impl_->error_text_, CURL_ERROR_SIZE - 1)] = '\0';
  return impl_->go_on(static_cast<CURLcode>(code));
}

Result<FetchResult> Exchange::take_result() {
  return impl_->take_result();
}

}  // namespace dkron::net
