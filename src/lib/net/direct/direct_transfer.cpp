#include "lib/net/direct/direct_transfer.h"

#include <curl/curl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::net {
namespace {

constexpr std::size_t kDirectBufferBytes = std::size_t{64} * 1024;
// After so many reads, a long response lets the other transfers of the thread go on.
constexpr int kDirectReadsPerTurn = 8;

bool is_sent_as_written(std::string_view url) {
  if ((!url.starts_with("http://") && !url.starts_with("https://")) || url.ends_with('?'))
    return false;
  bool is_authority = true;
  for (const char c : url.substr(url.find('/') + 2)) {
    is_authority = is_authority && c != '/' && c != '?';
    if (c < ' ' || c > '~' || c == '#' || (is_authority && (c == '@' || c == '%'))) return false;
  }
  return true;
}

DirectTransfer::End socket_outcome(ssize_t result, CURLcode failure, std::size_t* size) {
  const int error = errno;
  *size = static_cast<std::size_t>(std::max<ssize_t>(result, 0));
  if (result >= 0) return {CURLE_OK};
  if (error == EAGAIN || error == EINTR) return {CURLE_AGAIN};
  const std::string call = failure == CURLE_SEND_ERROR ? "Send" : "Recv";
  return {failure, call + " failure: " + std::strerror(error)};
}

}  // namespace

bool can_send_directly(const FetchOptions& request) {
  return !request.uses_proxy && request.unix_socket.empty() && !request.on_connected &&
         request.connect_timeout == Duration(0) && request.stall_timeout == Duration(0) &&
         is_sent_as_written(request.url) && find_header(request.headers, "Expect").empty();
}

DirectTransfer::DirectTransfer(ConnectionPool::Connection& connection, const Hop& hop,
                               std::string_view body, ResponseSink& sink)
    : connection_(connection),
      request_(format_request(hop, connection.host_header(), body)),
      sink_(sink),
      is_head_request_(hop.method == "HEAD"),
      reader_(sink, is_head_request_) {}

std::optional<DirectTransfer::End> DirectTransfer::go_on() {
  if (auto end = receive()) return end;
  return send();
}

std::uint32_t DirectTransfer::events() const {
  return (is_reading() ? EPOLLIN : 0U) | (!is_sent() || has_yielded_ ? EPOLLOUT : 0U);
}

bool DirectTransfer::allows_reuse() const {
  return state_ == ResponseReader::State::Complete && is_sent() && reader_.allows_reuse();
}

std::optional<DirectTransfer::End> DirectTransfer::send() {
  if (is_sent()) return std::nullopt;
  std::size_t size = 0;
  End outcome = write_some(&size);
  if (outcome.code == CURLE_AGAIN) return std::nullopt;
  sent_bytes_ += size;
  if (outcome.code == CURLE_OK) return judge_response();
  // The server may have said why it has closed the connection.
  if (auto end = receive(); end && end->code == CURLE_OK) return end;
  return explain(std::move(outcome));
}

std::optional<DirectTransfer::End> DirectTransfer::receive() {
  std::array<char, kDirectBufferBytes> buffer;
  for (int reads = 0; is_reading(); ++reads) {
    has_yielded_ = reads == kDirectReadsPerTurn;
    if (has_yielded_) break;
    std::size_t size = 0;
    End outcome = read_some(buffer.data(), buffer.size(), &size);
    if (outcome.code == CURLE_AGAIN) break;
    if (outcome.code != CURLE_OK) return explain(std::move(outcome));
    has_received_ |= size > 0;
    parse({buffer.data(), size});
  }
  return judge_response();
}

void DirectTransfer::parse(std::string_view bytes) {
  DK_ASSERT(is_reading());
  if (curl_reader_ == nullptr) {
    state_ = bytes.empty() ? reader_.read_end() : reader_.read(bytes);
    if (state_ != ResponseReader::State::Unusual) return;
    curl_reader_ = std::make_unique<CurlReader>(sink_, is_head_request_);
    curl_end_ = curl_reader_->begin(reader_.remainder());
  } else {
    curl_end_ = curl_reader_->read(bytes);
  }
  if (bytes.empty() && !curl_end_) curl_end_ = curl_reader_->read_end();
}

bool DirectTransfer::is_reading() const {
  return curl_reader_ == nullptr ? state_ == ResponseReader::State::Reading : !curl_end_;
}

std::optional<DirectTransfer::End> DirectTransfer::judge_response() const {
  using enum ResponseReader::State;
  switch (state_) {
    case Reading: break;
    case Complete:
      // A server that accepts a request early still gets all of it, unless it is closing.
      if (is_sent() || reader_.status() >= 300 || !reader_.allows_reuse()) return End{CURLE_OK};
      break;
    case Stopped: return End{CURLE_WRITE_ERROR};
    case Unusual: return judge_unusual_response();
    case Empty: return End{CURLE_GOT_NOTHING};
    case Cut: return End{CURLE_PARTIAL_FILE};
  }
  return std::nullopt;
}

// As above, a server that has accepted the request gets all of it, unless it is closing.
std::optional<DirectTransfer::End> DirectTransfer::judge_unusual_response() const {
  const bool is_accepted_early = curl_end_ && curl_end_->code == CURLE_OK && !is_sent() &&
                                 curl_reader_->status() < 300 && curl_reader_->keeps_connection();
  return is_accepted_early ? std::nullopt : curl_end_;
}

// A server that closes a connection as a request arrives resets it.
DirectTransfer::End DirectTransfer::explain(End failure) const {
  return connection_.was_reused() && !has_received_ ? End{CURLE_GOT_NOTHING} : std::move(failure);
}

// Without TLS, libcurl would add nothing but a search for the socket.
DirectTransfer::End DirectTransfer::write_some(std::size_t* size) {
  const auto part = std::string_view(request_).substr(sent_bytes_, kDirectBufferBytes);
  if (connection_.has_tls())
    return {curl_easy_send(connection_.handle(), part.data(), part.size(), size)};
  return socket_outcome(::send(connection_.socket(), part.data(), part.size(), MSG_NOSIGNAL),
                        CURLE_SEND_ERROR, size);
}

DirectTransfer::End DirectTransfer::read_some(char* buffer, std::size_t capacity,
                                              std::size_t* size) {
  if (connection_.has_tls()) return {curl_easy_recv(connection_.handle(), buffer, capacity, size)};
  return socket_outcome(::recv(connection_.socket(), buffer, capacity, 0), CURLE_RECV_ERROR, size);
}

}  // namespace dkron::net
