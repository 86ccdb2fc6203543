// Exchange: one HTTP exchange as a sequence of libcurl transfers (one for each redirect).
//
// It says what is to be transferred and what came of it; who performs the transfers is another
// matter: http_fetch one after the other, Fetcher many at once. For net/ only. Used by one thread
// at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "lib/net/direct/response_reader.h"
#include "lib/net/http/http_client.h"
#include "lib/net/http/http_hop.h"

namespace dkron::net {

// Once for the process; false when curl cannot be used.
bool initialise_curl();

class Exchange {
 public:
  // What to do when a connection that was used before closes without a response. The server may
  // have processed the request. Those that never resend also share TLS sessions.
  enum class Resend : std::uint8_t { OnNewConnection, Never };

  // The options outlive it. So does `handle` (a CURL*), which keeps connections for later
  // exchanges.
  explicit Exchange(const FetchOptions& options, void* handle = nullptr,
                    Resend resend = Resend::OnNewConnection);
  ~Exchange();

  // Both give the transfer (a CURL*) that is to be performed next; null when there is none, because
  // the exchange is over.
  void* begin();
  // After a transfer, with its CURLcode. `error_text` replaces that of libcurl.
  void* go_on(int code, std::string_view error_text = {});
  Result<FetchResult> take_result();

  // In place of begin(), if a DirectTransfer is to carry the first request. It takes over the
  // headers of the options. False if the exchange is over.
  bool begin_direct(Headers headers);
  // A transfer that only connects the handle. Call go_on() if it fails.
  void* connect();
  const Hop& hop() const;
  ResponseSink& sink();
  Duration deadline() const;  // On the steady clock. Duration::max() if there is none.

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::net
