#include "lib/process/reaper_process.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "lib/base/clock.h"
#include "lib/base/open_files.h"
#include "lib/process/launch.h"
#include "lib/process/output_copier.h"
#include "lib/process/reaper.h"
#include "lib/process/reaper_link.h"
#include "lib/process/starters.h"

namespace dkron::process {
namespace {

// How often it is looked at what nothing tells of: exits that could not be written to their files
// (a full disk), and starts that outlast their connection.
constexpr int kLookEveryMs = 250;
constexpr int kEvents = 64;
constexpr std::size_t kPassedFds = 2;

// What epoll tells of: the control socket, a connection by its number, a child by its token, the
// starters.
constexpr std::uint64_t kControlTag = 0;
constexpr std::uint64_t kConnectionBit = std::uint64_t{1} << 63;
constexpr std::uint64_t kStartersTag = ~std::uint64_t{0};

struct Connection {
  UniqueFd socket;
  UniqueFd guard;
  Inbox inbox;
  std::set<std::uint64_t> starting;  // Tokens.
  Duration over_since{0};            // Steady time.
  bool is_over = false;  // Nobody is at the other end; it stays for what is being started.
};

struct OwnedChild {
  std::uint64_t connection = 0;
  ProcessId id;
  UniqueFd pidfd;
  Path output_path;
  std::optional<reaper::Exit> exit;
  std::unique_ptr<ValuesFile> values;
};

Command to_command(reaper::Start* start) {
  Command command;
  for (std::string& argument : *start->mutable_argv()) command.argv.push_back(std::move(argument));
  for (std::string& entry : *start->mutable_environment())
    command.environment.push_back(std::move(entry));
  command.working_directory = std::move(*start->mutable_working_directory());
  command.user = std::move(*start->mutable_user());
  command.input = std::move(*start->mutable_input());
  command.output_path = start->output_path();
  command.spare_path = start->spare_path();
  command.discard_stderr = start->discard_stderr();
  command.has_values_file = start->has_values_file();
  command.mask_patterns.assign(start->mask_patterns().begin(), start->mask_patterns().end());
  return command;
}

class ReaperProcess {
 public:
  explicit ReaperProcess(UniqueFd control)
      : control_(std::move(control)), starters_(outputs_, raise_open_files_limit()) {
    watch(control_.get(), kControlTag);
    watch(starters_.fd(), kStartersTag);
  }

  void run() {
    std::array<epoll_event, kEvents> events;
    while (control_.is_open() || !connections_.empty() || !children_.empty()) {
      const bool must_look = abort_orphans() || !unwritten_.empty();
      const int count =
          ::epoll_wait(epoll_.get(), events.data(), kEvents, must_look ? kLookEveryMs : -1);
      // It hears of nothing any more; who ordered the runs notices that it is gone.
      if (count < 0 && errno != EINTR) return;
      for (int i = 0; i < count; ++i) handle(events[static_cast<std::size_t>(i)].data.u64);
      for (const std::uint64_t token : std::exchange(unwritten_, {})) leave_behind(token);
    }
  }

 private:
  void watch(int fd, std::uint64_t tag) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = tag;
    ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
  }

  void handle(std::uint64_t tag) {
    if (tag == kControlTag) return accept();
    if (tag == kStartersTag) return on_started();
    if ((tag & kConnectionBit) != 0) return read(tag);
    on_exit(tag);
  }

  void accept();
  void read(std::uint64_t number);
  void on_started();
  void on_started(Starters::Outcome outcome);
  bool is_heard(const OwnedChild& child) const;
  void tell(std::uint64_t number, const reaper::News& news);
  void close(std::uint64_t number);
  bool abort_orphans();
  void on_exit(std::uint64_t token);
  void collect(std::uint64_t token);
  void leave_behind(std::uint64_t token);
  void leave_id(const OwnedChild& child);

  UniqueFd epoll_{::epoll_create1(EPOLL_CLOEXEC)};
  UniqueFd control_;
  OutputCopier outputs_;  // Ends last: a process that outlives its run may go on writing.
  Starters starters_;
  std::uint64_t last_connection_ = kConnectionBit;
  std::map<std::uint64_t, Connection> connections_;
  std::map<std::uint64_t, OwnedChild> children_;  // By token.
  std::set<std::uint64_t> unwritten_;
};

void ReaperProcess::accept() {
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kPassedFds * sizeof(int))> space{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = space.data();
  message.msg_controllen = space.size();
  const ssize_t size = ::recvmsg(control_.get(), &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  const cmsghdr* header = size > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr) return control_.reset();
  std::array<int, kPassedFds> fds{-1, -1};
  std::memcpy(fds.data(), CMSG_DATA(header), header->cmsg_len - CMSG_LEN(0));
  Connection& connection = connections_[++last_connection_];
  connection.socket = UniqueFd(fds[0]);
  connection.guard = UniqueFd(fds[1]);
  watch(fds[0], last_connection_);
}

// What was ordered before the other end went away is still done: somebody has written down that it
// would be.
void ReaperProcess::read(std::uint64_t number) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return;
  Connection& connection = found->second;
  const bool is_open = connection.inbox.fill(connection.socket.get());
  reaper::Order order;
  while (connection.inbox.take(&order)) {
    if (order.has_start()) {
      connection.starting.insert(order.start().token());
      starters_.put({number, order.start().token(), to_command(order.mutable_start())});
    } else if (order.has_abort()) {
      starters_.abort(order.abort());
    } else {
      collect(order.release());
    }
  }
  if (!is_open) close(number);
}

void ReaperProcess::on_started() {
  for (Starters::Outcome& outcome : starters_.take()) on_started(std::move(outcome));
}

void ReaperProcess::on_started(Starters::Outcome outcome) {
  Connection& connection = connections_.at(outcome.connection);
  reaper::News news;
  news.set_token(outcome.token);
  if (auto& started = outcome.started) {
    const ProcessId id = started->id();
    news.mutable_started()->set_pid(id.pid);
    news.mutable_started()->set_start_time_ticks(id.start_time_ticks);
    OwnedChild& child = children_[outcome.token];
    child = {outcome.connection,    id,
             started->take_pidfd(), std::move(outcome.output_path),
             std::nullopt,          std::move(outcome.values)};
    watch(child.pidfd.get(), outcome.token);
    if (connection.is_over) leave_id(child);
  } else {
    news.mutable_refusal()->set_code(static_cast<int>(started.error().code));
    news.mutable_refusal()->set_message(started.error().message);
  }
  connection.starting.erase(outcome.token);
  if (!connection.is_over) return tell(outcome.connection, news);
  if (connection.starting.empty()) connections_.erase(outcome.connection);
}

void ReaperProcess::tell(std::uint64_t number, const reaper::News& news) {
  std::string bytes;
  append_message(news, &bytes);
  // When nobody hears it: read() finds the end of the connection.
  send_all(connections_.at(number).socket.get(), bytes);
}

void ReaperProcess::close(std::uint64_t number) {
  Connection& connection = connections_.at(number);
  connection.is_over = true;
  connection.over_since = system_clock().steady();
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, connection.socket.get(), nullptr);
  std::set<std::uint64_t> over;
  for (const auto& [token, child] : children_) {
    if (child.connection != number) continue;
    child.exit ? static_cast<void>(over.insert(token)) : leave_id(child);
  }
  for (const std::uint64_t token : over) leave_behind(token);
  if (connection.starting.empty()) connections_.erase(number);  // Last, with the guard.
}

// The next agent waits for the guard. False: no start has outlasted its connection.
bool ReaperProcess::abort_orphans() {
  bool has_orphans = false;
  for (const auto& [number, connection] : connections_) {
    if (!connection.is_over) continue;
    has_orphans = true;
    if (system_clock().steady() - connection.over_since < Reaper::kGuardLimit) continue;
    for (const std::uint64_t token : connection.starting) starters_.abort(token);
  }
  return has_orphans;
}

bool ReaperProcess::is_heard(const OwnedChild& child) const {
  const auto connection = connections_.find(child.connection);
  return connection != connections_.end() && !connection->second.is_over;
}

void ReaperProcess::on_exit(std::uint64_t token) {
  const auto found = children_.find(token);
  if (found == children_.end() || found->second.exit) return;
  OwnedChild& child = found->second;
  siginfo_t info{};
  const int flags = WEXITED | WNOWAIT | WNOHANG;
  const auto pidfd = static_cast<id_t>(child.pidfd.get());
  if (::waitid(P_PIDFD, pidfd, &info, flags) != 0 || info.si_pid == 0) return;
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, child.pidfd.get(), nullptr);
  child.exit = to_message({to_exit_status(info), system_clock().wall()});
  if (const auto values = std::exchange(child.values, nullptr)) values->save();
  if (!is_heard(child)) {
    unwritten_.insert(token);
    return;
  }
  reaper::News news;
  news.set_token(token);
  *news.mutable_exit() = *child.exit;
  tell(child.connection, news);
}

void ReaperProcess::collect(std::uint64_t token) {
  const auto found = children_.find(token);
  if (found == children_.end()) return;
  siginfo_t ignored{};
  const auto pidfd = static_cast<id_t>(found->second.pidfd.get());
  while (::waitid(P_PIDFD, pidfd, &ignored, WEXITED) != 0 && errno == EINTR) {
  }
  children_.erase(found);
}

// The file first: who finds the process gone looks for it.
void ReaperProcess::leave_behind(std::uint64_t token) {
  const OwnedChild& child = children_.at(token);
  const auto written = write_exit(child.output_path, *child.exit);
  if (written || written.error().code == ErrorCode::NotFound) {
    collect(token);
  } else {
    unwritten_.insert(token);
  }
}

// Who has ordered it may have died before it wrote down which process it is.
void ReaperProcess::leave_id(const OwnedChild& child) {
  reaper::Exit left;
  left.set_pid(child.id.pid);
  left.set_start_time_ticks(child.id.start_time_ticks);
  static_cast<void>(write_exit(child.output_path, left));  // On a full disk that run is lost.
}

}  // namespace

void run_reaper(UniqueFd control) {
  ReaperProcess(std::move(control)).run();
}

bool send_connection(int control, int connection, int guard) {
  char byte = 0;
  iovec data{&byte, 1};
  const std::array<int, kPassedFds> fds{connection, guard};
  const std::size_t size_bytes = sizeof(int) * (guard < 0 ? 1 : 2);
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kPassedFds * sizeof(int))> space{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = space.data();
  message.msg_controllen = CMSG_SPACE(size_bytes);
  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(size_bytes);
  std::memcpy(CMSG_DATA(header), fds.data(), size_bytes);
  return ::sendmsg(control, &message, MSG_NOSIGNAL) == 1;
}

}  // namespace dkron::process
