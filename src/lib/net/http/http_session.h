// HttpSession: makes requests as http_fetch does, but keeps the connection open between them.
//
// If the server closes a reused connection without responding, libcurl sends the request again, so
// use it only for requests that may be repeated. Blocking; for one thread at a time.
#pragma once

#include <memory>

#include "lib/net/http/http_client.h"

namespace dkron::net {

class HttpSession {
 public:
  Result<FetchResult> fetch(const FetchOptions& options);

 private:
  std::unique_ptr<void, void (*)(void*)> handle_{nullptr, nullptr};  // A CURL*, once it is needed.
};

}  // namespace dkron::net
