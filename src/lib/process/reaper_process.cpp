#include "lib/process/reaper_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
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
#include "lib/process/shutdown/interruption.h"
#include "lib/process/shutdown/outside_work.h"
#include "lib/process/starters.h"

namespace dkron::process {
namespace {

// How often it is looked at what nothing tells of: exits that could not be written to their files
// (a full disk), and starts that outlast their connection.
constexpr int kLookEveryMs = 250;
constexpr int kShutdownPollMs = 20;
constexpr int kEvents = 64;
constexpr std::size_t kPassedFds = 2;

// What epoll tells of: the control socket, a connection by its number, a child by its token, the
// starters.
constexpr std::uint64_t kControlTag = 0;
constexpr std::uint64_t kConnectionBit = std::uint64_t{1} << 63;
constexpr std::uint64_t kStartersTag = ~std::uint64_t{0};
constexpr std::uint64_t kSignalsTag = kStartersTag - 1;

struct Connection {
  UniqueFd socket;
  UniqueFd guard;
  Inbox inbox;
  std::map<std::uint64_t, Duration> starting;  // Tokens, each with its shutdown grace.
  Duration over_since{0};                      // Steady time.
  bool is_over = false;  // Nobody is at the other end; it stays for what is being started.
};

struct OwnedChild {
  std::uint64_t connection = 0;
  ProcessId id;
  UniqueFd pidfd;
  Interrupter::Job job;
  std::optional<reaper::Exit> exit;
  std::unique_ptr<ValuesFile> values;
  UniqueFd output{};  // Keeps the file system mounted until the exit is stored on it.
  std::optional<Instant> exited_at{};  // Set before `exit` while OutsideWork has no verdict.
};

// See reaper::Watch.
struct WatchedProcess {
  UniqueFd pidfd;
  Interrupter::Job job;
};

bool is_exit_pending(const UniqueFd& pidfd) {
  pollfd item{pidfd.get(), POLLIN, 0};
  return ::poll(&item, 1, 0) > 0;
}

Command to_command(reaper::Start* start) {
  Command command;
  for (std::string& argument : *start->mutable_argv()) command.argv.push_back(std::move(argument));
  for (std::string& entry : *start->mutable_environment())
    command.environment.push_back(std::move(entry));
  command.working_directory = std::move(*start->mutable_working_directory());
  command.job_directory = std::move(*start->mutable_job_directory());
  command.search_path = std::move(*start->mutable_search_path());
  command.user = std::move(*start->mutable_user());
  command.input = std::move(*start->mutable_input());
  command.output_path = start->output_path();
  command.spare_path = start->spare_path();
  command.discard_stderr = start->discard_stderr();
  command.has_values_file = start->has_values_file();
  command.keeps_streams = start->keeps_streams();
  command.mask_patterns.assign(start->mask_patterns().begin(), start->mask_patterns().end());
  return command;
}

class ReaperProcess {
 public:
  explicit ReaperProcess(UniqueFd control)
      : control_(std::move(control)), starters_(outputs_, raise_open_files_limit()) {
    watch(control_.get(), kControlTag);
    watch(starters_.fd(), kStartersTag);
    watch(interrupter_.fd(), kSignalsTag);
  }

  void run() {
    std::array<epoll_event, kEvents> events;
    while (has_work()) {
      const bool must_look = abort_orphans() || !unwritten_.empty();
      const int count = ::epoll_wait(epoll_.get(), events.data(), kEvents, timeout_ms(must_look));
      // It hears of nothing any more; who ordered the runs notices that it is gone.
      if (count < 0 && errno != EINTR) return;
      for (int i = 0; i < count; ++i) handle(events[static_cast<std::size_t>(i)].data.u64);
      for (const std::uint64_t token : outside_work_.poll()) on_exit(token);
      for (const std::uint64_t token : std::exchange(unwritten_, {})) leave_behind(token);
    }
    await_outputs();
    if (!is_shutting_down_) return;
    interrupter_.sync();
    ::_exit(0);  // Processes that finished jobs left behind may still have their outputs open.
  }

 private:
  int timeout_ms(bool must_look) const {
    const int own_ms = is_shutting_down_ ? kShutdownPollMs : must_look ? kLookEveryMs : -1;
    const int other_ms = outside_work_.timeout_ms();
    return own_ms < 0 || other_ms < 0 ? std::max(own_ms, other_ms) : std::min(own_ms, other_ms);
  }

  bool has_work() {
    const bool has_node = control_.is_open() || !connections_.empty();
    if (!is_shutting_down_) return has_node || !children_.empty() || !watched_.empty();
    if (interrupter_.continue_shutdown()) return true;
    is_shutting_down_ = !control_.is_open();  // A node that keeps running starts further jobs.
    return has_node;
  }

  void await_outputs() {
    pollfd signals{interrupter_.fd(), POLLIN, 0};
    while (!is_shutting_down_ && outputs_.is_copying()) {
      if (::poll(&signals, 1, kLookEveryMs) > 0) on_signals();
    }
  }

  void watch(int fd, std::uint64_t tag) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = tag;
    ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
  }

  void handle(std::uint64_t tag) {
    if (tag == kControlTag) return accept();
    if (tag == kStartersTag) return on_started();
    if (tag == kSignalsTag) return on_signals();
    if ((tag & kConnectionBit) != 0) return read(tag);
    on_signals();  // The signal that caused this exit may be later in the list of events.
    if (const auto ended = watched_.extract(tag))
      ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, ended.mapped().pidfd.get(), nullptr);
    on_exit(tag);
  }

  void accept();
  void read(std::uint64_t number);
  void add_watched(const reaper::Watch& order);
  void on_signals();
  void on_started();
  void on_started(Starters::Outcome outcome);
  bool is_heard(const OwnedChild& child) const;
  void tell(std::uint64_t number, const reaper::News& news);
  void close(std::uint64_t number);
  bool abort_orphans();
  void on_exit(std::uint64_t token);
  void collect(std::uint64_t token);
  void leave_behind(std::uint64_t token);
  void leave_id(OwnedChild& child);

  UniqueFd epoll_{::epoll_create1(EPOLL_CLOEXEC)};
  UniqueFd control_;
  Interrupter interrupter_;
  OutsideWork outside_work_;
  OutputCopier outputs_;  // Ends last: a process that outlives its run may go on writing.
  Starters starters_;
  std::uint64_t last_connection_ = kConnectionBit;
  std::map<std::uint64_t, Connection> connections_;
  std::map<std::uint64_t, OwnedChild> children_;  // By token.
  std::map<std::uint64_t, WatchedProcess> watched_;
  std::set<std::uint64_t> unwritten_;
  bool is_shutting_down_ = false;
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
      connection.starting[order.start().token()] = Duration(order.start().shutdown_grace_ns());
      starters_.put({number, order.start().token(), to_command(order.mutable_start())});
    } else if (order.has_abort()) {
      starters_.abort(order.abort());
    } else if (order.has_watch()) {
      add_watched(order.watch());
    } else {
      collect(order.release());
    }
  }
  if (!is_open) close(number);
}

void ReaperProcess::add_watched(const reaper::Watch& order) {
  UniqueFd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, order.pid(), 0)));
  if (!pidfd.is_open() || read_start_time_ticks(order.pid()) != order.start_time_ticks()) return;
  watch(pidfd.get(), order.token());
  watched_[order.token()] = {
      std::move(pidfd), {order.pid(), order.output_path(), Duration(order.shutdown_grace_ns())}};
}

void ReaperProcess::on_signals() {
  const Interruption cause = interrupter_.take_signals();
  if (cause == Interruption::None) return;
  on_started();
  // The service manager's signal may already have ended a job. Before ours, it has ended by itself.
  const bool is_shutdown = cause == Interruption::Shutdown;
  is_shutting_down_ |= is_shutdown;
  for (auto& [token, child] : children_) {
    if (is_shutdown) on_exit(token);
    if (!child.exit) interrupter_.interrupt(cause, &child.job);
  }
  for (auto& [token, other] : watched_) {
    if (!is_shutdown || !is_exit_pending(other.pidfd)) interrupter_.interrupt(cause, &other.job);
  }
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
    child = {outcome.connection,
             id,
             started->take_pidfd(),
             {id.pid, std::move(outcome.output_path), connection.starting.at(outcome.token)},
             std::nullopt,
             std::move(outcome.values)};
    if (is_shutting_down_) interrupter_.interrupt(Interruption::Shutdown, &child.job);
    watch(child.pidfd.get(), outcome.token);
    outside_work_.add(outcome.token, id.pid);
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
  for (auto& [token, child] : children_) {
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
    for (const auto& [token, grace] : connection.starting) starters_.abort(token);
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
  if (!child.exited_at) child.exited_at = system_clock().wall();
  if (child.job.interruption == Interruption::None) {
    const OutsideWork::Verdict verdict = outside_work_.judge_exit(token);
    if (verdict == OutsideWork::Verdict::Pending) return;
    if (verdict == OutsideWork::Verdict::Interrupted)
      child.job.interruption = Interruption::Shutdown;
  }
  outside_work_.remove(token);
  child.exit = to_message({to_exit_status(info), *child.exited_at, child.job.interruption});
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
  outside_work_.remove(token);
}

// The file first: who finds the process gone looks for it.
void ReaperProcess::leave_behind(std::uint64_t token) {
  const OwnedChild& child = children_.at(token);
  const auto written = write_exit(child.job.output_path, *child.exit);
  if (written || written.error().code == ErrorCode::NotFound) {
    collect(token);
  } else {
    unwritten_.insert(token);
  }
}

// Who has ordered it may have died before it wrote down which process it is.
void ReaperProcess::leave_id(OwnedChild& child) {
  reaper::Exit left;
  left.set_pid(child.id.pid);
  left.set_start_time_ticks(child.id.start_time_ticks);
  left.set_handles_shutdown(true);
  if (auto output = open_file(child.job.output_path, O_PATH)) child.output = std::move(*output);
  static_cast<void>(write_exit(child.job.output_path, left));  // On a full disk that run is lost.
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
