#include "lib/net/http/http_fetcher.h"

#include <curl/curl.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <deque>
#include <iterator>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/heap.h"
#include "lib/net/http/http_exchange.h"
#include "lib/net/http/http_pool.h"
#include "lib/net/socket_watch.h"

namespace dkron::net {
namespace {

// Many requests to one host need one lookup, and a changed address is soon seen.
constexpr long kAddressCacheSeconds = 5;
// Reading the system's certificates takes 20 ms, in which the thread does nothing else. curl keeps
// them for this long, but only those of a file and not of a directory.
constexpr long kSystemTrustSeconds = 60;
// libcurl allocates it for each request, and its default is too large for malloc's thread cache.
constexpr long kUploadBufferBytes = 16L * 1024;
// Requests that are started between two polls. Those that finish meanwhile free their connections
// for the rest of a burst.
constexpr std::size_t kBeginsPerPoll = 32;

// Whether what the system trusts is in a file.
bool has_trust_file() {
  const curl_version_info_data* info = curl_version_info(CURLVERSION_NOW);
  return info->cainfo != nullptr && ::access(info->cainfo, R_OK) == 0;
}

// The other half is for the node's own connections and files.
std::size_t file_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : Fetcher::kOpenLimit;
}

struct Order {
  std::uint64_t id = 0;
  FetchOptions options;
  Fetcher::Done done;  // Null: cancel.
};

struct Transfer {
  Transfer(Order order, std::unique_ptr<ConnectionPool::Connection> pooled)
      : id(order.id),
        options(std::move(order.options)),
        done(std::move(order.done)),
        connection(std::move(pooled)) {}
  std::uint64_t id;
  FetchOptions options;
  Fetcher::Done done;
  std::unique_ptr<ConnectionPool::Connection> connection;  // Null: none is kept.
  Exchange exchange{options, connection == nullptr ? nullptr : connection->handle(),
                    Exchange::Resend::Never};
  CURL* easy = nullptr;  // Under way.
};

class MultiFetcher final : public Fetcher {
 public:
  MultiFetcher(std::size_t open_limit, std::size_t queue_limit)
      : open_limit_(std::min(open_limit, file_limit() / 2)),
        queue_limit_(queue_limit),
        wake_(::eventfd(0, EFD_CLOEXEC)) {
    DK_ASSERT(wake_.is_open());
    sockets_.watch(wake_.get(), EPOLLIN);
    thread_ = std::thread([this] { run(); });
  }
  ~MultiFetcher() override { stop(); }

  void fetch(std::uint64_t id, FetchOptions options, Done done) override {
    post({id, std::move(options), std::move(done)});
  }
  void cancel(std::uint64_t id) override { post({id, {}, nullptr}); }

  void stop() override {
    {
      std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    ::eventfd_write(wake_.get(), 1);
    if (thread_.joinable()) thread_.join();
  }

 private:
  void post(Order order) {
    {
      std::lock_guard lock(mutex_);
      if (is_stopping_) return;
      orders_.push_back(std::move(order));
      if (orders_.size() > 1) return;  // The thread has been woken for the first one.
    }
    ::eventfd_write(wake_.get(), 1);
  }

  void run();
  bool take_orders();
  void admit(Order order);
  bool can_begin_queued() const { return !queued_.empty() && open_.size() < open_limit_; }
  void begin(Order order);
  void cancel_open(std::uint64_t id);
  // Performs what the exchange wants next, or hands out its result.
  void go_on(Transfer* transfer, CURL* easy);
  void finish(Transfer* transfer);
  void wait();
  void collect_ended();
  int wait_ms() const;

  static int on_socket(CURL*, curl_socket_t fd, int what, void* self, void*) noexcept;
  static int on_timer(CURLM*, long timeout_ms, void* self) noexcept;

  std::size_t open_limit_;
  std::size_t queue_limit_;
  SocketWatch sockets_;
  UniqueFd wake_;
  std::mutex mutex_;
  std::deque<Order> orders_;
  bool is_stopping_ = false;
  std::thread thread_;

  // Of the thread.
  CURLM* multi_ = nullptr;
  bool has_trust_file_ = false;
  std::deque<Order> taken_;  // From orders_, and not yet processed.
  std::deque<Order> queued_;  // Until fewer exchanges are open.
  ConnectionPool pool_;
  std::unordered_map<std::uint64_t, std::unique_ptr<Transfer>> open_;
  Duration timer_at_ = Duration::max();  // When curl wants to be called.
};

void MultiFetcher::run() {
  ::pthread_setname_np(::pthread_self(), "http");
  use_heap_arena(HeapArena::Http);
  DK_ASSERT(initialise_curl());
  multi_ = curl_multi_init();
  DK_ASSERT(multi_ != nullptr);
  has_trust_file_ = has_trust_file();
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &MultiFetcher::on_socket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &MultiFetcher::on_timer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  while (take_orders()) {
    wait();
    collect_ended();
    pool_.close_expired(system_clock().steady());
  }
  for (const auto& [id, transfer] : open_) curl_multi_remove_handle(multi_, transfer->easy);
  open_.clear();
  taken_.clear();
  queued_.clear();
  pool_.shrink_to(0);
  curl_multi_cleanup(multi_);
}

// False when the end has come.
bool MultiFetcher::take_orders() {
  {
    std::lock_guard lock(mutex_);
    if (is_stopping_) return false;
    std::ranges::move(orders_, std::back_inserter(taken_));
    orders_.clear();
  }
  for (std::size_t count = 0; count < kBeginsPerPoll && can_begin_queued(); ++count) {
    begin(std::move(queued_.front()));
    queued_.pop_front();
  }
  for (std::size_t count = 0; count < kBeginsPerPoll && !taken_.empty(); ++count) {
    Order order = std::move(taken_.front());
    taken_.pop_front();
    if (order.done) {
      admit(std::move(order));
    } else {
      cancel_open(order.id);
    }
  }
  return true;
}

void MultiFetcher::admit(Order order) {
  if (queued_.empty() && open_.size() < open_limit_) return begin(std::move(order));
  if (queued_.size() < queue_limit_) return queued_.push_back(std::move(order));
  order.done(
      fail(ErrorCode::Overloaded, "http: this node has reached its limit of concurrent requests (" +
                                      std::to_string(open_limit_) + ")"));
}

void MultiFetcher::begin(Order order) {
  if (order.options.on_begin) order.options.on_begin();
  const std::uint64_t id = order.id;
  auto connection = pool_.take(order.options, system_clock().steady());
  auto [entry, is_new] =
      open_.emplace(id, std::make_unique<Transfer>(std::move(order), std::move(connection)));
  DK_ASSERT(is_new);
  pool_.shrink_to(open_limit_ - open_.size());
  Transfer* transfer = entry->second.get();
  go_on(transfer, transfer->exchange.begin());
}

void MultiFetcher::cancel_open(std::uint64_t id) {
  if (const auto queued = std::ranges::find(queued_, id, &Order::id); queued != queued_.end()) {
    queued->done(fail(ErrorCode::Canceled, "http: canceled before the request was sent"));
    queued_.erase(queued);
  }
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  Transfer* transfer = found->second.get();
  curl_multi_remove_handle(multi_, transfer->easy);
  go_on(transfer, transfer->exchange.go_on(CURLE_ABORTED_BY_CALLBACK));
}

void MultiFetcher::go_on(Transfer* transfer, CURL* easy) {
  const bool is_redirect = std::exchange(transfer->easy, easy) != nullptr;
  if (easy == nullptr) return finish(transfer);
  curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer);
  // The pool does not know how long a connection to a redirect's target has been idle.
  if (is_redirect || transfer->connection == nullptr) {
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    if (transfer->connection != nullptr) transfer->connection->disconnect();
  }
  curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 1L);  // cancel() does not need to be polled.
  curl_easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, kUploadBufferBytes);
  curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, kAddressCacheSeconds);
  const bool trusts_system = transfer->options.ca_file.empty() && has_trust_file_;
  curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, trusts_system ? kSystemTrustSeconds : 0L);
  if (trusts_system) curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
  const CURLMcode added = curl_multi_add_handle(multi_, easy);
  DK_ASSERT(added == CURLM_OK);
}

void MultiFetcher::finish(Transfer* transfer) {
  auto over = open_.extract(transfer->id);
  Result<FetchResult> result = transfer->exchange.take_result();
  const Done done = std::move(transfer->done);
  // The exchange uses the handle until it is destroyed.
  auto connection = std::move(transfer->connection);
  const bool is_reusable = connection != nullptr && result.has_value();
  over = {};
  if (is_reusable) pool_.give_back(std::move(connection), result->headers, system_clock().steady());
  done(std::move(result));
}

void MultiFetcher::wait() {
  int running = 0;
  for (const SocketWatch::Event& event : sockets_.wait(wait_ms())) {
    if (event.fd == wake_.get()) {
      eventfd_t ignored = 0;
      ::eventfd_read(wake_.get(), &ignored);
      continue;
    }
    int what = 0;
    if ((event.events & EPOLLIN) != 0) what |= CURL_CSELECT_IN;
    if ((event.events & EPOLLOUT) != 0) what |= CURL_CSELECT_OUT;
    if ((event.events & (EPOLLERR | EPOLLHUP)) != 0) what |= CURL_CSELECT_ERR;
    curl_multi_socket_action(multi_, event.fd, what, &running);
  }
  if (system_clock().steady() < timer_at_) return;
  timer_at_ = Duration::max();  // It sets the next one.
  curl_multi_socket_action(multi_, CURL_SOCKET_TIMEOUT, 0, &running);
}

int MultiFetcher::wait_ms() const {
  if (!taken_.empty() || can_begin_queued()) return 0;
  const Duration until = std::min(timer_at_, pool_.next_expiry());
  if (until == Duration::max()) return -1;
  const Duration left = until - system_clock().steady();
  if (left <= Duration(0)) return 0;
  const std::int64_t left_ms = std::chrono::duration_cast<milliseconds>(left).count() + 1;
  return static_cast<int>(std::min<std::int64_t>(left_ms, INT_MAX));
}

void MultiFetcher::collect_ended() {
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    CURL* easy = message->easy_handle;
    const CURLcode code = message->data.result;  // The message goes with the handle.
    char* owner = nullptr;
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &owner);
    auto* transfer = reinterpret_cast<Transfer*>(owner);
    if (transfer->connection != nullptr) transfer->connection->note_socket();
    curl_multi_remove_handle(multi_, easy);
    go_on(transfer, transfer->exchange.go_on(code));
  }
}

int MultiFetcher::on_socket(CURL*, curl_socket_t fd, int what, void* self, void*) noexcept {
  auto* fetcher = static_cast<MultiFetcher*>(self);
  if (what == CURL_POLL_REMOVE) {
    fetcher->sockets_.ignore(fd);
    return 0;
  }
  const std::uint32_t in = (what & CURL_POLL_IN) != 0 ? EPOLLIN : 0U;
  const std::uint32_t out = (what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0U;
  fetcher->sockets_.watch(fd, in | out);
  return 0;
}

int MultiFetcher::on_timer(CURLM*, long timeout_ms, void* self) noexcept {
  static_cast<MultiFetcher*>(self)->timer_at_ =
      timeout_ms < 0 ? Duration::max() : system_clock().steady() + milliseconds(timeout_ms);
  return 0;
}

}  // namespace

std::unique_ptr<Fetcher> make_fetcher(std::size_t open_limit, std::size_t queue_limit) {
  return std::make_unique<MultiFetcher>(open_limit, queue_limit);
}

}  // namespace dkron::net
