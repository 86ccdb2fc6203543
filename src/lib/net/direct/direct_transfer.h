// DirectTransfer: one request and its response on a connection that libcurl has only opened.
//
// libcurl looks up the name, connects and encrypts, but its own transfers cost a quarter of a run,
// and cannot use a connection that was opened ahead of them. This class sends the same bytes, once,
// and ends with the code that libcurl would give, so that Exchange treats both alike.
// For net/ only. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/net/direct/curl_reader.h"
#include "lib/net/direct/response_reader.h"
#include "lib/net/http/http_hop.h"
#include "lib/net/pool/http_pool.h"

namespace dkron::net {

// False if the request needs more of libcurl, such as a proxy, `Expect`, or a URL that it rewrites.
bool can_send_directly(const FetchOptions& request);

class DirectTransfer {
 public:
  using End = TransferEnd;

  // The connection is open. It and the sink outlive the transfer.
  DirectTransfer(ConnectionPool::Connection& connection, const Hop& hop, std::string_view body,
                 ResponseSink& sink);

  // Both do what they can without blocking. Until one returns the end, call go_on() whenever the
  // socket has one of events(), which are those of epoll.
  std::optional<End> begin() { return send(); }
  std::optional<End> go_on();
  std::uint32_t events() const;

  bool allows_reuse() const;

 private:
  std::optional<End> send();
  std::optional<End> receive();
  void parse(std::string_view bytes);  // Empty at the end of the connection.
  bool is_reading() const;
  std::optional<End> judge_response() const;
  std::optional<End> judge_unusual_response() const;
  End explain(End failure) const;
  End write_some(std::size_t* size);
  End read_some(char* buffer, std::size_t capacity, std::size_t* size);
  bool is_sent() const { return sent_bytes_ == request_.size(); }

  ConnectionPool::Connection& connection_;
  const std::string request_;
  std::size_t sent_bytes_ = 0;
  ResponseSink& sink_;
  const bool is_head_request_;
  ResponseReader reader_;
  ResponseReader::State state_ = ResponseReader::State::Reading;
  std::unique_ptr<CurlReader> curl_reader_;  // In the state Unusual.
  std::optional<End> curl_end_;
  bool has_received_ = false;
  bool has_yielded_ = false;  // There may be more to read, even if only in the buffers of TLS.
};

}  // namespace dkron::net
