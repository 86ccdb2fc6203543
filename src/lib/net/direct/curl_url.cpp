#include "lib/net/direct/curl_url.h"

#include <curl/curl.h>

#include <memory>

namespace dkron::net {
namespace {

class CurlUrl {
 public:
  // A relative URL is resolved against the one that was set before.
  bool set(const std::string& url, unsigned flags = 0) {
    return curl_url_set(url_.get(), CURLUPART_URL, url.c_str(), flags) == CURLUE_OK;
  }
  std::string get(CURLUPart part, unsigned flags = 0) const {
    char* text = nullptr;
    if (curl_url_get(url_.get(), part, &text, flags) != CURLUE_OK) return "";
    const std::unique_ptr<char, decltype(&curl_free)> owner(text, &curl_free);
    return text;
  }

 private:
  std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), &curl_url_cleanup};
};

}  // namespace

std::string host_header_of(const std::string& url) {
  CurlUrl parsed;
  parsed.set(url);
  const std::string port = parsed.get(CURLUPART_PORT, CURLU_NO_DEFAULT_PORT);
  return parsed.get(CURLUPART_HOST) + (port.empty() ? "" : ":" + port);
}

std::string resolve_location(const std::string& url, const std::string& location) {
  CurlUrl parsed;
  const bool is_valid =
      parsed.set(url, CURLU_PATH_AS_IS) && parsed.set(location, CURLU_NON_SUPPORT_SCHEME);
  return is_valid ? parsed.get(CURLUPART_URL) : location;
}

}  // namespace dkron::net
