#include "lib/net/http/http_client.h"

#include <curl/curl.h>

#include "lib/net/http/http_exchange.h"
#include "lib/net/http/http_session.h"

namespace dkron::net {

Result<FetchResult> http_fetch(const FetchOptions& options) {
  return HttpSession().fetch(options);
}

Result<FetchResult> HttpSession::fetch(const FetchOptions& options) {
  if (handle_ == nullptr && initialise_curl()) handle_ = {curl_easy_init(), &curl_easy_cleanup};
  Exchange exchange(options, handle_.get());
  for (void* transfer = exchange.begin(); transfer != nullptr;) {
    transfer = exchange.go_on(curl_easy_perform(transfer));
  }
  return exchange.take_result();
}

}  // namespace dkron::net
