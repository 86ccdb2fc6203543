#include <pthread.h>
#include <sys/socket.h>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <variant>

#include "lib/base/log.h"
#include "lib/process/process.h"
#include "lib/process/process_group.h"
#include "lib/process/reaper_link.h"

namespace dkron::process {
namespace {

// One reaper serves all Spawners of a program.
std::uint64_t next_token() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

struct Start {
  std::uint64_t token = 0;
  Command command;
};
struct Release {
  std::uint64_t token = 0;
};
struct Abort {
  std::uint64_t token = 0;
};
using Order = std::variant<Start, Release, Abort, reaper::Watch>;

void fill(Command command, reaper::Start* start) {
  for (std::string& argument : command.argv) start->add_argv(std::move(argument));
  for (std::string& entry : command.environment) start->add_environment(std::move(entry));
  start->set_working_directory(std::move(command.working_directory));
  start->set_job_directory(std::move(command.job_directory));
  start->set_search_path(std::move(command.search_path));
  start->set_user(std::move(command.user));
  start->set_input(std::move(command.input));
  start->set_output_path(command.output_path.string());
  start->set_spare_path(command.spare_path.string());
  start->set_discard_stderr(command.discard_stderr);
  start->set_has_values_file(command.has_values_file);
  start->set_keeps_streams(command.keeps_streams);
  start->set_shutdown_grace_ns(command.shutdown_grace.count());
  for (std::string& pattern : command.mask_patterns) start->add_mask_patterns(std::move(pattern));
}

reaper::Order order_message(Order order) {
  reaper::Order message;
  if (auto* start = std::get_if<Start>(&order)) {
    message.mutable_start()->set_token(start->token);
    fill(std::move(start->command), message.mutable_start());
  } else if (const auto* abort = std::get_if<Abort>(&order)) {
    message.set_abort(abort->token);
  } else if (auto* watch = std::get_if<reaper::Watch>(&order)) {
    *message.mutable_watch() = std::move(*watch);
  } else {
    message.set_release(std::get<Release>(order).token);
  }
  return message;
}

// Sends orders from a thread of its own: an input of some megabytes takes the reaper a moment.
class Sender {
 public:
  explicit Sender(int socket) : socket_(socket), thread_([this] { run(); }) {}
  // Drops what is not yet under way; the socket is shut down by then.
  ~Sender() {
    {
      std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }
  void put(Order order) {
    {
      std::lock_guard lock(mutex_);
      queue_.push_back(std::move(order));
    }
    wake_.notify_one();
  }

 private:
  void run() {
    ::pthread_setname_np(::pthread_self(), "spawn");
    for (;;) {
      std::deque<Order> orders;
      {
        std::unique_lock lock(mutex_);
        wake_.wait(lock, [this] { return is_stopping_ || !queue_.empty(); });
        if (is_stopping_) return;
        orders.swap(queue_);
      }
      std::string bytes;
      for (Order& order : orders) append_message(order_message(std::move(order)), &bytes);
      if (!send_all(socket_, bytes)) return;  // The loop finds it out by itself.
    }
  }

  int socket_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Order> queue_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace

// Children hold it weakly: they may outlive the Spawner.
struct Spawner::Impl : std::enable_shared_from_this<Spawner::Impl> {
  Impl(net::Loop& the_loop, UniqueFd connection, std::function<void()> on_lost)
      : loop(the_loop),
        socket(std::move(connection)),
        lost(std::move(on_lost)),
        sender(std::make_unique<Sender>(socket.get())) {}

  net::Loop& loop;
  UniqueFd socket;
  std::function<void()> lost;
  std::unique_ptr<Sender> sender;
  std::unique_ptr<net::Loop::Watch> watch;
  Inbox inbox;
  std::unordered_map<std::uint64_t, Callbacks> callbacks;  // By token, until the exit.

  void listen() {
    watch = loop.watch_readable(socket.get(), [this] { read(); });
  }
  void read();
  void handle(const reaper::News& news);
  void on_started(std::uint64_t token, const reaper::Started& started);
  void release(std::uint64_t token) {
    if (sender != nullptr) sender->put(Release{token});
  }
};

namespace {

class SpawnedChild final : public Child {
 public:
  using Release = std::function<void()>;
  SpawnedChild(ProcessId id, Release release)
      : id_(id), group_(id.pid), release_(std::move(release)) {}
  ~SpawnedChild() override { SpawnedChild::release(); }
  ProcessId id() const override { return id_; }
  bool signal_group(int signal) override { return group_.signal(signal); }
  void release() override {
    if (const auto release = std::exchange(release_, nullptr)) release();
  }

 private:
  ProcessId id_;
  ProcessGroup group_;
  Release release_;
};

}  // namespace

void Spawner::Impl::read() {
  const std::shared_ptr<Impl> self = shared_from_this();  // A callback may end the Spawner.
  const bool is_open = inbox.fill(socket.get());
  reaper::News news;
  while (socket.is_open() && inbox.take(&news)) handle(news);
  if (!socket.is_open()) return;
  if (is_open) return listen();
  log::error("process: The reaper process, which starts shell jobs, has exited");
  if (lost) lost();
}

void Spawner::Impl::handle(const reaper::News& news) {
  const std::uint64_t token = news.token();
  if (news.has_started()) return on_started(token, news.started());
  const auto found = callbacks.find(token);
  if (found == callbacks.end()) return;
  const Callbacks calls = std::move(found->second);
  callbacks.erase(found);
  if (news.has_refusal()) {
    const auto code = static_cast<ErrorCode>(news.refusal().code());
    return calls.started(fail(code, news.refusal().message()));
  }
  calls.exited ? calls.exited(from_message(news.exit())) : release(token);
}

void Spawner::Impl::on_started(std::uint64_t token, const reaper::Started& started) {
  const auto started_call = std::move(callbacks.at(token).started);
  started_call(std::make_unique<SpawnedChild>(
      ProcessId{started.pid(), started.start_time_ticks()}, [token, weak = weak_from_this()] {
        const auto impl = weak.lock();
        if (impl == nullptr) return;
        const auto running = impl->callbacks.find(token);
        // Before its exit: nobody wants to know of that any more.
        running == impl->callbacks.end() ? impl->release(token)
                                         : static_cast<void>(running->second.exited = nullptr);
      }));
}

Spawner::Spawner(net::Loop& loop, UniqueFd connection, std::function<void()> lost)
    : impl_(std::make_shared<Impl>(loop, std::move(connection), std::move(lost))) {
  impl_->listen();
}

Spawner::~Spawner() {
  impl_->watch.reset();
  ::shutdown(impl_->socket.get(), SHUT_RDWR);  // The sender may wait for the reaper.
  impl_->sender.reset();
  impl_->socket.reset();
}

std::uint64_t Spawner::spawn(Command command, Callbacks callbacks) {
  const std::uint64_t token = next_token();
  impl_->callbacks.emplace(token, std::move(callbacks));
  impl_->sender->put(Start{token, std::move(command)});
  return token;
}

void Spawner::abort(std::uint64_t token) {
  impl_->sender->put(Abort{token});
}

void Spawner::watch_for_shutdown(ProcessId id, const Path& output_path, Duration grace) {
  if (reaper_handles_shutdown(output_path)) return;
  reaper::Watch watch;
  watch.set_token(next_token());
  watch.set_pid(id.pid);
  watch.set_start_time_ticks(id.start_time_ticks);
  watch.set_output_path(output_path.string());
  watch.set_shutdown_grace_ns(grace.count());
  impl_->sender->put(std::move(watch));
}

}  // namespace dkron::process
