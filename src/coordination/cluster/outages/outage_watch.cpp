#include "coordination/cluster/outages/outage_watch.h"

#include <algorithm>
#include <utility>

#include "core/state/cluster/outages.h"
#include "lib/base/assert.h"

namespace dkron::cluster {
namespace {

constexpr Duration kOutageTick = milliseconds(250);
// An outage begins only after a leader, so a new server must not overlook its first one.
constexpr Duration kFirstLeaderTick = milliseconds(25);
// A server that has just started, woken up or lost its leader does not yet know who is missing.
constexpr Duration kCauseSettlingTime = seconds(3);
// One a second. A follower's correction waits for the leader's report.
constexpr int kOutageOffers = 30;
constexpr std::size_t kOutageReportsLimit = 16;

}  // namespace

OutageWatch::OutageWatch(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void OutageWatch::start(store::Outage saved) {
  DK_ASSERT(!is_running_ && !led_at_);
  is_running_ = true;
  gap_ = std::move(saved);
  if (gap_.cause() < store::Outage::STOPPED) blame_own_server(store::Outage::STOPPED);
  looked_at_ = watching_since_ = services_.clock.steady();
  look();
}

// A recovery stops the server, and may do so before the cause has settled.
void OutageWatch::stop() {
  if (!std::exchange(is_running_, false)) return;
  if (!services_.view().has_leader) note_cause();
  services_.save(gap_);
}

void OutageWatch::look() {
  if (!is_running_) return;
  timer_->start(gap_.since_ns() == 0 ? kFirstLeaderTick : kOutageTick, [this] { look(); });
  const Duration now = services_.clock.steady();
  const View view = services_.view();
  if (now - std::exchange(looked_at_, now) > kCauseSettlingTime) {
    blame_own_server(store::Outage::SUSPENDED);
    watching_since_ = now;
    is_in_gap_ = true;
  }
  if (gap_.since_ns() == 0 && view.has_leader) glimpsed_ = view;
  if (gap_.since_ns() == 0 && !view.has_leader && glimpsed_) note_leader(*glimpsed_);
  is_in_gap_ = is_in_gap_ || !view.has_leader || view.term != gap_.since_term();
  if (!is_in_gap_) {
    note_leader(view);
  } else if (view.is_leader && (!led_at_ || view.term != gap_.since_term())) {
    end_gap(view);  // A new leader has just proven its quorum.
  } else if (view.has_leader) {
    confirm_leader();
  } else if (now - watching_since_ >= kCauseSettlingTime) {
    note_cause();
  }
  if (now - saved_at_ < seconds(1)) return;
  saved_at_ = now;
  services_.save(gap_);
  if (!is_in_gap_) offer_reports();
}

bool OutageWatch::has_unrecorded_outage() const {
  if (!is_running_ || gap_.since_ns() == 0) return false;
  // After a suspension, another timer can fire before look() does.
  const Duration gap = gap_length();
  return gap >= state::kShortestOutage || std::ranges::any_of(reports_, [](const Report& report) {
           const store::Outage& outage = report.command.outage();
           return report.is_on_offer && report.offers_left == kOutageOffers - 1 &&
                  Duration(outage.until_ns() - outage.since_ns()) >= state::kShortestOutage;
         });
}

Duration OutageWatch::gap_length() const {
  return led_at_ ? services_.clock.steady() - *led_at_
                 : services_.clock.wall() - Instant::from_unix_nanos(gap_.since_ns());
}

void OutageWatch::blame_own_server(store::Outage::Cause cause) {
  store::Outage seen;
  seen.set_cause(cause);
  seen.add_servers(services_.own_name);
  state::merge_outage_cause(seen, &gap_);
}

// A witness can be elected first when the servers return. That does not explain an outage for most
// of which this server was stopped or suspended.
void OutageWatch::note_cause() {
  const store::Outage seen = services_.find_cause();
  const Duration watched = services_.clock.steady() - watching_since_;
  if (seen.cause() == store::Outage::WITNESS_LEADING && 2 * watched < gap_length()) return;
  state::merge_outage_cause(seen, &gap_);
}

void OutageWatch::note_leader(const View& view) {
  DK_ASSERT(view.has_leader);
  gap_.Clear();
  gap_.set_since_ns(services_.clock.wall().unix_nanos());
  gap_.set_since_term(view.term);
  led_at_ = watching_since_ = looked_at_ = services_.clock.steady();
}

void OutageWatch::confirm_leader() {
  if (std::exchange(is_confirming_, true)) return;
  services_.confirm([this, asked_at = services_.clock.steady()](bool has_quorum) {
    is_confirming_ = false;
    if (!is_running_ || !has_quorum || services_.clock.steady() - asked_at > kCauseSettlingTime)
      return;
    // This server may have been elected in the meantime, which has ended that gap.
    if (!is_in_gap_ || led_at_ > asked_at) return;
    if (const View view = services_.view(); view.has_leader) end_gap(view);
  });
}

void OutageWatch::end_gap(const View& view) {
  DK_ASSERT(is_in_gap_);
  const Instant now = services_.clock.wall();
  gap_.set_until_ns(now.unix_nanos());
  gap_.set_until_term(view.term);
  // A step of the wall clock is not an outage.
  if (led_at_) gap_.set_since_ns((now - (services_.clock.steady() - *led_at_)).unix_nanos());
  if (gap_.since_ns() != 0 && reports_.size() < kOutageReportsLimit) {
    Report& report = reports_.emplace_back();
    *report.command.mutable_outage() = gap_;
    report.command.set_is_from_leader(view.is_leader);
    report.offers_left = kOutageOffers;
  }
  is_in_gap_ = false;
  note_leader(view);
  services_.save(gap_);
  offer_reports();
}

void OutageWatch::offer_reports() {
  reports_.remove_if([](const Report& one) { return one.offers_left == 0 && !one.is_on_offer; });
  for (Report& report : reports_) {
    if (std::exchange(report.is_on_offer, true)) continue;
    --report.offers_left;
    services_.offer(report.command, [&report](bool is_committed) {
      report.is_on_offer = false;
      if (is_committed) report.offers_left = 0;
    });
  }
}

}  // namespace dkron::cluster
