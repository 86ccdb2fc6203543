// `dkron simulate`: a year of 1,000 hourly jobs, and the rate at which it decides runs one by one.
#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "benches.h"
#include "lib/base/file.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

struct SimulationCost {
  double runs = 0;
  double seconds = 0;
  double resident_mb = 0;
};

// They differ in minute, second, hash, zone and jitter.
std::string hourly_jobs(const std::vector<std::string>& policies) {
  constexpr std::array kZones{
      "UTC",        "Europe/Berlin",     "America/New_York",   "Asia/Kolkata",
      "Asia/Tokyo", "America/Sao_Paulo", "Australia/Lord_Howe"};
  boost::json::array jobs;
  for (std::size_t i = 0; i < 1'000; ++i) {
    const std::string minute = i % 3 == 0 ? "~" : std::to_string(i % 60);
    jobs.push_back({{"name", "job-" + std::to_string(i)},
                    {"schedule", std::to_string(i * 7 % 60) + " " + minute + " * * * *"},
                    {"timezone", kZones[i % kZones.size()]},
                    {"jitter", std::to_string(i % 5 * 3) + "m"},
                    {"concurrency", policies[i % policies.size()]},
                    {"executor", "shell"},
                    {"executor_config", boost::json::object{{"command", "true"}}}});
  }
  return boost::json::serialize(jobs);
}

// Nullopt if the command fails.
std::optional<SimulationCost> measure_simulation(const std::string& program,
                                                 const std::string& jobs, const std::string& range,
                                                 const std::string& duration) {
  std::string directory = (std::filesystem::temp_directory_path() / "dkron-bench-XXXXXX").string();
  if (::mkdtemp(directory.data()) == nullptr) return std::nullopt;
  const std::string input = directory + "/jobs.json";
  const std::string output = directory + "/report.json";
  std::ofstream(input) << jobs;
  std::vector<std::string> words{
      program,         "simulate",          "--file=" + input,         "--to=" + range,
      "--format=json", "--from=2027-01-01", "--duration=*=" + duration};
  std::vector<char*> argv(words.size() + 1);
  for (std::size_t i = 0; i < words.size(); ++i) argv[i] = words[i].data();
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output.c_str(), O_WRONLY | O_CREAT,
                                   0600);
  const double started = now_seconds();
  pid_t pid = 0;
  int status = 1;
  rusage usage{};
  if (::posix_spawn(&pid, argv[0], &actions, nullptr, argv.data(), environ) == 0)
    ::wait4(pid, &status, 0, &usage);
  const double elapsed = now_seconds() - started;
  posix_spawn_file_actions_destroy(&actions);
  const auto text = read_file(output, std::size_t{16} << 20);
  std::filesystem::remove_all(directory);
  if (status != 0 || !text) return std::nullopt;
  return SimulationCost{boost::json::parse(*text).at("runs").to_number<double>(), elapsed,
                        static_cast<double>(usage.ru_maxrss) / 1024};
}

}  // namespace

void bench_simulate(const BenchOptions& options) {
  const auto year = measure_simulation(
      options.server, hourly_jobs({"allow", "forbid", "queue", "replace"}), "+365d", "20m");
  const auto overlapping =
      measure_simulation(options.server, hourly_jobs({"allow"}), "+14d", "90m");
  if (!year || !overlapping) return note("simulate: the command failed");
  report("simulate a year of 1,000 hourly jobs: runs", year->runs, "", 0, 0);
  report("simulate a year of 1,000 hourly jobs: time", year->seconds, "s", 60, -1);
  report("simulate a year of 1,000 hourly jobs: memory", year->resident_mb, "MB", 200, -1);
  report("simulate jobs that are never idle: runs", overlapping->runs / overlapping->seconds, "/s",
         0, 0);
}

}  // namespace dkron::bench
