#include "lib/net/tls/client_trust.h"

#include <curl/curl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <mutex>
#include <set>
#include <sstream>

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/log.h"

namespace dkron::net {
namespace {

constexpr std::size_t kRootFileLimitBytes = std::size_t{4} << 20;
constexpr Duration kRootsCacheTime = minutes(1);

struct RootSources {
  std::string file;
  std::string directories;

  bool is_set() const { return !file.empty() || !directories.empty(); }
  bool operator==(const RootSources&) const = default;
};

RootSources root_sources() {
  const auto read = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  return {read("SSL_CERT_FILE"), read("SSL_CERT_DIR")};
}

// Returns how many certificates the file has. The set drops the many duplicates in /etc/ssl/certs.
std::size_t add_pem_blocks(const Path& file, std::set<std::string>* blocks) {
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error)) return 0;
  const std::string text = read_file(file, kRootFileLimitBytes).value_or("");
  std::size_t count = 0;
  for (std::size_t end = 0;; ++count) {
    const std::size_t begin = text.find("-----BEGIN CERTIFICATE-----", end);
    end = text.find(kEnd, begin);
    if (end == text.npos) return count;
    blocks->insert(text.substr(begin, end + kEnd.size() - begin) + "\n");
  }
}

std::set<std::string> read_root_blocks(const RootSources& sources) {
  const auto warn = [](const char* variable, const std::string& path) {
    log::warning("tls: Found no readable CA certificate", {{"variable", variable}, {"path", path}});
  };
  std::set<std::string> blocks;
  if (!sources.file.empty()) {
    if (add_pem_blocks(sources.file, &blocks) == 0) warn("SSL_CERT_FILE", sources.file);
  } else if (const char* bundle = curl_version_info(CURLVERSION_NOW)->cainfo) {
    add_pem_blocks(bundle, &blocks);
  }
  std::size_t count = 0;
  std::istringstream list(sources.directories.empty() ? "/etc/ssl/certs" : sources.directories);
  for (std::string directory; std::getline(list, directory, ':');) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
      count += add_pem_blocks(entry->path(), &blocks);
    }
  }
  if (count == 0 && !sources.directories.empty()) warn("SSL_CERT_DIR", sources.directories);
  return blocks;
}

std::shared_ptr<X509_STORE> make_root_store(const RootSources& sources) {
  std::shared_ptr<X509_STORE> store(X509_STORE_new(), &X509_STORE_free);
  if (store == nullptr) return store;
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  for (const std::string& block : read_root_blocks(sources)) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> input(
        BIO_new_mem_buf(block.data(), static_cast<int>(block.size())), &BIO_free);
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr), &X509_free);
    if (certificate != nullptr) X509_STORE_add_cert(store.get(), certificate.get());
  }
  ERR_clear_error();
  return store;
}

// Parsing the certificates takes tens of milliseconds, so connections share one store.
std::shared_ptr<X509_STORE> cached_root_store() {
  static std::mutex mutex;
  static RootSources cached_sources;
  static std::shared_ptr<X509_STORE> store;
  static Duration expires_at{0};
  const std::lock_guard lock(mutex);
  const RootSources sources = root_sources();
  const Duration now = system_clock().steady();
  if (store == nullptr || sources != cached_sources || now >= expires_at) {
    store = make_root_store(sources);
    cached_sources = sources;
    expires_at = now + kRootsCacheTime;
  }
  return store;
}

// Many servers end a response by closing the connection without TLS's close_notify. Go accepts it.
CURLcode accept_plain_close(CURL*, void* context, void*) noexcept {
  SSL_CTX_set_options(static_cast<SSL_CTX*>(context), SSL_OP_IGNORE_UNEXPECTED_EOF);
  return CURLE_OK;
}

CURLcode use_environment_roots(CURL* curl, void* context, void* data) noexcept {
  const auto store = cached_root_store();
  if (store == nullptr) return CURLE_OUT_OF_MEMORY;
  // libcurl adds its own certificates to the ordinary store, but leaves this one alone.
  SSL_CTX_set1_verify_cert_store(static_cast<SSL_CTX*>(context), store.get());
  return accept_plain_close(curl, context, data);
}

}  // namespace

std::string roots_from_environment() {
  const RootSources sources = root_sources();
  std::string pem;
  if (!sources.is_set()) return pem;
  for (const std::string& block : read_root_blocks(sources)) pem += block;
  return pem;
}

void set_up_client_tls(void* curl, const std::string& ca_file) {
  const bool uses_environment = ca_file.empty() && root_sources().is_set();
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION,
                   uses_environment ? &use_environment_roots : &accept_plain_close);
  if (ca_file.empty() && !uses_environment) return;
  curl_easy_setopt(curl, CURLOPT_CAINFO, uses_environment ? nullptr : ca_file.c_str());
  curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);  // Otherwise the system's stay trusted.
}

}  // namespace dkron::net
