// Recorded sequences of three members of the original: what each sends, to whom and when. Three of
// ours live through the same, and keep the same times.
//
// When a member ticks and whom it asks first is chance, so single rows are not the same in any two
// runs. What must be is the time from one step to the next, and how often a news is passed on.
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <map>

#include "coordination/gossip/test_cluster.h"
#include "lib/codec/test_golden.h"

namespace dkron::gossip {
namespace {

namespace json = boost::json;
using dkron::testing_support::load_golden;
using dkron::testing_support::text_of;

// One message; a packet with several has as many rows.
struct Row {
  std::int64_t at_ms = 0;
  std::string from;
  std::string to;
  std::string message;
};
using Trace = std::vector<Row>;

// "crc compound(ping+alive-inc2)" holds two; acks differ only in the coordinate that they carry.
std::vector<std::string> messages_in(std::string text) {
  for (const std::string_view part : {"crc ", "compound(", ")", "-coord0", "-coord", " response"}) {
    if (const std::size_t at = text.find(part); at != text.npos) text.erase(at, part.size());
  }
  std::vector<std::string> messages;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find('+', begin), text.size());
    messages.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return messages;
}

Trace recorded(std::string_view title) {
  for (const json::value& entry : load_golden("traces.json")) {
    if (!text_of(entry.at("title")).starts_with(title)) continue;
    Trace trace;
    for (const json::value& fields : entry.at("rows").as_array()) {
      const json::array& row = fields.as_array();
      for (const std::string& message : messages_in(text_of(row.at(4)))) {
        trace.push_back({row.at(0).as_int64(), text_of(row.at(2)), text_of(row.at(3)), message});
      }
    }
    return trace;
  }
  ADD_FAILURE() << "no trace is called " << title;
  return {};
}

// The names that the recordings use.
struct Namer {
  std::string operator()(const Ping&) const { return "ping"; }
  std::string operator()(const IndirectPing&) const { return "indirectPing"; }
  std::string operator()(const Ack&) const { return "ack"; }
  std::string operator()(const Nack&) const { return "nackResp"; }
  std::string operator()(const Suspect&) const { return "suspect"; }
  std::string operator()(const Dead& m) const { return m.node == m.from ? "dead-self" : "dead"; }
  std::string operator()(const Alive& m) const {
    return m.incarnation == 1 ? "alive" : "alive-inc" + std::to_string(m.incarnation);
  }
  std::string operator()(const User& m) const {
    const auto inner = decode_serf_message(m.payload);
    if (inner && std::holds_alternative<JoinIntent>(*inner)) return "user.join";
    return inner && std::holds_alternative<LeaveIntent>(*inner) ? "user.leave" : "user";
  }
  std::string operator()(const PushPull& m) const {
    return m.is_join ? "pushPull-join" : "pushPull";
  }
  std::string operator()(const RemoteError&) const { return "error"; }
};

// Members A, B and C of ours, and what they send.
class Members {
 public:
  explicit Members(std::uint64_t seed) : cluster_(seed) {
    cluster_.network().set_delay(Duration{0}, Duration{0});
    cluster_.network().set_tap(
        {[this](const Endpoint& from, const Endpoint& to, std::string_view datagram) {
           const OpenedPacket packet = open_packet(datagram, {}).value();
           for (const std::string& bytes : packet.messages) {
             add(from, to, std::visit(Namer(), decode_message(bytes).value()));
           }
         },
         [this](const Endpoint& from, const Endpoint& to, const StreamMessage& message) {
           const bool is_request = std::holds_alternative<Ping>(message);
           add(from, to, std::visit(Namer(), message) + (is_request ? " request" : ""));
         }});
  }

  TestCluster& cluster() { return cluster_; }
  void form() { cluster_.form({"A", "B", "C"}), settle(); }
  // News of before are told often enough, and the trace begins anew.
  void settle() {
    cluster_.run(seconds(5));
    trace_.clear();
  }
  bool has(std::string_view message) const {
    return std::ranges::any_of(trace_, [&](const Row& row) { return row.message == message; });
  }
  const Trace& trace() const { return trace_; }

 private:
  void add(const Endpoint& from, const Endpoint& to, std::string message) {
    trace_.push_back({cluster_.network().now() / milliseconds(1), name_of(from), name_of(to),
                      std::move(message)});
  }
  static std::string name_of(const Endpoint& endpoint) {
    const std::string ip = endpoint.ip.to_string();
    return std::string(1, static_cast<char>('A' + (ip.back() - '1')));
  }

  TestCluster cluster_;
  Trace trace_;
};

// "C>* ping": who sends what to whom.
bool matches(const Row& row, std::string_view pattern) {
  const auto fits = [](char wanted, const std::string& name) {
    return wanted == '*' || name == std::string(1, wanted);
  };
  return fits(pattern[0], row.from) && fits(pattern[2], row.to) && row.message == pattern.substr(4);
}

// From the first `cause` to the first `effect` behind it.
std::int64_t time_between(const Trace& trace, std::string_view cause, std::string_view effect) {
  const auto first = std::ranges::find_if(trace, [&](const Row& r) { return matches(r, cause); });
  const auto second =
      std::find_if(first, trace.end(), [&](const Row& r) { return matches(r, effect); });
  EXPECT_NE(second, trace.end()) << "nothing like " << cause << ", then " << effect;
  return second == trace.end() ? -1 : second->at_ms - first->at_ms;
}

struct Step {
  std::string_view cause;
  std::string_view effect;
  std::int64_t tolerance_ms;
};
constexpr std::int64_t kAtOnce = 15;
constexpr std::int64_t kWithGossip = 200 + kAtOnce;  // It waits for the next tick.

void expect_same_times(const Trace& theirs, const Trace& ours, const std::vector<Step>& steps) {
  for (const Step& step : steps) {
    const std::int64_t expected_ms = time_between(theirs, step.cause, step.effect);
    const std::int64_t seen_ms = time_between(ours, step.cause, step.effect);
    EXPECT_LE(std::abs(seen_ms - expected_ms), step.tolerance_ms)
        << step.cause << ", then " << step.effect << ": " << seen_ms << " ms, in the recording "
        << expected_ms << " ms";
  }
}

// How often each passes that message on.
std::map<std::string, int> senders_of(const Trace& trace, std::string_view message) {
  std::map<std::string, int> senders;
  for (const Row& row : trace) {
    if (row.message == message) ++senders[row.from];
  }
  return senders;
}

class GoldenTrace : public testing::TestWithParam<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Seeds, GoldenTrace, testing::Range<std::uint64_t>(1, 21));

TEST_P(GoldenTrace, joining) {
  Members members(GetParam());
  TestNode& a = members.cluster().add("A");
  members.settle();
  ASSERT_TRUE(members.cluster().join(members.cluster().add("B"), a.endpoint()));
  members.cluster().run(milliseconds(800));
  ASSERT_TRUE(members.cluster().join(members.cluster().add("C"), a.endpoint()));
  members.cluster().run(seconds(2));
  expect_same_times(recorded("A runs alone; B starts"), members.trace(),
                    {{"A>* pushPull-join", "A>B alive", kWithGossip},
                     {"A>* pushPull-join", "B>A alive", kWithGossip},
                     {"A>* pushPull-join", "B>A user.join", kWithGossip},
                     {"*>* ping", "*>* ack", kAtOnce}});
}

TEST_P(GoldenTrace, a_suspicion_and_its_refutation) {
  Members members(GetParam());
  members.form();
  TestNetwork& network = members.cluster().network();
  const Endpoint c = members.cluster()["C"].endpoint();
  network.freeze(c);
  ASSERT_TRUE(network.run_until([&] { return members.has("suspect"); }, seconds(10)));
  network.run(milliseconds(1090));
  network.thaw(c);
  network.run(seconds(3));
  expect_same_times(recorded("C is frozen (SIGSTOP)"), members.trace(),
                    {{"*>C ping", "*>* indirectPing", kAtOnce},
                     {"*>* indirectPing", "*>C ping", kAtOnce},
                     {"*>* indirectPing", "*>C ping request", kAtOnce},
                     {"*>* indirectPing", "*>* nackResp", kAtOnce},
                     {"*>C ping", "*>* suspect", kWithGossip},
                     {"*>* suspect", "C>* alive-inc2", kWithGossip},
                     {"C>* ack", "C>* alive-inc2", kAtOnce},
                     {"C>* alive-inc2", "A>* alive-inc2", kWithGossip},
                     {"C>* alive-inc2", "B>* alive-inc2", kWithGossip}});
}

TEST_P(GoldenTrace, a_death) {
  Members members(GetParam());
  members.form();
  members.cluster().network().freeze(members.cluster()["C"].endpoint());
  members.cluster().run(seconds(14));
  const Trace theirs = recorded("C is frozen at 0 ms for 14 s");
  expect_same_times(theirs, members.trace(),
                    {{"*>C ping", "*>* indirectPing", kAtOnce},
                     {"*>* indirectPing", "*>C ping request", kAtOnce},
                     {"*>* indirectPing", "*>* nackResp", kAtOnce},
                     {"*>C ping", "*>* suspect", kWithGossip},
                     {"*>* suspect", "*>* dead", kWithGossip}});
  std::map<std::string, int> expected = senders_of(theirs, "dead");
  for (auto& [sender, count] : expected) ++count;  // Unlike Dkron 4, each also tells C directly.
  EXPECT_EQ(senders_of(members.trace(), "dead"), expected);
}

TEST_P(GoldenTrace, leaving) {
  Members members(GetParam());
  members.form();
  members.cluster()["C"]->leave([](const Result<>&) {});
  members.cluster().run(seconds(3));
  const Trace theirs = recorded("graceful leave of C");
  expect_same_times(theirs, members.trace(),
                    {{"C>A user.leave", "A>* user.leave", kWithGossip},
                     {"C>B user.leave", "B>* user.leave", kWithGossip},
                     {"C>* user.leave", "C>* dead-self", 2 * kWithGossip},  // Told often enough.
                     {"C>A dead-self", "A>* dead-self", kWithGossip},
                     {"C>B dead-self", "B>* dead-self", kWithGossip}});
  for (const std::string_view message : {"user.leave", "dead-self"}) {
    auto expected = senders_of(theirs, message);
    // Dkron differs: each also asks the one that left, whether it is there in another life.
    ++expected["A"];
    ++expected["B"];
    EXPECT_EQ(senders_of(members.trace(), message), expected) << message;
  }
}

}  // namespace
}  // namespace dkron::gossip
