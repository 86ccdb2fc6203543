#include "roles/leader/notifications/courier.h"

#include <gmock/gmock.h>

#include "core/runner/test_support.h"
#include "core/state/invariants.h"
#include "core/state/outbox/outbox.h"
#include "roles/leader/notifications/composer.h"

namespace dkron::leader {
namespace {

class CourierTest : public testing::Test, public Transport {
 public:
  bool has_destinations() const override { return notify::has_destinations(*settings_); }
  Duration digest_window() const override { return settings_->digest; }
  Router router() const override { return std::bind_front(&Composer::route, &composer_); }
  void send(const OutgoingMessage& message, std::function<void(DeliveryResult)> done) override {
    const DeliveryResult result = responses_[message.job_name];
    ++tries_;
    if (result.kind == Kind::Delivered) {
      const auto event = read<store::NotificationEvent>(
          state::notification_key(message.ids.front(), state::kNotificationEventRows));
      delivered_.push_back(message.job_name + " " + event.news());
      last_text_ = event.output();
      last_size_ = message.ids.size();
    }
    world_.loop.post(std::bind_front(std::move(done), result));
  }

 protected:
  using Kind = DeliveryResult::Kind;

  CourierTest() {
    settings_->webhook = {"http://servers.example", "{{.News}}", {}};
    bench_.raise_version(state::kOutboxVersion);
    for (const std::string name : {"a", "b", "own"}) {
      store::JobDefinition job = state::testing_support::job_named(name);
      job.add_notify_on("failure");
      job.add_notify_on("recovery");
      job.set_keep_executions(1);
      if (name == "own")
        (*job.mutable_metadata()->mutable_entries())[model::kWebhookKey] = "http://own.example";
      bench_.set_job(job);
    }
    fail_over();
  }
  void TearDown() override {
    EXPECT_THAT(state::check_invariants(bench_.store.reader()).value(), testing::IsEmpty());
  }

  template <class Row>
  Row read(std::string_view key) const {
    return state::read_message<Row>(bench_.store.reader(), key).value();
  }
  std::vector<store::Notification> rows() const {
    return state::list_notifications(bench_.store.reader()).value();
  }
  auto failing() const {
    return read<store::FailingDestinations>(state::kFailingDestinationsKey).list();
  }

  void publish() {
    for (const state::Change& change : std::exchange(bench_.changes, {}))
      state::notify(courier_, change);
  }
  void pass(Duration length, Duration step = milliseconds(100)) {
    for (; length > Duration(0); length -= step) {
      world_.loop.pass(step);
      while (!world_.workers.tasks.empty() || !world_.proposals.empty()) {
        world_.workers.tasks.empty() ? world_.commit() : world_.work();
        publish();
      }
    }
  }
  void fail_over() {
    courier_.stop();
    courier_.start();
    pass(milliseconds(200));
  }
  void finish(const std::string& job, bool success = false, const std::string& output = "output") {
    bench_.launch(job, ++runs_);
    store::DoneCommand done = bench_.done_of(job, runs_, success);
    done.set_output(output);
    bench_.apply(state::Kind::Done, done);
    publish();
  }
  void retry(std::uint64_t id, bool discards = false) {
    store::RetryNotificationsCommand command;
    command.add_ids(id);
    command.set_discards(discards);
    model::set_time(command.mutable_now(), world_.clock.wall());
    bench_.apply(state::Kind::RetryNotifications, command);
    publish();
    pass(seconds(1));
  }

  runner::testing_support::Leader world_;
  state::testing_support::Bench& bench_ = world_.bench;
  runner::Services services_ = world_.services();
  std::shared_ptr<config::Notifications> settings_ = std::make_shared<config::Notifications>();
  Composer composer_{std::make_shared<notify::Router>(settings_), nullptr, "s1"};
  Courier courier_{services_, *this, services_.counters.late};
  std::map<std::string, DeliveryResult> responses_;  // By job.
  std::vector<std::string> delivered_;
  std::string last_text_;
  std::size_t last_size_ = 0;
  int tries_ = 0;
  std::int64_t runs_ = 0;
};

TEST_F(CourierTest, stores_neither_a_success_nor_a_failure_without_a_destination) {
  finish("a", true);
  settings_->webhook = {};
  fail_over();
  finish("a");
  EXPECT_EQ(read<store::Outbox>(state::kOutboxKey).last_id(), 0U);
  finish("own");
  EXPECT_EQ(rows().size(), 1U);
}

TEST_F(CourierTest, gives_up_after_a_day_and_a_user_can_retry) {
  responses_["a"] = {Kind::Temporary, "status 503"};
  finish("a");
  pass(seconds(20));
  EXPECT_TRUE(failing().empty());
  pass(hours(23), minutes(10));
  fail_over();
  EXPECT_TRUE(failing().at(0).keeps_failing());
  EXPECT_EQ(rows().at(0).deliveries(0).state(), store::Delivery::PENDING);
  pass(hours(2), minutes(10));
  EXPECT_EQ(rows().at(0).deliveries(0).state(), store::Delivery::FAILED);
  EXPECT_EQ(rows().at(0).deliveries(0).last_response(), "status 503");
  responses_.clear();
  retry(1);
  EXPECT_THAT(delivered_, testing::ElementsAre("a failure"));
  EXPECT_TRUE(rows().empty() && failing().empty());
}

TEST_F(CourierTest, does_not_repeat_a_redirect_and_forgets_it_after_a_week) {
  responses_["a"] = {Kind::Redirected, "status 302"};
  for (int i = 0; i < 4; ++i) finish("a");
  pass(minutes(2));
  fail_over();
  EXPECT_EQ(tries_, 4);
  EXPECT_FALSE(failing().at(0).keeps_failing());
  retry(1, true);
  EXPECT_EQ(rows().size(), 3U);
  pass(hours(8 * 24), hours(1));
  EXPECT_TRUE(rows().empty() && failing().empty());
}

TEST_F(CourierTest, a_new_leader_keeps_to_retry_after) {
  responses_["a"] = {Kind::Temporary, "status 429", "", seconds(45)};
  finish("a");
  pass(seconds(1));
  responses_.clear();
  finish("b");
  fail_over();
  pass(seconds(43));
  EXPECT_EQ(tries_, 1);
  pass(seconds(3));
  EXPECT_THAT(delivered_, testing::ElementsAre("a failure", "b failure"));
}

TEST_F(CourierTest, probes_a_dead_destination_and_gets_past_messages_that_always_fail) {
  responses_["a"] = {Kind::Temporary, "status 500"};
  for (int i = 0; i < 200; ++i) finish("a");
  pass(minutes(5), seconds(1));
  EXPECT_LT(tries_, 20);
  finish("b");
  pass(seconds(70), seconds(1));
  EXPECT_THAT(delivered_, testing::ElementsAre("b failure"));
  responses_.clear();
  pass(seconds(35), seconds(1));
  EXPECT_EQ(delivered_.size(), 201U);
}

TEST_F(CourierTest, a_recovery_is_never_the_last_word_about_a_failing_job) {
  responses_["a"] = {Kind::Temporary};
  finish("a");
  pass(milliseconds(500));
  responses_.clear();
  finish("a", true);
  finish("a");
  pass(seconds(5));
  EXPECT_THAT(delivered_, testing::ElementsAre("a failure", "a failure"));
  EXPECT_TRUE(rows().empty());
}

TEST_F(CourierTest, a_message_between_two_that_always_fail_is_probed) {
  responses_["a"] = responses_["b"] = {Kind::Temporary};
  for (const char* job : {"a", "b", "a"}) finish(job);
  pass(minutes(10), seconds(1));
  responses_.erase("b");
  pass(minutes(3), seconds(1));
  EXPECT_THAT(delivered_, testing::ElementsAre("b failure"));
}

TEST_F(CourierTest, a_recovery_follows_its_failure_to_a_corrected_address) {
  responses_["own"] = {Kind::Temporary};
  finish("own");
  pass(seconds(20));
  responses_.clear();
  store::JobDefinition job = bench_.definition("own");
  (*job.mutable_metadata()->mutable_entries())[model::kWebhookKey] = "http://right.example";
  bench_.set_job(job);
  finish("own", true);
  pass(minutes(1));
  EXPECT_THAT(delivered_, testing::ElementsAre("own failure", "own recovery"));
}

TEST_F(CourierTest, large_notifications_do_not_displace_many_small_ones) {
  responses_["a"] = responses_["own"] = {Kind::Temporary};
  store::JobDefinition job = bench_.definition("own");
  (*job.mutable_metadata()->mutable_entries())["notes"] = std::string(250'000, 'x');
  bench_.set_job(job);
  for (int i = 0; i < 280; ++i) {
    for (const char* name : {"a", "a", "own"}) finish(name);
  }
  pass(seconds(1));
  EXPECT_THAT(read<store::OutboxOverflow>(state::kOverflowKey).jobs(),
              testing::ElementsAre(testing::Key("own")));
}

TEST_F(CourierTest, a_digest_collects_across_a_failover) {
  settings_->digest = seconds(30);
  finish("a");
  pass(seconds(20));
  fail_over();
  finish("b");
  pass(seconds(9));
  EXPECT_EQ(tries_, 0);
  pass(seconds(2));
  EXPECT_EQ(tries_, 1);
  EXPECT_EQ(last_size_, 2U);
}

TEST_F(CourierTest, overflow_costs_only_the_longest_queue_and_is_summarized) {
  responses_["a"] = responses_["own"] = {Kind::Temporary};
  finish("a");
  for (std::size_t i = 0; i < state::kOutboxLimit + 6; ++i) finish("own");
  pass(seconds(5));
  EXPECT_EQ(rows().size(), state::kOutboxLimit);
  EXPECT_EQ(read<store::OutboxOverflow>(state::kOverflowKey).total(), 7U);
  responses_.clear();
  pass(minutes(1), seconds(1));
  for (const char* message : {"a failure", "own overflow", " overflow"})
    EXPECT_EQ(std::ranges::count(delivered_, message), 1) << message;
  EXPECT_THAT(last_text_, testing::HasSubstr("so 7 were dropped"));
  EXPECT_TRUE(rows().empty());
}

TEST_F(CourierTest, long_outputs_are_shortened_before_anything_is_dropped) {
  for (int i = 0; i < 300; ++i) finish("a", false, std::string(250'000, 'x') + "end");
  pass(seconds(1));
  EXPECT_EQ(delivered_.size(), 300U);
  EXPECT_TRUE(last_text_.starts_with("[...]x") && last_text_.ends_with("end"));
}

}  // namespace
}  // namespace dkron::leader
