#include "alerts/simulation.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <tuple>

#include "core/state/invariants.h"
#include "core/state/outbox/outbox.h"
#include "domain/model/rows.h"
#include "extensions/notify/messages/digest.h"
#include "recovery/lone_leader.h"
#include "report.h"
#include "roles/leader/notifications/composer.h"
#include "roles/leader/notifications/courier.h"
#include "roles/leader/notifications/reports.h"
#include "sim_store.h"

namespace dkron::sim {
namespace {

class AlertHistory final : private leader::Transport {
 public:
  explicit AlertHistory(std::uint64_t seed) : random_(seed) {
    settings_->webhook = {kServersUrl, "{{.News}}", {}};
    settings_->digest = seconds(happens(random_, 500) ? 10 : 0);
    fleet_.find_headquarters = [this](const std::string&) { return leader_.get(); };
    fleet_.on_process = [](const auto&...) {};
  }

  std::string simulate() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    lead({state::make_command(state::Kind::SetClusterVersion, version)});
    pass(seconds(1));
    std::vector<raft::Command> jobs;
    jobs.reserve(kJobs);
    for (std::uint64_t i = 0; i < kJobs; ++i) jobs.push_back(job_command(i));
    lead(jobs);
    faults_.unavailable_permille = faults_.busy_permille = 50;
    for (int step = 0; step < 80; ++step) {
      pass(any_duration(random_, milliseconds(1), seconds(6)));
      disturb();
    }
    faults_ = {};
    is_calm_ = true;
    lead({pause_command()});
    pass(minutes(15));
    retry_all();
    pass(minutes(2));
    check_end();
    return fmt::format("{} failures, {} arrived again, {} leaders; fingerprint {:016x}",
                       ids_.size(), repeats_, terms_, time_.fingerprint());
  }

 private:
  using Kind = leader::DeliveryResult::Kind;
  using Failure = std::tuple<std::string, Instant, std::int64_t, std::string>;
  struct Receiver {
    Duration down_until{0};
    Duration quiet_until{0};
  };
  static constexpr std::uint64_t kJobs = 6;
  static constexpr const char* kServersUrl = "http://servers.example";
  static constexpr const char* kTeamUrl = "http://team.example";

  static Failure key_of(const model::Execution& run) {
    return {run.job_name, run.finished_at, run.group, run.node_name};
  }
  void pass(Duration length) { time_.run_until(time_.now() + length); }

  raft::Command job_command(std::uint64_t number) {
    store::SetJobCommand command;
    store::JobDefinition& job = *command.mutable_definition();
    job.set_name(fmt::format("{}{}", number % 2 == 0 ? "job" : "team", number));
    job.set_schedule("*/4 * * * * *");
    job.set_keep_executions(1);
    job.set_retries(number == 2 ? 1 : 0);
    job.add_notify_on("failure");
    job.add_notify_on("recovery");
    (*job.mutable_tags()->mutable_entries())["pool"] = number == 0 ? "none" : "main:1";
    if (number % 2 == 1)
      (*job.mutable_metadata()->mutable_entries())[model::kWebhookKey] = kTeamUrl;
    model::set_time(command.mutable_next(), clock_.wall().floor_seconds() + seconds(4));
    return state::make_command(state::Kind::SetJob, command);
  }

  raft::Command pause_command() const {
    store::PauseSchedulerCommand pause;
    model::set_time(pause.mutable_now(), clock_.wall());
    return state::make_command(state::Kind::PauseScheduler, pause);
  }

  void lead(const std::vector<raft::Command>& offline) {
    courier_.reset();
    leader_.reset();
    ++terms_;
    for (auto& [url, receiver] : receivers_) receiver.quiet_until = {};
    leader_ = std::make_unique<LoneLeader>(
        LoneLeader::World{time_, random_, clock_, faults_, network_, fleet_, *store_, Instant(),
                          std::bind_front(&AlertHistory::on_change, this)},
        offline);
    leader::Transport& transport = *this;
    courier_.emplace(leader_->runner_services(), transport, lost_);
    courier_->start();
  }

  void disturb() {
    if (happens(random_, 200)) lead({});
    if (happens(random_, 30)) lead(recovery_commands(clock_.wall()));
    if (happens(random_, 30)) {
      store::DeleteJobCommand remove;
      remove.set_name("team1");
      lead({state::make_command(state::Kind::DeleteJob, remove)});
    }
    if (happens(random_, 50)) retry_all();
    if (happens(random_, 80)) {
      receivers_[happens(random_, 500) ? kServersUrl : kTeamUrl].down_until =
          time_.now() + any_duration(random_, seconds(1), minutes(2));
    }
  }

  void retry_all() {
    store::RetryNotificationsCommand retry;
    for (const auto& row : must(state::list_notifications(store_->reader())))
      retry.add_ids(row.id());
    retried_at_ = time_.now();
    leader_->control().submit(state::make_write(state::Kind::RetryNotifications, retry),
                              [](const auto&) {});
  }

  void on_change(const state::Change& change) {
    const auto* finished = std::get_if<state::AttemptFinished>(&change);
    if (finished != nullptr && !finished->execution.success && !finished->has_retry)
      owed_[key_of(finished->execution)] = ++events_;
    if (finished != nullptr && finished->is_recovery)
      recoveries_[key_of(finished->execution)] = ++events_;
    if (courier_) state::notify(*courier_, change);
  }

  bool has_destinations() const override { return true; }
  Duration digest_window() const override { return settings_->digest; }
  Router router() const override { return std::bind_front(&leader::Composer::route, &composer_); }

  void send(const leader::OutgoingMessage& message,
            std::function<void(leader::DeliveryResult)> done) override {
    Receiver& receiver = receivers_[message.delivery.target()];
    // A user's retry overrides the pause.
    if (time_.now() < receiver.quiet_until && time_.now() > retried_at_ + seconds(10))
      fail_simulation("a message is sent before Retry-After has passed");
    leader::DeliveryResult result;
    if (!is_calm_ && time_.now() < receiver.down_until) {
      result.kind = Kind::Temporary;
    } else if (!is_calm_ && happens(random_, 50)) {
      result = {Kind::Temporary, "status 429", "", milliseconds(4500)};
      receiver.quiet_until = time_.now() + *result.retry_after;
    } else {
      receive(message);
      if (!is_calm_ && happens(random_, 100))
        result.kind = happens(random_, 700) ? Kind::Temporary : Kind::Redirected;
    }
    time_.after(any_duration(random_, milliseconds(1), milliseconds(800)),
                std::bind_front(std::move(done), result));
  }

  void receive(const leader::OutgoingMessage& message) {
    std::vector<notify::Report> reports;
    reports.reserve(message.ids.size());
    for (const std::uint64_t id : message.ids) {
      reports.push_back(leader::report_of(must(state::read_message<store::NotificationEvent>(
          store_->reader(), state::notification_key(id, state::kNotificationEventRows)))));
    }
    const bool is_digest = message.delivery.digest() > leader::kNoDigest;
    const std::string id = message_id(is_digest ? notify::make_digest(reports) : reports.front());
    for (const notify::Report& report : reports) receive_event(message, report, id);
  }

  void receive_event(const leader::OutgoingMessage& message, const notify::Report& report,
                     const std::string& id) {
    const std::string& job = report.job.name;
    if (job.empty() || job.starts_with("team") != (message.delivery.target() == kTeamUrl))
      fail_simulation(fmt::format("\"{}\" is reported to {}", job, message.delivery.target()));
    const Failure key = key_of(report.execution);
    if (report.news == model::News::Recovery) {
      for (const auto& [failure, number] : owed_) {
        if (std::get<0>(failure) == job && number < recoveries_.at(key))
          fail_simulation("the recovery of " + job + " arrives before its failure");
      }
      return;
    }
    const auto [first, is_new] = ids_.emplace(key, id);
    if (first->second != id) fail_simulation("a failure of " + job + " arrives under two IDs");
    repeats_ += is_new ? 0U : 1U;
    owed_.erase(key);
  }

  void check_end() const {
    const store::Reader& reader = store_->reader();
    if (ids_.empty()) fail_simulation("no failure has arrived");
    if (!owed_.empty())
      fail_simulation("a failure of " + std::get<0>(owed_.begin()->first) + " never arrives");
    if (!must(state::list_notifications(reader)).empty()) fail_simulation("the queue is not empty");
    if (must(
            state::read_message<store::FailingDestinations>(reader, state::kFailingDestinationsKey))
            .list_size() > 0)
      fail_simulation("a destination is still listed as failing");
    for (const std::string& violation : must(state::check_invariants(reader)))
      fail_simulation(violation);
  }

  SimTime time_;
  SeededRandom random_;
  SimClock clock_{time_};
  Faults faults_;
  SimNetwork network_{time_, random_};
  Fleet fleet_{time_, random_, clock_, faults_, network_, 3, SIZE_MAX};
  store::MemoryStore rows_;
  std::unique_ptr<store::Store> store_ = open_store(rows_);
  telemetry::Metrics metrics_;
  telemetry::Counter lost_ = metrics_.counter("lost", "Unused.");
  std::shared_ptr<config::Notifications> settings_ = std::make_shared<config::Notifications>();
  leader::Composer composer_{std::make_shared<notify::Router>(settings_), nullptr,
                             LoneLeader::kName};
  std::unique_ptr<LoneLeader> leader_;
  std::optional<leader::Courier> courier_;
  std::map<std::string, Receiver> receivers_;
  // With their positions among all events.
  std::map<Failure, std::size_t> owed_;
  std::map<Failure, std::size_t> recoveries_;
  std::map<Failure, std::string> ids_;
  Duration retried_at_{0};
  std::size_t events_ = 0;
  std::size_t repeats_ = 0;
  std::size_t terms_ = 0;
  bool is_calm_ = false;
};

}  // namespace

std::string simulate_alerts(std::uint64_t seed) {
  return AlertHistory(seed).simulate();
}

}  // namespace dkron::sim
