#include "lib/telemetry/statsd.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "lib/base/test_directory.h"
#include "lib/base/time.h"
#include "lib/telemetry/metrics.h"

namespace dkron::telemetry {
namespace {

using Kind = Reading::Kind;

TEST(Statsd, writes_the_lines_of_the_reference) {
  const StatsdOptions plain{"x:1", false, {}, "box"};
  EXPECT_EQ(statsd_line(plain, {Kind::Counter, "dkron.scheduler.job_add", {{"job", "a b:c"}}, 1}),
            "dkron.scheduler.job_add.a_b_c:1.000000|c\n");
  EXPECT_EQ(statsd_line(plain, {Kind::Gauge, "dkron.runtime.sys_bytes", {}, 7}),
            "dkron.box.runtime.sys_bytes:7.000000|g\n");
  EXPECT_EQ(statsd_line(plain, {Kind::Timer, "dkron.grpc.set_job", {}, 2.5}),
            "dkron.grpc.set_job:2.500000|ms\n");
}

TEST(Statsd, gives_labels_to_dogstatsd_as_tags) {
  const StatsdOptions dog{"x:1", true, {"env:test"}, ""};
  EXPECT_EQ(statsd_line(dog, {Kind::Counter, "dkron.scheduler.job_add", {{"job", "a,b"}}, 2}),
            "dkron.scheduler.job_add:2|c|#job:a_b,env:test\n");
  EXPECT_EQ(statsd_line(dog, {Kind::Gauge, "dkron.jobs", {}, 7}),
            "dkron.jobs:7.000000|g|#env:test\n");
}

TEST(Statsd, knows_addresses_that_do_not_exist) {
  EXPECT_FALSE(StatsdSink({"no-such-host.invalid:1", false, {}, ""}).connect());
}

TEST(Statsd, reaches_a_unix_socket_that_appears_late_or_is_replaced) {
  const testing_support::TemporaryDirectory directory;
  const std::string path = directory.path() / "dsd";
  StatsdSink sink({"unix://" + path, true, {}, ""});
  const std::vector<Reading> readings = {{Kind::Counter, "dkron.runs", {}, 1}};
  sink.send(readings);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  for (int start = 0; start < 2; ++start) {
    std::filesystem::remove(path);
    const UniqueFd server(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ASSERT_EQ(::bind(server.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    sink.send(readings);
    char packet[64] = "";
    ::recv(server.get(), packet, sizeof packet - 1, MSG_DONTWAIT);
    EXPECT_STREQ(packet, "dkron.runs:1|c\n");
  }
}

// Each lookup opens a new socket, which the server sees as a new source port.
TEST(Statsd, resolves_its_name_again_after_the_interval) {
  const UniqueFd server(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(server.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  ::getsockname(server.get(), reinterpret_cast<sockaddr*>(&address), &size);
  const std::string name = "udp://localhost:" + std::to_string(ntohs(address.sin_port));
  for (const Duration interval : {Duration(0), Duration(hours(1))}) {
    StatsdSink sink({name, false, {}, "", interval});
    const auto source_port = [&] {
      sink.send({{Kind::Counter, "dkron.runs", {}, 1}});
      char packet[64];
      EXPECT_GT(::recvfrom(server.get(), packet, sizeof packet, 0,
                           reinterpret_cast<sockaddr*>(&address), &size),
                0);
      return address.sin_port;
    };
    const auto first = source_port();
    EXPECT_EQ(source_port() != first, interval == Duration(0));
  }
}

TEST(Readings, cpu_time_is_a_counter) {
  Metrics metrics;
  add_process_metrics(metrics);
  EXPECT_NE(metrics.text().find("# TYPE process_cpu_seconds_total counter"), std::string::npos);
}

TEST(Readings, tell_what_a_counter_gained_and_each_measurement) {
  Metrics metrics;
  Series jobs{.kind = Reading::Kind::Counter, .name = "dkron.runs", .help = "", .label = "job"};
  metrics.add_series([&jobs] { return std::vector{jobs}; });
  const Timer timer = metrics.timer("dkron.work");
  metrics.take_readings();
  jobs.by_label = {{"a", 2}};
  timer.observe(milliseconds(3));
  auto readings = metrics.take_readings();
  ASSERT_EQ(readings.size(), 2U);
  EXPECT_EQ(readings[0].value, 3);
  EXPECT_EQ(readings[1].value, 2);
  EXPECT_EQ(readings[1].labels, (Labels{{"job", "a"}}));
  EXPECT_TRUE(metrics.take_readings().empty());
  jobs.by_label = {{"a", 1}};
  readings = metrics.take_readings();
  ASSERT_EQ(readings.size(), 1U);
  EXPECT_EQ(readings[0].value, 1);
}

}  // namespace
}  // namespace dkron::telemetry
