#include "agent/metrics/load_meter.h"

#include <gtest/gtest.h>

#include "lib/base/test_directory.h"

namespace dkron::agent {
namespace {

class LoadMeterTest : public testing::Test {
 protected:
  LoadMeterTest() {
    put("proc/meminfo", "MemTotal: 2000 kB\nMemAvailable:    1000 kB");
    put("proc/loadavg", "42.50 1.00 1.00 1/100 7");
    put("proc/self/cgroup", "0::/slice/node");
    put("proc/self/mountinfo", "30 1 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw");
    put("cg/slice/node/memory.max", "max");
    put("cg/slice/node/memory.current", "1000");
    put("cg/slice/node/cpu.max", "max 100000");
    put("cg/slice/node/cpu.stat", "usage_usec 0");
  }
  void put(const Path& file, const std::string& text) {
    ASSERT_TRUE(make_directories(root_.path() / file.parent_path()));
    ASSERT_TRUE(write_file(root_.path() / file, text + "\n"));
  }
  cluster::MachineLoad sample(Duration after = seconds(2)) {
    clock_.advance(after);
    return meter_.sample();
  }

  dkron::testing_support::TemporaryDirectory root_;
  ManualClock clock_{Instant::from_unix(1)};
  LoadMeter meter_{clock_, root_.path()};
};

TEST_F(LoadMeterTest, describes_the_machine_without_limits_or_a_visible_cgroup) {
  EXPECT_EQ(sample().load_hundredths, 4250U);
  EXPECT_EQ(sample().free_memory_bytes, 1'024'000U);
  put("cg/memory.max", "5000");
  put("cg/memory.current", "0");
  for (const char* membership : {"0::/../other", "rubbish", ""}) {
    put("proc/self/cgroup", membership);
    EXPECT_EQ(sample().free_memory_bytes, 1'024'000U) << membership;
  }
}

TEST_F(LoadMeterTest, free_memory_is_what_the_tightest_limit_leaves) {
  put("cg/slice/node/memory.max", "9000000");
  EXPECT_EQ(sample().free_memory_bytes, 1'024'000U);
  put("cg/slice/node/memory.max", "5000");
  EXPECT_EQ(sample().free_memory_bytes, 4000U);
  EXPECT_EQ(sample().load_hundredths, 0U);
  put("cg/slice/memory.max", "9000");
  put("cg/slice/memory.current", "8000");
  put("cg/slice/memory.stat", "file 900\ninactive_file 200\nactive_file 100");
  EXPECT_EQ(sample().free_memory_bytes, 1300U);
  put("cg/slice/memory.stat", "active_file 100\nslab_reclaimable 400\nslab_unreclaimable 50");
  EXPECT_EQ(sample().free_memory_bytes, 1500U);
  put("cg/slice/node/memory.high", "900");
  EXPECT_EQ(sample().free_memory_bytes, 0U);
}

TEST_F(LoadMeterTest, load_is_the_average_demand_of_the_group_with_the_lowest_quota) {
  put("cg/slice/node/cpu.max", "40000 10000");
  put("cg/slice/cpu.max", "100000 100000");
  put("cg/slice/cpu.stat", "usage_usec 5000000\nthrottled_usec 0");
  EXPECT_EQ(sample().load_hundredths, 0U);
  put("cg/slice/cpu.stat", "usage_usec 7000000\nthrottled_usec 4000000");
  EXPECT_EQ(sample().load_hundredths, 300U);
  EXPECT_EQ(sample(minutes(1)).load_hundredths, 110U);
}

TEST_F(LoadMeterTest, a_subset_of_the_cpus_is_a_limit) {
  put("sys/devices/system/cpu/online", "0-7");
  put("cg/cpuset.cpus.effective", "0-7");
  EXPECT_EQ(sample().load_hundredths, 4250U);
  put("cg/slice/cpuset.cpus.effective", "2");
  EXPECT_EQ(sample().load_hundredths, 0U);
}

TEST_F(LoadMeterTest, reads_version_1_in_a_container_that_sees_only_its_own_groups) {
  put("proc/self/cgroup", "4:memory:/a b/c:1\n3:cpu,cpuacct:/a b/c:1\n0::/slice/node");
  put("proc/self/mountinfo",
      "30 1 0:26 / /cg rw - cgroup2 cgroup2 rw\n"
      "31 1 0:27 /a\\040b/c:1 /mem ro - cgroup cgroup rw,memory\n"
      "32 1 0:28 /a\\040b/c:1 /cpu ro - cgroup cgroup rw,cpu,cpuacct");
  put("mem/memory.limit_in_bytes", "9223372036854710272");
  put("mem/memory.usage_in_bytes", "3000");
  put("cpu/cpu.cfs_quota_us", "-1");
  put("cpu/cpu.cfs_period_us", "100000");
  put("cpu/cpuacct.usage", "0");
  EXPECT_EQ(sample().load_hundredths, 4250U);
  put("cpu/cpu.cfs_quota_us", "50000");
  sample();
  put("cpu/cpuacct.usage", "1000000000");
  put("cpu/cpu.stat", "nr_throttled 3\nthrottled_time 500000000");
  EXPECT_EQ(sample().load_hundredths, 75U);
  put("mem/memory.stat",
      "inactive_file 1\nhierarchical_memory_limit 8000\ntotal_inactive_file 500");
  EXPECT_EQ(sample().free_memory_bytes, 5500U);
}

}  // namespace
}  // namespace dkron::agent
