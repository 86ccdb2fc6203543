#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "lib/base/clock.h"
#include "lib/base/heap.h"
#include "lib/telemetry/metrics.h"

namespace dkron::telemetry {
namespace {

struct Memory {
  double resident_bytes = 0;
  double virtual_bytes = 0;
};

Memory read_memory() {
  std::ifstream file("/proc/self/statm");
  double total_pages = 0, resident_pages = 0;
  file >> total_pages >> resident_pages;
  const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
  return Memory{resident_pages * page, total_pages * page};
}

double cpu_seconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds_of = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime);
}

double open_descriptors() {
  std::error_code error;
  double count = 0;
  for (auto it = std::filesystem::directory_iterator("/proc/self/fd", error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    ++count;
  }
  return count - 1;  // The listing's own descriptor.
}

double descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<double>(limit.rlim_cur);
}

double thread_count() {
  std::ifstream file("/proc/self/status");
  std::string line;
  while (std::getline(file, line)) {
    if (line.starts_with("Threads:")) return std::stod(line.substr(8));
  }
  return 0;
}

}  // namespace

void add_process_metrics(Metrics& metrics) {
  const auto started = metrics.gauge("process_start_time_seconds",
                                     "Start time of the process since the Unix epoch.");
  started.set(static_cast<double>(system_clock().wall().unix_seconds()));
  metrics.add_series([] {
    Series cpu{Reading::Kind::Counter, "process_cpu_seconds_total",
               "Total user and system CPU time in seconds."};
    cpu.values.emplace_back(Labels(), cpu_seconds());
    return std::vector{std::move(cpu)};
  });
  const auto resident =
      metrics.gauge("process_resident_memory_bytes", "Resident memory size in bytes.");
  const auto virtual_size =
      metrics.gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.");
  const auto open = metrics.gauge("process_open_fds", "Number of open file descriptors.");
  const auto limit = metrics.gauge("process_max_fds", "Maximum number of open file descriptors.");
  const auto threads = metrics.gauge("dkron.runtime.num_goroutines",
                                     "Number of threads. The name is kept for Dkron 4 dashboards.");
  const auto heap = metrics.gauge("dkron.runtime.alloc_bytes", "Heap memory in use, in bytes.");
  const auto system = metrics.gauge("dkron.runtime.sys_bytes", "Resident memory size in bytes.");
  metrics.on_collect([=] {
    const Memory memory = read_memory();
    resident.set(memory.resident_bytes);
    system.set(memory.resident_bytes);
    heap.set(static_cast<double>(read_heap_use().allocated_bytes));
    virtual_size.set(memory.virtual_bytes);
    open.set(open_descriptors());
    limit.set(descriptor_limit());
    threads.set(thread_count());
  });
}

}  // namespace dkron::telemetry
