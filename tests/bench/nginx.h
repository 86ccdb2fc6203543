// Nginx: the target of http jobs. It is one nginx process on a free loopback port, with its own
// configuration, and responds to every request with 40 bytes by default.
#pragma once

#include <sys/types.h>

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <vector>

namespace dkron::bench {

class Nginx {
 public:
  // Waits until it listens. A failure is fatal. With `random_bytes`, the response is that many
  // bytes that cannot be compressed.
  explicit Nginx(std::size_t random_bytes = 0);
  ~Nginx();
  Nginx(const Nginx&) = delete;
  Nginx& operator=(const Nginx&) = delete;

  // A job that sends it one GET request, without a name or a schedule.
  boost::json::object job() const;
  // The same with a URL of its own, whose requests are logged.
  boost::json::object counted_job(int number) const;

  struct Arrivals {
    std::vector<int> counts;      // By job number.
    double last_at = 0;           // In Unix seconds.
    std::vector<double> times{};  // The same for every request, cut to milliseconds.
  };
  // The requests of the counted jobs 0 to `jobs` - 1. Waits until the log is flushed.
  Arrivals read_arrivals(int jobs) const;

 private:
  std::filesystem::path directory_;
  std::uint16_t port_ = 0;
  pid_t pid_ = 0;
};

}  // namespace dkron::bench
