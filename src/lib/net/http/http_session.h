// HttpSession: makes requests as http_fetch does, but keeps the connection open between them.
//
// Blocking; for one thread at a time.
#pragma once

#include <memory>

#include "lib/net/http/http_client.h"

namespace dkron::net {

class HttpSession {
 public:
  // If the server closes a reused connection without responding, this sends the request again.
  Result<FetchResult> fetch(const FetchOptions& options);
  // This fails instead, so it suits requests that must not be repeated.
  Result<FetchResult> fetch_once(const FetchOptions& options);

 private:
  void* handle();

  std::unique_ptr<void, void (*)(void*)> handle_{nullptr, nullptr};  // A CURL*, once it is needed.
};

}  // namespace dkron::net
