#include "lib/net/http/http_client.h"

#include <curl/curl.h>

#include "lib/net/http/http_exchange.h"
#include "lib/net/http/http_session.h"

namespace dkron::net {
namespace {

Result<FetchResult> perform(const FetchOptions& options, void* handle, Exchange::Resend resend) {
  Exchange exchange(options, handle, resend);
  for (void* transfer = exchange.begin(); transfer != nullptr;) {
    transfer = exchange.go_on(curl_easy_perform(transfer));
  }
  return exchange.take_result();
}

}  // namespace

Result<FetchResult> http_fetch(const FetchOptions& options) {
  return HttpSession().fetch(options);
}

Result<FetchResult> HttpSession::fetch(const FetchOptions& options) {
  return perform(options, handle(), Exchange::Resend::OnNewConnection);
}

Result<FetchResult> HttpSession::fetch_once(const FetchOptions& options) {
  return perform(options, handle(), Exchange::Resend::Never);
}

void* HttpSession::handle() {
  if (handle_ == nullptr && initialise_curl()) handle_ = {curl_easy_init(), &curl_easy_cleanup};
  return handle_.get();
}

}  // namespace dkron::net
