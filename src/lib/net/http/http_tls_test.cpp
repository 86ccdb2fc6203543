// http_fetch over TLS, against a server with a certificate of its own making.
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/eventfd.h>

#include <csignal>
#include <cstdlib>
#include <future>
#include <memory>

#include "lib/base/test_directory.h"
#include "lib/net/direct/test_support.h"
#include "lib/net/http/http_fetcher.h"
#include "lib/net/http/http_url.h"
#include "lib/net/test_support.h"
#include "lib/net/tls/test_certificates.h"

namespace dkron::net {
namespace {

using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using Context = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;
using Session = std::unique_ptr<SSL, decltype(&SSL_free)>;

// Self-signed, for one name ("IP:127.0.0.1").
Certificate make_certificate(EVP_PKEY* key, const std::string& name) {
  Certificate certificate(X509_new(), &X509_free);
  X509* x509 = certificate.get();
  X509_set_version(x509, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(x509), 1);
  X509_gmtime_adj(X509_getm_notBefore(x509), -3600);
  X509_gmtime_adj(X509_getm_notAfter(x509), 3600);
  X509_set_pubkey(x509, key);
  X509_NAME* subject = X509_get_subject_name(x509);
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>("test"), -1, -1, 0);
  X509_set_issuer_name(x509, subject);
  X509_EXTENSION* extension =
      X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, name.c_str());
  X509_add_ext(x509, extension, -1);
  X509_EXTENSION_free(extension);
  EXPECT_GT(X509_sign(x509, key, EVP_sha256()), 0);
  return certificate;
}

// Answers each connection's first request with "hello", on a thread of its own.
class TlsServer {
 public:
  // `client_ca`: a file of those whose certificate a client must have; "": none is needed.
  explicit TlsServer(const std::string& name, const Path& client_ca = {}) {
    if (!client_ca.empty()) {
      EXPECT_EQ(SSL_CTX_load_verify_file(context_.get(), client_ca.c_str()), 1);
      SSL_CTX_set_verify(context_.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                         nullptr);
    }
    certificate_ = make_certificate(key_.get(), name);
    SSL_CTX_use_certificate(context_.get(), certificate_.get());
    SSL_CTX_use_PrivateKey(context_.get(), key_.get());
    stop_ = UniqueFd(::eventfd(0, EFD_CLOEXEC));
    listener_ = UniqueFd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    ::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size);
    url_ = "https://127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "/";
    thread_ = std::thread([this] { run(); });
  }
  ~TlsServer() {
    ::eventfd_write(stop_.get(), 1);
    thread_.join();
  }
  const std::string& url() const { return url_; }
  Path write_certificate(const Path& path) const {
    std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "w"), &BIO_free);
    EXPECT_EQ(PEM_write_bio_X509(file.get(), certificate_.get()), 1);
    return path;
  }

 private:
  void run() {
    // OpenSSL writes without MSG_NOSIGNAL, and clients that do not trust us go away.
    sigset_t signals;
    ::sigemptyset(&signals);
    ::sigaddset(&signals, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    for (;;) {
      pollfd entries[2] = {{stop_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
      ::poll(entries, 2, -1);
      if (entries[0].revents != 0) return;
      const UniqueFd connection(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      serve(connection.get());
    }
  }
  void serve(int fd) {
    const Session session(SSL_new(context_.get()), &SSL_free);
    SSL_set_fd(session.get(), fd);
    if (SSL_accept(session.get()) != 1) return;  // The client did not trust us.
    char request[4096];
    if (SSL_read(session.get(), request, sizeof request) <= 0) return;
    const bool closes_plainly = std::string_view(request, 10) == "GET /close";
    const std::string_view answer =
        closes_plainly ? "HTTP/1.0 200 OK\r\n\r\nhello"
                       : "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 5\r\n\r\nhello";
    SSL_write(session.get(), answer.data(), static_cast<int>(answer.size()));
    if (!closes_plainly) SSL_shutdown(session.get());
  }

  Key key_{EVP_EC_gen("P-256"), &EVP_PKEY_free};
  Certificate certificate_{nullptr, &X509_free};
  Context context_{SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
  UniqueFd stop_;
  UniqueFd listener_;
  std::string url_;
  std::thread thread_;
};

Result<FetchResult> fetch_both_ways(const FetchOptions& options) {
  const auto direct = test::fetch_with(*make_fetcher(), options);
  auto result = http_fetch(options);
  EXPECT_EQ(direct.has_value(), result.has_value());
  // Whether a refused client sees the alert or the reset first is a matter of timing.
  if (result || result.error().code != ErrorCode::Unavailable) {
    EXPECT_EQ(test::describe_fetch(direct), test::describe_fetch(result));
  }
  return result;
}

std::string fetch(const std::string& url, const Path& ca_file) {
  FetchOptions options;
  options.url = url;
  options.ca_file = ca_file.string();
  const auto result = fetch_both_ways(options);
  if (result) return result->body;
  const std::string& text = result.error().message;
  return text.substr(text.find(": ") + 2);
}

TEST(HttpTls, trusts_the_given_certificates) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  EXPECT_EQ(fetch(server.url(), server.write_certificate(directory.path() / "ca")), "hello");
}

TEST(HttpTls, trusts_the_certificates_that_the_environment_names) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  const TlsServer other("IP:127.0.0.1");
  const Path file = server.write_certificate(directory.path() / "any name");
  ::setenv("SSL_CERT_FILE", file.c_str(), 1);
  EXPECT_EQ(fetch(server.url(), ""), "hello");
  EXPECT_NE(fetch(other.url(), ""), "hello");
  ::unsetenv("SSL_CERT_FILE");
  ::setenv("SSL_CERT_DIR", ("/nowhere:" + directory.path().string()).c_str(), 1);
  EXPECT_EQ(fetch(server.url(), ""), "hello");
  EXPECT_NE(fetch(server.url(), other.write_certificate(directory.path() / "other")), "hello");
  ::unsetenv("SSL_CERT_DIR");
  EXPECT_NE(fetch(server.url(), ""), "hello");
}

TEST(HttpTls, accepts_a_body_that_ends_without_close_notify) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  EXPECT_EQ(fetch(net::url_origin(server.url()) + "/close",
                  server.write_certificate(directory.path() / "ca")),
            "hello");
}

TEST(HttpTls, trusts_no_other_certificates) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  const TlsServer other("IP:127.0.0.1");
  const std::string unknown =
      "tls: failed to verify certificate: x509: certificate signed by unknown authority";
  EXPECT_EQ(fetch(server.url(), ""), unknown);
  const std::string mixed = fetch(server.url(), other.write_certificate(directory.path() / "ca"));
  EXPECT_EQ(mixed.find("tls: "), 0U) << mixed;
}

TEST(HttpTls, checks_the_name_in_the_certificate) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:10.0.0.1");
  const std::string text = fetch(server.url(), server.write_certificate(directory.path() / "ca"));
  EXPECT_EQ(text.find("tls: failed to verify certificate: x509: "), 0U) << text;
}

TEST(HttpTls, fails_without_the_file) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  const std::string text = fetch(server.url(), directory.path() / "missing");
  EXPECT_EQ(text.find("tls: "), 0U) << text;
}

class ClientCertificate : public testing::Test {
 protected:
  std::string fetch(const Path& certificate, const Path& key) {
    FetchOptions options;
    options.url = server_.url();
    options.verify_peer = false;
    options.certificate_file = certificate.string();
    options.key_file = key.string();
    const auto result = fetch_both_ways(options);
    return result ? result->body : result.error().message;
  }
  Path write(const char* name, const std::string& text) {
    return test::write_text(directory_.path() / name, text);
  }

  const testing_support::TemporaryDirectory directory_;
  const test::Authority authority_;
  const TlsServer server_{"IP:127.0.0.1", write("ca", authority_.pem())};
};

TEST_F(ClientCertificate, is_shown_to_who_asks_for_it) {
  const auto [certificate, key] = authority_.issue();
  EXPECT_EQ(fetch(write("certificate", certificate), write("key", key)), "hello");
  EXPECT_NE(fetch("", ""), "hello");
}

TEST_F(ClientCertificate, with_an_encrypted_key_fails_and_asks_nobody_for_the_password) {
  const auto [certificate, key] = authority_.issue();
  const std::unique_ptr<BIO, decltype(&BIO_free)> plain(
      BIO_new_mem_buf(key.data(), static_cast<int>(key.size())), &BIO_free);
  const Key read(PEM_read_bio_PrivateKey(plain.get(), nullptr, nullptr, nullptr), &EVP_PKEY_free);
  const Path file = directory_.path() / "encrypted";
  std::unique_ptr<BIO, decltype(&BIO_free)> encrypted(BIO_new_file(file.c_str(), "w"), &BIO_free);
  std::string password = "secret";
  ASSERT_EQ(PEM_write_bio_PrivateKey(encrypted.get(), read.get(), EVP_aes_256_cbc(),
                                     reinterpret_cast<unsigned char*>(password.data()),
                                     static_cast<int>(password.size()), nullptr, nullptr),
            1);
  encrypted.reset();
  testing::internal::CaptureStderr();  // Where the question goes when there is no terminal.
  const std::string text = fetch(write("certificate", certificate), file);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
  EXPECT_NE(text.find("tls: "), text.npos) << text;
  EXPECT_NE(text.find("encrypted"), text.npos) << text;
}

// The jobs of a node share a Fetcher, and each has its own idea of whom to trust.
TEST(HttpTls, an_exchange_owes_nothing_to_the_one_before_it) {
  const testing_support::TemporaryDirectory directory;
  const TlsServer server("IP:127.0.0.1");
  const auto fetcher = make_fetcher();
  std::uint64_t id = 0;
  const auto ask = [&](const Path& ca_file, bool verify_peer) {
    FetchOptions options;
    options.url = server.url();
    options.ca_file = ca_file.string();
    options.verify_peer = verify_peer;
    const auto text = std::make_shared<std::promise<std::string>>();  // Outlives set_value().
    fetcher->fetch(++id, std::move(options), [text](const Result<FetchResult>& result) {
      text->set_value(result ? result->body : "refused");
    });
    return text->get_future().get();
  };
  const Path ca_file = server.write_certificate(directory.path() / "ca");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(ask("", true), "refused");
    EXPECT_EQ(ask("", false), "hello");
    EXPECT_EQ(ask("", true), "refused");
    EXPECT_EQ(ask(ca_file, true), "hello");
  }
  const TlsServer other("IP:127.0.0.1");
  other.write_certificate(ca_file);
  EXPECT_EQ(ask(ca_file, true), "refused") << "the file has changed";
}

}  // namespace
}  // namespace dkron::net
