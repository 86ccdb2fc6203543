#include "lib/net/tls/client_trust.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <sstream>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/log.h"

namespace dkron::net {
namespace {

constexpr std::size_t kRootFileLimitBytes = std::size_t{4} << 20;
constexpr Duration kRootsCacheTime = minutes(1);
constexpr std::size_t kTrustFilesLimit = 64;  // The least recently used is parsed again.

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

std::shared_ptr<X509_STORE> new_root_store() {
  std::shared_ptr<X509_STORE> store(X509_STORE_new(), &X509_STORE_free);
  DK_ASSERT(store != nullptr);
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  return store;
}

TrustPtr trust_in(std::shared_ptr<X509_STORE> store) {
  auto trust = std::make_shared<Trust>();
  trust->store = std::move(store);
  return trust;
}

TrustPtr parse_root_blocks(const std::set<std::string>& blocks) {
  auto store = new_root_store();
  for (const std::string& block : blocks) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> input(
        BIO_new_mem_buf(block.data(), static_cast<int>(block.size())), &BIO_free);
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr), &X509_free);
    if (certificate != nullptr) X509_STORE_add_cert(store.get(), certificate.get());
  }
  ERR_clear_error();
  return trust_in(std::move(store));
}

TrustPtr find_environment_trust(const RootSources& sources) {
  static std::mutex mutex;
  static RootSources cached_sources;
  static std::set<std::string> cached_blocks;
  static TrustPtr trust;
  static Duration expires_at{0};
  const std::lock_guard lock(mutex);
  const Duration now = system_clock().steady();
  if (trust != nullptr && sources == cached_sources && now < expires_at) return trust;
  std::set<std::string> blocks = read_root_blocks(sources);
  if (trust == nullptr || blocks != cached_blocks) trust = parse_root_blocks(blocks);
  cached_blocks = std::move(blocks);
  cached_sources = sources;
  expires_at = now + kRootsCacheTime;
  return trust;
}

// The lock is not held while a file is parsed, so that it delays no connection that uses another.
class TrustFiles {
 public:
  TrustPtr find(const std::string& path) {
    std::string version;
    append_file_version(path, &version);
    const std::shared_ptr<Entry> entry = entry_of(path);
    const std::lock_guard lock(entry->mutex);
    if (entry->version == version) return entry->trust;
    std::error_code error;
    auto store = new_root_store();
    const bool is_valid = std::filesystem::is_regular_file(path, error) &&
                          X509_STORE_load_file(store.get(), path.c_str()) == 1;
    ERR_clear_error();
    entry->trust = is_valid ? trust_in(std::move(store)) : nullptr;
    entry->version = is_valid ? std::move(version) : "";
    return entry->trust;
  }

 private:
  struct Entry {
    std::mutex mutex;  // Guards the next two.
    std::string version;
    TrustPtr trust;
    std::uint64_t last_use = 0;
  };

  std::shared_ptr<Entry> entry_of(const std::string& path) {
    const std::lock_guard lock(mutex_);
    if (entries_.size() == kTrustFilesLimit && !entries_.contains(path)) {
      entries_.erase(std::ranges::min_element(
          entries_, {}, [](const auto& one) { return one.second->last_use; }));
    }
    std::shared_ptr<Entry>& entry = entries_[path];
    if (entry == nullptr) entry = std::make_shared<Entry>();
    entry->last_use = ++uses_;
    return entry;
  }

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::uint64_t uses_ = 0;
};

CURLcode prepare_context(CURL*, void* raw_context, void* data) noexcept {
  auto* context = static_cast<SSL_CTX*>(raw_context);
  const auto& settings = *static_cast<const ClientTls*>(data);
  // Many servers end a response by closing the connection without TLS's close_notify. Go accepts
  // it.
  SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
  const TrustPtr& trust = settings.trust;
  if (trust == nullptr) return CURLE_OK;
  // libcurl adds its own certificates to the ordinary store, but leaves this one alone.
  if (trust->store != nullptr) {
    SSL_CTX_set1_verify_cert_store(context, trust->store.get());
    SSL_CTX_set1_chain_cert_store(context, trust->store.get());  // Completes our own certificate.
  }
  if (!settings.session_key.empty())
    ClientSessions::attach(context, {trust, &trust->sessions}, settings.session_key);
  return CURLE_OK;
}

}  // namespace

std::string roots_from_environment() {
  const RootSources sources = root_sources();
  std::string pem;
  if (!sources.is_set()) return pem;
  for (const std::string& block : read_root_blocks(sources)) pem += block;
  return pem;
}

TrustPtr find_trust(const std::string& ca_file) {
  static TrustFiles files;
  if (!ca_file.empty()) return files.find(ca_file);
  const RootSources sources = root_sources();
  return sources.is_set() ? find_environment_trust(sources) : nullptr;
}

TrustPtr find_default_trust() {
  const char* bundle = curl_version_info(CURLVERSION_NOW)->cainfo;
  return find_trust(root_sources().is_set() || bundle == nullptr ? "" : bundle);
}

TrustPtr trust_in_anybody() {
  static const TrustPtr kTrust = trust_in(nullptr);
  return kTrust;
}

void append_file_version(const std::string& path, std::string* key) {
  struct stat status{};
  if (path.empty()) return key->push_back('\0');
  ::stat(path.c_str(), &status);  // A missing file has the version 0.
  fmt::format_to(std::back_inserter(*key), "{}{}{} {} {}.{}", '\0', path, status.st_ino,
                 status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

void set_up_client_tls(void* curl, const ClientTls* settings) {
  DK_ASSERT(settings != nullptr);
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, &prepare_context);
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_DATA, settings);
  if (settings->trust == nullptr && settings->ca_file.empty()) return;
  curl_easy_setopt(curl, CURLOPT_CAINFO,
                   settings->trust != nullptr ? nullptr : settings->ca_file.c_str());
  curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);  // Otherwise the system's stay trusted.
}

}  // namespace dkron::net
