#include "lib/net/direct/curl_reader.h"

#include <curl/curl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::net {
namespace {

// The smallest socket buffer holds so much.
constexpr std::size_t kCurlFeedBytes = 2'048;
// libcurl needs a few turns to start, and then one for each piece. The limit only prevents a hang.
constexpr int kCurlTurnsLimit = 100;

curl_socket_t lend_socket(void* socket, curlsocktype, curl_sockaddr*) noexcept {
  return static_cast<const UniqueFd*>(socket)->get();
}

int keep_lent_socket(void*, curl_socket_t) noexcept {
  return 0;
}

UniqueFd open_unix_socket() {
  return UniqueFd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// Returns the abstract name that the kernel has chosen, or "" with errno set.
std::string listen_at_any_name(const UniqueFd& listener) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (::bind(listener.get(), generic, sizeof address.sun_family) != 0 ||
      ::listen(listener.get(), 1) != 0 || ::getsockname(listener.get(), generic, &size) != 0)
    return "";
  return &address.sun_path[1];
}

bool is_from_this_process(const UniqueFd& connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
         peer.pid == ::getpid();
}

TransferEnd reader_failure(const char* cause) {
  return {CURLE_FAILED_INIT, std::string("cannot read the response: ") + cause};
}

}  // namespace

// Older versions of libcurl undo a compressing transfer coding even without this option.
void set_response_options(void* handle) {
  curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  curl_easy_setopt(handle, CURLOPT_TRANSFER_ENCODING, 1L);
}

CurlReader::CurlReader(ResponseSink& sink, bool is_head_request)
    : sink_(sink),
      is_head_request_(is_head_request),
      error_text_(CURL_ERROR_SIZE, '\0'),
      easy_(curl_easy_init(), &curl_easy_cleanup),
      multi_(curl_multi_init(), [](void* multi) { curl_multi_cleanup(multi); }) {}

CurlReader::~CurlReader() {
  if (easy_ != nullptr && multi_ != nullptr) curl_multi_remove_handle(multi_.get(), easy_.get());
}

std::optional<TransferEnd> CurlReader::begin(const ResponseReader::Remainder& remainder) {
  DK_ASSERT(!own_socket_.is_open());
  if (easy_ == nullptr || multi_ == nullptr) return reader_failure("out of memory or files");
  // A socket pair would be simpler, but libcurl 7.88 cannot use a socket that is already connected.
  curl_socket_ = open_unix_socket();
  const UniqueFd listener = open_unix_socket();
  if (!curl_socket_.is_open() || !listener.is_open()) return reader_failure(std::strerror(errno));
  const std::string name = listen_at_any_name(listener);
  if (name.empty()) return reader_failure(std::strerror(errno));
  set_up(name);
  curl_multi_add_handle(multi_.get(), easy_.get());
  if (auto failure = accept(listener)) return failure;
  is_in_preamble_ = true;
  auto end = read(remainder.preamble);
  is_in_preamble_ = false;
  return end ? end : read(remainder.bytes);
}

// Any process can connect to an abstract name, and must not get the response.
std::optional<TransferEnd> CurlReader::accept(const UniqueFd& listener) {
  for (int turns = 0; turns < kCurlTurnsLimit; ++turns) {
    if (const auto end = perform()) return reader_failure(end->text.c_str());
    UniqueFd connection(::accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!connection.is_open() && errno != EAGAIN) return reader_failure(std::strerror(errno));
    if (!connection.is_open() || !is_from_this_process(connection)) continue;
    own_socket_ = std::move(connection);
    return std::nullopt;
  }
  return reader_failure("libcurl makes no progress");
}

void CurlReader::set_up(const std::string& socket_name) {
  CURL* curl = easy_.get();
  set_response_options(curl);
  curl_easy_setopt(curl, CURLOPT_URL, "http://response/");
  curl_easy_setopt(curl, CURLOPT_ABSTRACT_UNIX_SOCKET, socket_name.c_str());
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_NOBODY, is_head_request_ ? 1L : 0L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error_text_.data());
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, &lend_socket);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, &curl_socket_);
  curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, &keep_lent_socket);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, &CurlReader::on_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &CurlReader::on_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, this);
}

std::optional<TransferEnd> CurlReader::read(std::string_view bytes) {
  DK_ASSERT(own_socket_.is_open() && !has_ended_);
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kCurlFeedBytes);
    const ssize_t size = ::send(own_socket_.get(), piece.data(), piece.size(), MSG_NOSIGNAL);
    if (size < 0) return reader_failure(std::strerror(errno));
    bytes.remove_prefix(static_cast<std::size_t>(size));
    for (int turns = 0; has_unread_bytes(); ++turns) {
      if (turns == kCurlTurnsLimit) return reader_failure("libcurl makes no progress");
      if (auto end = perform()) return end;
    }
  }
  return std::nullopt;
}

TransferEnd CurlReader::read_end() {
  DK_ASSERT(own_socket_.is_open() && !has_ended_);
  ::shutdown(own_socket_.get(), SHUT_WR);
  for (int turns = 0; turns < kCurlTurnsLimit; ++turns) {
    if (auto end = perform()) return *end;
  }
  return reader_failure("libcurl makes no progress");
}

std::optional<TransferEnd> CurlReader::perform() {
  int count = 0;
  curl_multi_perform(multi_.get(), &count);
  const CURLMsg* message = curl_multi_info_read(multi_.get(), &count);
  if (message == nullptr) return std::nullopt;
  has_ended_ = true;
  return TransferEnd{message->data.result, error_text_.substr(0, error_text_.find('\0'))};
}

bool CurlReader::has_unread_bytes() const {
  int size = 0;
  return ::ioctl(curl_socket_.get(), FIONREAD, &size) == 0 && size > 0;
}

int CurlReader::status() const {
  long code = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &code);
  return static_cast<int>(code);
}

bool CurlReader::keeps_connection() const {
  DK_ASSERT(has_ended_);
  curl_socket_t socket = CURL_SOCKET_BAD;
  curl_easy_getinfo(easy_.get(), CURLINFO_ACTIVESOCKET, &socket);
  return socket != CURL_SOCKET_BAD;
}

std::size_t CurlReader::on_header(char* data, std::size_t size, std::size_t count,
                                  void* self) noexcept {
  auto& reader = *static_cast<CurlReader*>(self);
  const std::string_view line(data, size * count);
  const bool is_taken = reader.is_in_preamble_ || reader.sink_.take_line(reader.status(), line);
  return is_taken ? line.size() : CURL_WRITEFUNC_ERROR;
}

std::size_t CurlReader::on_body(char* data, std::size_t size, std::size_t count,
                                void* self) noexcept {
  auto& reader = *static_cast<CurlReader*>(self);
  const std::string_view part(data, size * count);
  const bool is_taken = reader.is_in_preamble_ || reader.sink_.take_body(part);
  return is_taken ? part.size() : CURL_WRITEFUNC_ERROR;
}

}  // namespace dkron::net
