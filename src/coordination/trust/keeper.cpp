#include "coordination/trust/keeper.h"

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/try.h"

namespace dkron::trust {

Result<ViewPtr> Keeper::store_change(const CredentialStore::Change& change) const {
  if (!options_.store.has_joined()) return invalid("credentials-dir has no credentials");
  const auto apply = [&](Credentials* credentials) -> Result<void> {
    if (change) DK_TRY(change(credentials));
    store::NodeCredentials& state = credentials->state;
    if (state.identity().is_witness()) {
      *state.mutable_witness_hosts() = state.adopted_hosts();
      state.mutable_witness_hosts()->Add(options_.hosts.begin(), options_.hosts.end());
    }
    if (!holds_keys(state.identity())) return {};
    if (options_.lifetime != Duration(0)) state.set_lifetime_s(options_.lifetime / seconds(1));
    return renew_server(options_.hosts, system_clock().wall(), &state);
  };
  DK_ASSIGN(Credentials credentials, options_.store.update(apply));
  View view{std::move(credentials)};
  DK_ASSIGN(view.certificate, net::inspect_certificate(view.state.certificate()));
  const std::string& primary = primary_key(view.keys(), Key::CA).certificate();
  DK_ASSIGN(const auto authority, net::inspect_certificate(primary));
  view.authority_expiry = authority.expires_at;
  view.digest = view.holds_keys() ? digest_of(view.keys()) : view.state.synced_digest();
  if (!view.certificate.attributes) view.digest = "pending";
  return std::make_shared<const View>(std::move(view));
}

Result<void> Keeper::open() {
  auto view = store_change(nullptr);
  if (!view) return fail(view.error().code, "cannot use credentials-dir: " + view.error().message);
  view_ = std::move(*view);
  if (view_->holds_keys()) tick();
  return {};
}

void Keeper::tick() {
  timer_->start(milliseconds(500), [this] {
    const Instant now = system_clock().wall();
    const Duration silence = std::chrono::abs(now - Instant::nearest(view_->state.running_at(), 0));
    const bool is_due =
        view_->certificate.attributes && has_renewal_time_come(view_->certificate, now);
    if (!is_due && silence < heartbeat_interval(view_->state) && error_.empty()) return tick();
    update(nullptr, [this](const Result<void>&) { tick(); });
  });
}

void Keeper::update(CredentialStore::Change change, OnDone done) {
  const auto then = [this, done = std::move(done)](const Result<ViewPtr>& view) {
    const std::string error = view ? "" : view.error().message;
    if (std::exchange(error_, error) != error && !view)
      log::error("credentials: Could not update the credentials", {{"error", error}});
    const ViewPtr before = std::exchange(view_, view.value_or(view_));
    if (before->digest != view_->digest ||
        before->state.certificate() != view_->state.certificate() ||
        before->keys().SerializeAsString() != view_->keys().SerializeAsString()) {
      for (const auto& subscriber : subscribers_) subscriber(*before);
    }
    if (done) done(view.transform([](const ViewPtr&) {}));
  };
  const auto work = [this, change = std::move(change)] { return store_change(change); };
  if (!run_on_worker(disk_, loop_, work, then))
    then(fail(ErrorCode::Overloaded, "too many changes are waiting for the disk"));
}

void Keeper::merge_keys(KeySet keys, OnDone done) {
  update(
      [keys = std::move(keys)](Credentials* own) {
        merge(keys, own->state.mutable_keys());
        return Result<void>();
      },
      std::move(done));
}

}  // namespace dkron::trust
