#include "nginx.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <string>

#include "child_process.h"
#include "lib/base/open_files.h"
#include "lib/base/random.h"
#include "polling.h"

namespace dkron::bench {
namespace {

constexpr const char* kNginxProgram = "/usr/sbin/nginx";

// The paths are relative to the prefix directory. The defaults are writable only by root.
constexpr const char* kNginxSettings = R"(
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events { worker_connections 16384; }
http {
  access_log off;
  keepalive_requests 100000000;
  keepalive_timeout 600s;
  client_body_temp_path temp;
  fastcgi_temp_path temp;
  proxy_temp_path temp;
  scgi_temp_path temp;
  uwsgi_temp_path temp;
  log_format arrivals '$msec $arg_job';
  server {
    access_log arrivals.log arrivals buffer=64k flush=100ms if=$arg_job;
)";
constexpr double kLogFlushWaitSeconds = 0.3;
constexpr const char* kShortResponse = R"(return 200 "0123456789012345678901234567890123456789";)";
constexpr const char* kFileResponse = "root .; try_files /response =404;";

void write_random_file(const std::filesystem::path& path, std::size_t bytes) {
  std::ofstream file(path, std::ios::binary);
  for (std::size_t i = 0; i < bytes; ++i) file.put(static_cast<char>(system_random().next()));
}

std::uint16_t find_free_port() {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (fd < 0 || ::bind(fd, generic, size) != 0 || ::getsockname(fd, generic, &size) != 0)
    fatal("cannot find a free port for nginx");
  ::close(fd);
  return ntohs(address.sin_port);
}

}  // namespace

Nginx::Nginx(std::size_t random_bytes) : port_(find_free_port()) {
  if (!std::filesystem::exists(kNginxProgram))
    fatal("nginx is not installed; run packaging/install-deps --bench");
  directory_ = make_temporary_directory();
  const std::filesystem::path config = directory_ / "nginx.conf";
  write_random_file(directory_ / "response", random_bytes);
  std::ofstream(config) << kNginxSettings << (random_bytes > 0 ? kFileResponse : kShortResponse)
                        << "\n    listen 127.0.0.1:" << port_ << " backlog=4096;\n  }\n}\n";
  raise_open_files_limit();  // Without a master process, nginx keeps the limit that it inherits.
  pid_ = start_child({kNginxProgram, "-e", "stderr", "-p", directory_, "-c", config}, STDERR_FILENO,
                     STDOUT_FILENO);
  // It writes this file after it has opened the port.
  wait_until("nginx listens", 10, 0.01,
             [this] { return std::filesystem::exists(directory_ / "nginx.pid"); });
}

Nginx::~Nginx() {
  ::kill(pid_, SIGKILL);
  wait_for_child(pid_);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

boost::json::object Nginx::job() const {
  const std::string url = "http://127.0.0.1:" + std::to_string(port_) + "/";
  return {{"executor", "http"}, {"executor_config", {{"method", "GET"}, {"url", url}}}};
}

boost::json::object Nginx::counted_job(int number) const {
  boost::json::object counted = job();
  // The letter is needed because nginx treats "0" as false.
  counted.at("executor_config").at("url").as_string().append("?job=n" + std::to_string(number));
  return counted;
}

Nginx::Arrivals Nginx::read_arrivals(int jobs) const {
  wait_seconds(kLogFlushWaitSeconds);
  Arrivals arrivals{std::vector<int>(jobs)};
  std::ifstream file(directory_ / "arrivals.log");
  double at = 0;
  char letter = 0;
  std::size_t number = 0;
  while (file >> at >> letter >> number) {
    ++arrivals.counts.at(number);
    arrivals.last_at = at;
    arrivals.times.push_back(at);
  }
  return arrivals;
}

}  // namespace dkron::bench
