// http_fetch: one HTTP exchange through libcurl, blocking (worker threads and command-line tools).
//
// It follows the rules of Go's client (net/http_hop.h, net/http_proxy.h, net/client_trust.h): http
// and https only, at most `redirect_limit` redirects. The body beyond `body_limit_bytes` is dropped
// and `body_truncated` set; without keep_tail or reads_to_end the transfer ends there. Nothing is
// added to the first request but Host, Content-Length and `Accept-Encoding: gzip` (unless given).
// Only that gzip is unpacked, and limits count unpacked bytes. Other encodings are left as they
// are.
//
// A transport failure is an Error with the texts of Go's client where users of the original know
// them (spec executors 2), for example
// `Get "http://127.0.0.1:1/": dial tcp 127.0.0.1:1: connect: connection refused`. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/net/http/http.h"

namespace dkron::net {

struct FetchOptions {
  std::string method = "GET";
  std::string url;
  Headers headers;
  std::string body;
  Duration timeout = seconds(30);  // 0 = none
  std::size_t body_limit_bytes = std::size_t{16} * 1024 * 1024;
  bool keep_tail = false;   // Truncation keeps the last bytes instead of the first.
  std::string ca_file;      // https: trust these certificates (PEM) and no other; "" = the system's
  bool verify_peer = true;  // https: false trusts anybody.
  std::string certificate_file;  // https: ours, with its key (PEM); "" = none.
  std::string key_file;
  bool uses_proxy = false;  // That of the environment: http_proxy, HTTPS_PROXY, no_proxy and so on.
  int redirect_limit = 10;  // 0 = redirects are not followed but returned.
  bool hides_url = false;   // It is a secret: errors name scheme and host only.
  const std::atomic<bool>* canceled = nullptr;  // http_fetch checks it at least once a second.
  // Gets the body of a 2xx answer as it comes, instead of FetchResult; false ends the transfer with
  // Canceled.
  std::function<bool(std::string_view)> on_body;
  // Sees the body of the last answer as it comes, which FetchResult has all the same. Not to block.
  std::function<void(std::string_view)> on_part;
  Duration connect_timeout{0};  // Includes the name lookup and TLS. 0 = only `timeout` applies.
  Duration stall_timeout{0};    // The longest time without progress, in whole seconds. 0 = none.
  // Called right before a request is sent. If it never was, the server has received nothing.
  std::function<void()> on_connected;
  // Reads past `body_limit_bytes`, so that `on_part` sees everything and a broken end is an error.
  bool reads_to_end = false;
  std::string unix_socket;  // If set, connects to this path instead of the URL's host.
  std::function<void()> on_begin;  // Called when a Fetcher takes the request from its queue.
  bool keeps_body = false;  // A redirect that would drop the body is returned, not followed.
  bool keeps_method = false;  // So is one that would change the method, except a 303.
};

struct FetchResult {
  int status = 0;
  Headers headers;
  std::string body;
  bool body_truncated = false;
};

Result<FetchResult> http_fetch(const FetchOptions& options);

}  // namespace dkron::net
