// Keeper: a running node's credentials. A change takes effect only once it is on disk. On a server,
// it also renews the node's own certificate. Main loop's thread; it has its own for the disk.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/trust/issuing.h"
#include "lib/base/task_loop.h"
#include "lib/net/worker_pool.h"

namespace dkron::trust {

// Immutable, so workers can share it.
struct View : Credentials {
  net::CertificateInfo certificate{};
  Instant authority_expiry{};
  // Of the key set, or "pending" while the node has its manual certificate.
  std::string digest{};

  const KeySet& keys() const { return state.keys(); }
  bool holds_keys() const { return trust::holds_keys(state.identity()); }
  Duration lifetime() const { return certificate.expires_at - certificate.issued_at; }
};
using ViewPtr = std::shared_ptr<const View>;
using OnDone = std::function<void(const Result<void>&)>;

class Keeper {
 public:
  struct Options {
    CredentialStore store;
    std::vector<std::string> hosts;  // For a server's certificate.
    Duration lifetime;               // 0: unchanged.
  };
  Keeper(TaskLoop& loop, Options options)
      : loop_(loop), options_(std::move(options)), timer_(loop.make_timer()) {}

  // Blocks. A server has a valid certificate afterwards, however long it was off.
  Result<void> open();

  const ViewPtr& view() const { return view_; }
  const CredentialStore& store() const { return options_.store; }
  // Why the latest change could not be stored, or empty.
  const std::string& error() const { return error_; }

  // `change` runs on the disk's thread. Without one, this takes in what a command has stored.
  void update(CredentialStore::Change change, OnDone done = nullptr);
  void merge_keys(KeySet keys, OnDone done = nullptr);

  // Called before a change's `done`, if the certificate or the keys have changed.
  void subscribe(std::function<void(const View& before)> on_change) {
    subscribers_.push_back(std::move(on_change));
  }

 private:
  Result<ViewPtr> store_change(const CredentialStore::Change& change) const;
  void tick();

  TaskLoop& loop_;
  const Options options_;
  ViewPtr view_;
  std::string error_;
  std::vector<std::function<void(const View&)>> subscribers_;
  std::unique_ptr<Timer> timer_;
  net::WorkerPool disk_{1};
};

}  // namespace dkron::trust
