// OutageWatch: notes since when and why this server has seen no leader, and reports that once a
// leader has proven to have a quorum. It writes nothing to the log while all is well.
//
// Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "outages.pb.h"

namespace dkron::cluster {

class OutageWatch {
 public:
  struct View {
    bool has_leader = false;  // That schedules, as far as this server knows.
    bool is_leader = false;
    std::uint64_t term = 0;
  };
  using OnAnswer = std::function<void(bool)>;
  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    std::string own_name;
    std::function<View()> view;
    std::function<store::Outage()> find_cause;  // Only the cause and its servers.
    // Whether a leader with a quorum responds. A server that was suspended may wrongly believe so.
    std::function<void(OnAnswer)> confirm;
    // Commits the report if it changes the stored outages, and answers whether it has done so.
    std::function<void(const store::ReportOutageCommand&, OnAnswer)> offer;
    // Keeps the argument of the next start(). It is called every second.
    std::function<void(const store::Outage&)> save;
  };
  explicit OutageWatch(Services services);

  // `saved` is empty on a server that has never had a leader.
  void start(store::Outage saved);
  void stop();
  // Looks now, instead of at the next tick.
  void look();
  // Whether an outage has passed that this server, as the leader, has yet to offer.
  bool has_unrecorded_outage() const;

 private:
  struct Report {
    store::ReportOutageCommand command;
    int offers_left = 0;
    bool is_on_offer = false;
  };

  Duration gap_length() const;
  void blame_own_server(store::Outage::Cause cause);
  void note_cause();
  void note_leader(const View& view);
  void confirm_leader();
  void end_gap(const View& view);
  void offer_reports();

  Services services_;
  store::Outage gap_;             // It begins when this server last saw a leader.
  bool is_in_gap_ = true;         // No leader has been confirmed since then.
  std::optional<View> glimpsed_;  // Its first leader, until that is confirmed.
  bool is_running_ = false;
  bool is_confirming_ = false;
  std::optional<Duration> led_at_;  // Steady times. Nullopt: not in this process.
  Duration watching_since_{0};
  Duration looked_at_{0};
  Duration saved_at_{0};
  std::list<Report> reports_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace dkron::cluster
