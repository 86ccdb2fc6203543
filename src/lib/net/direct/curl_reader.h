// CurlReader: lets libcurl read a response whose bytes the caller receives.
//
// libcurl has no parser that can be called by itself. So it performs a transfer over a Unix socket
// within this process, whose request is discarded. Nothing blocks.
// For net/ only. One thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/file.h"
#include "lib/net/direct/response_reader.h"

namespace dkron::net {

struct TransferEnd {
  int code = 0;        // A CURLcode.
  std::string text{};  // What libcurl would write to its error buffer, unless it has.
};

// The options of a handle (a CURL*) that decide how libcurl reads a response.
void set_response_options(void* handle);

class CurlReader {
 public:
  // The sink outlives the reader.
  CurlReader(ResponseSink& sink, bool is_head_request);
  ~CurlReader();
  CurlReader(const CurlReader&) = delete;
  CurlReader& operator=(const CurlReader&) = delete;

  // Call it first. Each of these returns the end once the response is complete or has failed, and
  // none may be called after that.
  std::optional<TransferEnd> begin(const ResponseReader::Remainder& remainder);
  std::optional<TransferEnd> read(std::string_view bytes);
  TransferEnd read_end();

  int status() const;
  // After the end: whether the server has left the connection open.
  bool keeps_connection() const;

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;

  void set_up(const std::string& socket_name);
  std::optional<TransferEnd> accept(const UniqueFd& listener);
  std::optional<TransferEnd> perform();
  bool has_unread_bytes() const;

  static std::size_t on_header(char* data, std::size_t size, std::size_t count,
                               void* self) noexcept;
  static std::size_t on_body(char* data, std::size_t size, std::size_t count, void* self) noexcept;

  ResponseSink& sink_;
  const bool is_head_request_;
  bool is_in_preamble_ = false;
  bool has_ended_ = false;
  std::string error_text_;
  UniqueFd own_socket_;
  UniqueFd curl_socket_;
  Handle easy_;
  Handle multi_;
};

}  // namespace dkron::net
