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
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/heap.h"
#include "lib/net/direct/direct_transfer.h"
#include "lib/net/http/http_exchange.h"
#include "lib/net/http/http_url.h"
#include "lib/net/pool/http_pool.h"
#include "lib/net/socket_watch.h"

namespace dkron::net {
namespace {

// Many requests to one host need one lookup, and a changed address is soon seen.
constexpr long kAddressCacheSeconds = 5;
// libcurl allocates it for each request, and its default is too large for malloc's thread cache.
constexpr long kUploadBufferBytes = 16L * 1024;
// Requests that are started between two polls. Those that finish meanwhile free their connections
// for the rest of a burst.
constexpr std::size_t kBeginsPerPoll = 32;
// A TLS handshake costs as much as dozens of requests, which therefore pass those that need one.
constexpr std::size_t kHandshakesPerPoll = 2;
// Instead of a handshake, a request waits for a busy connection while those become free this often.
constexpr Duration kReuseGap = milliseconds(2);
constexpr Duration kLongestReuseWait = milliseconds(20);

thread_local const Fetcher* fetcher_of_thread = nullptr;

// The other half is for the node's own connections and files.
std::size_t file_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : Fetcher::kOpenLimit;
}

struct Order {
  std::uint64_t id = 0;
  FetchOptions options;
  Fetcher::Done done;       // Null: cancel.
  Duration waits_since{0};  // For a connection with TLS.
};

// It reads the versions of the request's files, so it is not kept while the request waits.
ConnectionPool::Target target_of(const FetchOptions& request) {
  using enum ConnectionPool::Use;
  return ConnectionPool::Target(request, can_send_directly(request) ? Direct : Curl);
}

struct Transfer {
  Transfer(Order&& order, std::unique_ptr<ConnectionPool::Connection> pooled)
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
  // libcurl only connects. The handle then stays in the multi handle, or libcurl would disconnect.
  bool is_direct = false;
  std::optional<DirectTransfer> direct;  // Once it is connected.
  std::string awaited_origin;            // If its connection is new.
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
  void defer(const std::function<void()>& task) override {
    fetcher_of_thread == this ? deferred_.push_back(task) : task();
  }

  void stop() override {
    {
      std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    ::eventfd_write(wake_.get(), 1);
    if (thread_.joinable()) thread_.join();
  }

 private:
  void post(Order&& order) {
    {
      std::lock_guard lock(mutex_);
      if (is_stopping_) return;
      orders_.push_back(std::move(order));
      if (!std::exchange(needs_wakeup_, false)) return;
    }
    ::eventfd_write(wake_.get(), 1);
  }

  void run();
  bool take_orders();
  void admit(Order&& order);
  bool has_room() const { return open_.size() + awaiting_tls_.size() < open_limit_; }
  bool can_begin_queued() const { return !queued_.empty() && has_room(); }
  void begin_in_turn(Order&& order);
  void begin_handshakes();
  void begin(Order&& order, const ConnectionPool::Target& target);
  void stop_waiting(Transfer* transfer);
  void cancel_open(std::uint64_t id);
  // Performs what the exchange wants next, or hands out its result.
  void go_on(Transfer* transfer, CURL* easy);
  void perform(Transfer* transfer, CURL* easy);
  void on_connect_end(Transfer* transfer, CURLcode code);
  void send_directly(Transfer* transfer);
  void on_direct_step(Transfer* transfer, const std::optional<DirectTransfer::End>& end);
  Transfer*& direct_on(int socket);
  void end_overdue(Duration now);
  void finish(Transfer* transfer);
  void wait();
  void collect_ended();
  int prepare_to_wait();  // Returns the timeout in milliseconds.

  static int on_socket(CURL*, curl_socket_t fd, int what, void* self, void*) noexcept;
  static int on_timer(CURLM*, long timeout_ms, void* self) noexcept;

  std::size_t open_limit_;
  std::size_t queue_limit_;
  SocketWatch sockets_;
  UniqueFd wake_;
  std::mutex mutex_;  // Guards the next three.
  bool needs_wakeup_ = false;
  std::vector<Order> orders_;
  bool is_stopping_ = false;
  std::thread thread_;

  // Of the thread.
  CURLM* multi_ = nullptr;
  std::vector<Order> taken_;        // From orders_.
  std::size_t next_taken_ = 0;      // The first that is not yet processed.
  std::deque<Order> queued_;        // Until fewer exchanges are open.
  std::deque<Order> awaiting_tls_;  // They count as open.
  Duration reused_at_{0};           // When the last of them got an open connection.
  Duration handshake_at_{0};        // When the first of them stops waiting for one.
  ConnectionPool pool_;
  std::unordered_map<std::uint64_t, std::unique_ptr<Transfer>> open_;
  std::vector<Transfer*> direct_;                 // By socket.
  std::set<std::pair<Duration, int>> deadlines_;  // Of those, with their sockets.
  std::vector<std::function<void()>> deferred_;
  Duration timer_at_ = Duration::max();  // When curl wants to be called.
};

void MultiFetcher::run() {
  ::pthread_setname_np(::pthread_self(), "http");
  fetcher_of_thread = this;
  use_heap_arena(HeapArena::Http);
  DK_ASSERT(initialise_curl());
  multi_ = curl_multi_init();
  DK_ASSERT(multi_ != nullptr);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &MultiFetcher::on_socket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &MultiFetcher::on_timer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  while (take_orders()) {
    for (const auto& task : std::exchange(deferred_, {})) task();
    wait();
    collect_ended();
    const Duration now = system_clock().steady();
    end_overdue(now);
    pool_.close_expired(now);
  }
  for (const auto& [id, transfer] : open_) {
    if (transfer->easy != nullptr) curl_multi_remove_handle(multi_, transfer->easy);
  }
  open_.clear();
  taken_.clear();
  queued_.clear();
  awaiting_tls_.clear();
  pool_.shrink_to(0);
  curl_multi_cleanup(multi_);
}

// False when the end has come.
bool MultiFetcher::take_orders() {
  {
    std::lock_guard lock(mutex_);
    if (is_stopping_) return false;
    needs_wakeup_ = false;
    if (taken_.empty()) taken_.swap(orders_);
  }
  for (std::size_t count = 0; count < kBeginsPerPoll && can_begin_queued(); ++count) {
    begin_in_turn(std::move(queued_.front()));
    queued_.pop_front();
  }
  for (std::size_t count = 0; count < kBeginsPerPoll && next_taken_ < taken_.size(); ++count) {
    Order& order = taken_[next_taken_++];
    if (order.done) {
      admit(std::move(order));
    } else {
      cancel_open(order.id);
    }
  }
  if (next_taken_ == taken_.size()) {
    taken_.clear();
    next_taken_ = 0;
  }
  begin_handshakes();
  return true;
}

void MultiFetcher::admit(Order&& order) {
  if (queued_.empty() && has_room()) return begin_in_turn(std::move(order));
  if (queued_.size() < queue_limit_) return queued_.push_back(std::move(order));
  order.done(
      fail(ErrorCode::Overloaded, "http: this node has reached its limit of concurrent requests (" +
                                      std::to_string(open_limit_) + ")"));
}

void MultiFetcher::begin_in_turn(Order&& order) {
  const ConnectionPool::Target target = target_of(order.options);
  if (!order.options.url.starts_with("https:")) return begin(std::move(order), target);
  order.waits_since = system_clock().steady();
  pool_.supply_for(target, order.waits_since) == ConnectionPool::Supply::Idle
      ? begin(std::move(order), target)
      : awaiting_tls_.push_back(std::move(order));
}

void MultiFetcher::begin_handshakes() {
  using enum ConnectionPool::Supply;
  handshake_at_ = Duration(0);
  std::size_t handshakes = 0;
  for (std::size_t count = 0; count < kBeginsPerPoll && !awaiting_tls_.empty(); ++count) {
    const Duration now = system_clock().steady();
    Order& first = awaiting_tls_.front();
    const ConnectionPool::Target target = target_of(first.options);
    const auto supply = pool_.supply_for(target, now);
    if (supply == Idle) reused_at_ = now;
    const Duration wait_until = std::min(std::max(reused_at_, first.waits_since) + kReuseGap,
                                         first.waits_since + kLongestReuseWait);
    if (supply == Busy && now < wait_until) {
      handshake_at_ = wait_until;
      return;
    }
    if (supply != Idle && ++handshakes > kHandshakesPerPoll) return;
    Order order = std::move(first);
    awaiting_tls_.pop_front();
    begin(std::move(order), target);
  }
}

void MultiFetcher::begin(Order&& order, const ConnectionPool::Target& target) {
  if (order.options.on_begin) order.options.on_begin();
  const std::uint64_t id = order.id;
  auto connection = pool_.take(target, system_clock().steady());
  auto [entry, is_new] =
      open_.emplace(id, std::make_unique<Transfer>(std::move(order), std::move(connection)));
  DK_ASSERT(is_new);
  pool_.shrink_to(open_limit_ - open_.size());
  Transfer* transfer = entry->second.get();
  Exchange& exchange = transfer->exchange;
  transfer->is_direct =
      target.use == ConnectionPool::Use::Direct && transfer->connection != nullptr;
  if (!transfer->is_direct) return go_on(transfer, exchange.begin());
  if (!exchange.begin_direct(std::move(transfer->options.headers))) return finish(transfer);
  if (transfer->connection->socket() < 0) return perform(transfer, exchange.connect());
  send_directly(transfer);
}

void MultiFetcher::cancel_open(std::uint64_t id) {
  for (std::deque<Order>* queue : {&queued_, &awaiting_tls_}) {
    const auto queued = std::ranges::find(*queue, id, &Order::id);
    if (queued == queue->end()) continue;
    queued->done(fail(ErrorCode::Canceled, "http: canceled before the request was sent"));
    queue->erase(queued);
  }
  const auto found = open_.find(id);
  if (found == open_.end()) return;
  Transfer* transfer = found->second.get();
  if (transfer->direct) return on_direct_step(transfer, {{CURLE_ABORTED_BY_CALLBACK}});
  curl_multi_remove_handle(multi_, transfer->easy);
  go_on(transfer, transfer->exchange.go_on(CURLE_ABORTED_BY_CALLBACK));
}

void MultiFetcher::go_on(Transfer* transfer, CURL* easy) {
  if (easy == nullptr) return finish(transfer);
  const bool is_redirect = transfer->easy != nullptr;
  if (std::exchange(transfer->is_direct, false)) {
    transfer->direct.reset();
    transfer->connection.reset();
  }
  // The pool does not know how long a connection to a redirect's target has been idle.
  if (is_redirect || transfer->connection == nullptr) {
    curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    if (transfer->connection != nullptr) transfer->connection->disconnect();
  }
  perform(transfer, easy);
}

void MultiFetcher::perform(Transfer* transfer, CURL* easy) {
  const bool is_redirect = std::exchange(transfer->easy, easy) != nullptr;
  curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer);
  curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 1L);  // cancel() does not need to be polled.
  curl_easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, kUploadBufferBytes);
  curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
  curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, kAddressCacheSeconds);
  stop_waiting(transfer);
  if (transfer->connection == nullptr || !transfer->connection->was_reused() || is_redirect) {
    transfer->awaited_origin = url_origin(transfer->exchange.hop().url);
    pool_.begin_waiting(transfer->awaited_origin, system_clock().steady());
  }
  const CURLMcode added = curl_multi_add_handle(multi_, easy);
  DK_ASSERT(added == CURLM_OK);
}

void MultiFetcher::stop_waiting(Transfer* transfer) {
  if (!transfer->awaited_origin.empty())
    pool_.end_waiting(std::exchange(transfer->awaited_origin, {}), system_clock().steady());
}

void MultiFetcher::on_connect_end(Transfer* transfer, CURLcode code) {
  CURL* easy = std::exchange(transfer->easy, nullptr);
  if (code == CURLE_OK) transfer->connection->note_socket();
  const int socket = transfer->connection->socket();
  if (socket < 0) {
    curl_multi_remove_handle(multi_, easy);
  } else {
    sockets_.watch(socket, EPOLLIN);  // Each of its transfers can then use watch_again().
    sockets_.ignore(socket);
  }
  if (socket >= 0) return send_directly(transfer);
  go_on(transfer, transfer->exchange.go_on(code == CURLE_OK ? CURLE_GOT_NOTHING : code));
}

void MultiFetcher::send_directly(Transfer* transfer) {
  Exchange& exchange = transfer->exchange;
  ConnectionPool::Connection& connection = *transfer->connection;
  direct_on(connection.socket()) = transfer;
  deadlines_.emplace(exchange.deadline(), connection.socket());
  transfer->direct.emplace(connection, exchange.hop(), transfer->options.body, exchange.sink());
  on_direct_step(transfer, transfer->direct->begin());
}

void MultiFetcher::on_direct_step(Transfer* transfer,
                                  const std::optional<DirectTransfer::End>& end) {
  const int socket = transfer->connection->socket();
  if (!end) return sockets_.watch_again(socket, transfer->direct->events());
  sockets_.ignore(socket);
  direct_on(socket) = nullptr;
  deadlines_.erase({transfer->exchange.deadline(), socket});
  go_on(transfer, transfer->exchange.go_on(end->code, end->text));
}

Transfer*& MultiFetcher::direct_on(int socket) {
  const auto index = static_cast<std::size_t>(socket);
  if (index >= direct_.size()) direct_.resize(index + 1);
  return direct_[index];
}

void MultiFetcher::end_overdue(Duration now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    on_direct_step(direct_on(deadlines_.begin()->second), {{CURLE_OPERATION_TIMEDOUT}});
}

void MultiFetcher::finish(Transfer* transfer) {
  auto over = open_.extract(transfer->id);
  Result<FetchResult> result = transfer->exchange.take_result();
  const Done done = std::move(transfer->done);
  const std::string origin = std::move(transfer->awaited_origin);
  // The exchange uses the handle until it is destroyed.
  auto connection = std::move(transfer->connection);
  const bool is_reusable = connection != nullptr && result.has_value() &&
                           (!transfer->direct || transfer->direct->allows_reuse());
  over = {};
  const Duration now = system_clock().steady();
  if (is_reusable) {
    pool_.give_back(std::move(connection), result->headers, now);
  } else if (connection != nullptr && !result &&
             result.error().detail == ErrorDetail::ConnectionClosed) {
    pool_.note_dropped(*connection, now);
  }
  if (!origin.empty()) pool_.end_waiting(origin, now);
  done(std::move(result));
}

void MultiFetcher::wait() {
  int running = 0;
  for (const SocketWatch::Event& event : sockets_.wait(prepare_to_wait())) {
    if (event.fd == wake_.get()) {
      eventfd_t ignored = 0;
      ::eventfd_read(wake_.get(), &ignored);
      continue;
    }
    if (Transfer* transfer = direct_on(event.fd)) {
      on_direct_step(transfer, transfer->direct->go_on());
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

int MultiFetcher::prepare_to_wait() {
  if (!taken_.empty() || can_begin_queued()) return 0;
  {
    const std::lock_guard lock(mutex_);
    if (!orders_.empty()) return 0;
    needs_wakeup_ = true;
  }
  Duration until = std::min(timer_at_, pool_.next_expiry());
  if (!awaiting_tls_.empty()) until = std::min(until, handshake_at_);
  if (!deadlines_.empty()) until = std::min(until, deadlines_.begin()->first);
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
    if (transfer->is_direct) {
      on_connect_end(transfer, code);
      continue;
    }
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
