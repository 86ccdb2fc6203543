// EventFeed: what happens in the cluster, as server-sent events (GET /v1/events).
//
// Events come from the log, so every server tells the same ones under the same ids (index of the
// entry, '-', number within it), and a client that lost its server goes on at any other with
// `Last-Event-ID`. Only `leader` and `member` are each server's own view and have no id. The newest
// events are kept; who asks for older ones is told `reset`: something was missed, everything is to
// be read anew. Who asks for it also gets pieces of the output of runs (output_feed.h), which are
// in no log and have no id. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/changes.h"
#include "lib/base/task_loop.h"
#include "roles/api/exchange.h"
#include "roles/api/runs/output_feed.h"

namespace dkron::api {

class EventFeed {
 public:
  static constexpr std::size_t kKeptEvents = 4'096;
  static constexpr std::size_t kClientLimit = 1'000;
  static constexpr Duration kKeepAlive = seconds(15);  // A comment, so that nobody hangs up.

  static constexpr Duration kProbeLength = seconds(1);

  explicit EventFeed(OutputFeed::Sources sources)
      : loop_(sources.loop), timer_(sources.loop.make_timer()), outputs_(std::move(sources)) {}

  void on_changes(const state::Changes& changes, std::uint64_t index);
  void on_leader(std::string name);         // "": there is none.
  void on_member(const std::string& name);  // It came, left, failed or changed its tags.

  // Answers with the events from now on, or from those behind `Last-Event-ID`.
  Reply serve(const ExchangePtr& exchange);
  std::size_t clients() const { return clients_.size(); }

 private:
  using Id = std::pair<std::uint64_t, std::uint32_t>;
  struct Event {
    Id id;  // {0, 0}: none.
    std::string_view type;
    std::string job_name;  // "": of no job.
    // Most events of runs are never sent, so their data is formatted on first use.
    std::function<std::string()> make_data;
    mutable std::string formatted{};

    const std::string& text() const;  // As it is sent.
  };
  struct Client {
    std::shared_ptr<net::BodyStream> stream;
    std::set<std::string, std::less<>> types;  // Empty: all.
    std::string job_name;                      // "": all.
    auth::Grant grant;
  };

  void tell(std::uint64_t index, std::string_view type, const std::string& job_name,
            std::string data);
  void add(std::uint64_t index, std::string_view type, const std::string& job_name,
           std::function<std::string()> make_data);
  void send(const Event& event);
  static bool is_wanted(const Client& client, const Event& event);
  void go_on_behind(std::string_view last_id, const Client& client) const;
  Event leader_event() const;
  // Responds with a stream that has one event at once and ends after kProbeLength. A client that
  // receives both at the same time is behind a proxy that buffers, and must not open a real stream.
  Response serve_probe();
  void keep_alive();

  void tell(std::uint64_t index, const state::JobChanged& change);
  void tell(std::uint64_t index, const state::JobDeleted& change);
  void tell(std::uint64_t index, const state::AttemptOpened& change);
  void tell(std::uint64_t index, const state::AttemptStarted& change);
  void tell(std::uint64_t index, const state::CancelOrdered& change);
  void tell(std::uint64_t, const state::AttemptMoved&) {}
  void tell(std::uint64_t, const state::RetryScheduled&) {}
  void tell(std::uint64_t index, const state::AttemptFinished& change);
  void tell(std::uint64_t, const state::DeletedRunChanged&) {}
  void tell(std::uint64_t, const state::FollowUpOpened&) {}
  void tell(std::uint64_t index, const state::InstantsSkipped& change);
  void tell(std::uint64_t index, const state::RunTooLong& change);
  void tell(std::uint64_t index, const state::PauseChanged& change);
  void tell(std::uint64_t, const state::SchedulerChanged&) {}
  void tell(std::uint64_t, const state::DrainChanged&) {}
  void tell(std::uint64_t index, const state::AttemptWaiting& change);
  void tell(std::uint64_t, const state::WaitEnded&) {}
  void tell(std::uint64_t, const state::PoolChanged&) {}
  void tell(std::uint64_t, const state::RegionsChanged&) {}
  void tell(std::uint64_t, const state::LaunchesReported&) {}
  void tell(std::uint64_t index, const state::PipelineChanged& change);
  void tell(std::uint64_t, const state::JobAutoDisabled&) {}
  void tell(std::uint64_t, const state::SuccessOverdue&) {}
  void tell(std::uint64_t, const state::Alert&) {}
  void tell(std::uint64_t, const state::NotificationRaised&) {}
  void tell(std::uint64_t, const state::OutboxChanged&) {}
  void tell(std::uint64_t, const state::BackfillChanged&) {}
  void tell(std::uint64_t, const state::NeedsAwaited&) {}
  void tell(std::uint64_t, const state::ClusterVersionRaised&) {}
  void tell(std::uint64_t, const state::TokenChanged&) {}
  void tell(std::uint64_t, const state::PolicyChanged&) {}
  void tell(std::uint64_t, const state::SecretChanged&) {}
  void tell(std::uint64_t, const state::RegistryChanged&) {}
  void tell(std::uint64_t index, const state::StateReplaced& change);

  std::deque<Event> events_;
  Id last_id_;
  std::optional<Id> complete_behind_;  // All events behind it are in events_.
  std::string leader_;
  std::vector<Client> clients_;
  std::list<std::unique_ptr<Timer>> probes_;
  TaskLoop& loop_;
  std::unique_ptr<Timer> timer_;
  OutputFeed outputs_;
};

}  // namespace dkron::api
