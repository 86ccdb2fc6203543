#include "extensions/oidc/service.h"

#include <map>

#include "extensions/oidc/code_flow.h"
#include "lib/net/http/http_fetcher.h"

namespace dkron::oidc {

struct Service::Parts : std::enable_shared_from_this<Parts> {
  // Callbacks stay on the main loop's thread. A response that arrives after the end is dropped.
  void fetch(TaskLoop& loop, net::FetchOptions request, OnFetched done) {
    if (fetcher == nullptr) fetcher = net::make_fetcher();
    // A reused connection can fail a sign-in, and would save little.
    request.headers.emplace_back("Connection", "close");
    const std::uint64_t id = ++last_id;
    waiting.emplace(id, std::move(done));
    fetcher->fetch(id, std::move(request),
                   [&loop, id, weak = weak_from_this()](Result<net::FetchResult> response) {
                     loop.post([id, weak, response = std::move(response)] {
                       if (const auto parts = weak.lock())
                         parts->waiting.extract(id).mapped()(response);
                     });
                   });
  }

  std::optional<CodeFlow> code_flow;
  std::optional<Verifier> bearers;
  std::uint64_t last_id = 0;
  std::map<std::uint64_t, OnFetched> waiting;
  std::unique_ptr<net::Fetcher> fetcher;
};

Service::Service(TaskLoop& loop, const config::Login& settings, auth::Authenticator& authenticator)
    : parts_(std::make_shared<Parts>()) {
  const Fetch fetch = [this, &loop](net::FetchOptions request, OnFetched done) {
    parts_->fetch(loop, std::move(request), std::move(done));
  };
  if (!settings.oidc.url.empty()) parts_->code_flow.emplace(system_clock(), settings, fetch);
  if (settings.jwt.url.empty()) return;
  parts_->bearers.emplace(system_clock(), settings.jwt, fetch);
  authenticator.set_jwt_verifier([this](const std::string& jwt, OnIdentity done) {
    parts_->bearers->verify_bearer(jwt, std::move(done));
  });
}

Service::~Service() {
  if (parts_->fetcher != nullptr) parts_->fetcher->stop();
}

CodeFlow* Service::code_flow() const {
  return parts_->code_flow ? &*parts_->code_flow : nullptr;
}

}  // namespace dkron::oidc
