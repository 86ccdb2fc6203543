// The http executor: one exchange per run, all of them under way at once on the fetcher's thread.
// What may block or take long (certificates, the output file, expressions over long answers) is
// done on a few threads before and after the exchange. A run that needs none of that, and whose
// output is short, uses neither those threads nor a file.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/intrusive/list.hpp>
#include <cerrno>
#include <cstring>
#include <deque>
#include <mutex>
#include <optional>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/builtin.h"
#include "extensions/executor/http/http_config.h"
#include "lib/base/clock.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/capped_body.h"
#include "lib/net/http/retry_after.h"
#include "lib/net/http/webhook_signature.h"
#include "lib/net/worker_pool.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

struct Exchange;
using ExchangePtr = std::shared_ptr<Exchange>;

// The loop's side of a run. It is in the executor's list until it is slow or destroyed.
struct Waiter
    : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  ExchangePtr exchange;
  Duration slow_at{0};
  Events events;
  std::string cancel_reason;
};

// An answer that takes long is shown while it comes: its beginning goes to the output file, which
// holds all of it at the end.
constexpr Duration kShowAfter = seconds(1);
constexpr std::size_t kShownLimit = std::size_t{1024} * 1024;

struct Shown {
  std::mutex mutex;  // Of what follows; never held while a file is written.
  std::string waiting;
  std::size_t size = 0;  // Of the body so far.
  bool is_slow = false;  // What comes goes to the file at once.
  bool is_posted = false;

  std::mutex file_mutex;
  bool is_over = false;
  bool has_file = false;
  std::optional<process::Masker> masker;  // Only if the run has secrets.
};

// A body is always read to its end. Past the request's limit, only this much of its end is kept.
constexpr std::size_t kBodyTailLimit = std::size_t{8} * 1024 * 1024;

// Written on the fetcher's thread, and read after the exchange.
struct BodyTail {
  std::size_t head_limit = 0;
  std::size_t body_size = 0;
  net::CappedBody bytes{kBodyTailLimit, true};

  void add(std::string_view part) {
    const std::size_t room = head_limit - std::min(head_limit, body_size);
    body_size += part.size();
    if (part.size() > room) bytes.append(part.substr(room));
  }
};

// What threads share of a run.
struct Exchange : std::enable_shared_from_this<Exchange> {
  Exchange(std::uint64_t number, RunContext&& run) : id(number), context(std::move(run)) {}
  Path spool_path() const {
    return context.make_spool_path ? context.make_spool_path() : context.spool_path;
  }

  const std::uint64_t id;
  RunContext context;
  std::vector<std::string> mask_patterns;
  HttpPlan plan;
  std::atomic<bool> is_canceled{false};
  Shown shown;
  BodyTail tail;
  // Locked on the loop's thread only, so the events never leave it. Gone: nobody waits.
  std::weak_ptr<Waiter> waiter;
  RunResult result;  // On its way to the loop.
};

// Carries starts and ends to the loop's thread, many with one wakeup.
struct Mailbox {
  struct Letter {
    ExchangePtr exchange;
    bool is_end = false;
  };
  static constexpr std::size_t kLettersPerTurn = 256;
  std::mutex mutex;                         // Guards the bundles.
  std::deque<std::vector<Letter>> bundles;  // One task is posted for each.
};

void deliver_letters(Mailbox& mailbox) {
  std::vector<Mailbox::Letter> letters;
  {
    const std::lock_guard lock(mailbox.mutex);
    letters.swap(mailbox.bundles.front());
    mailbox.bundles.pop_front();
  }
  for (const auto& [exchange, is_end] : letters) {
    const auto waiter = exchange->waiter.lock();
    if (waiter == nullptr) continue;
    if (!is_end) {
      waiter->events.started({});
      continue;
    }
    RunResult& result = exchange->result;
    // There is nothing to be broken off any more.
    if (exchange->is_canceled.exchange(true))
      result = {.error = "canceled: " + waiter->cancel_reason,
                .trailer = {},
                .output = std::move(result.output)};
    waiter->events.finished(std::move(result));
  }
}

// The job's own headers take precedence.
void add_run_headers(const RunContext& context, net::Headers* headers) {
  const auto add = [headers, own = std::ssize(*headers)](std::string_view name, std::string value) {
    const auto is_same = [name](const auto& one) { return net::is_same_header(one.first, name); };
    if (std::none_of(headers->begin(), headers->begin() + own, is_same))
      headers->emplace_back(name, std::move(value));
  };
  add("Dkron-Job", net::encode_segment(context.job_name));
  add("Dkron-Run-Id", deduplication_key(context));
  add("Dkron-Attempt", std::to_string(context.attempt));
  add("Dkron-Fence", std::to_string(context.fence));
  if (!context.scheduled_at.is_zero())
    add("Dkron-Scheduled-At", format_rfc3339(context.scheduled_at));
  if (context.pipeline == nullptr) return;
  if (const Instant time = context.pipeline->scheduled_at; !time.is_zero())
    add("Dkron-Pipeline-Scheduled-At", format_rfc3339(time));
  // One header, because proxies change the case of names and drop those with underscores.
  std::string values;
  for (const auto& [name, value] : context.pipeline->values)
    values.append(values.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(net::encode_query(value));
  if (!values.empty()) add("Dkron-Values", std::move(values));
}

// Whether prepare() neither reads a file nor takes long.
bool is_quick_to_prepare(const Config& config) {
  return !names_http_files(config) && std::ranges::all_of(config, [](const auto& setting) {
    return setting.second.size() <= kReturnedOutputLimitBytes;
  });
}

Result<void> prepare(Exchange* exchange) {
  RunContext& context = exchange->context;
  auto plan = plan_http(std::exchange(context.config, {}), context.secrets.config);
  if (!plan) return fail(std::move(plan.error()));
  if (!plan->file_error.empty()) return invalid(std::move(plan->file_error));
  exchange->plan = std::move(*plan);
  if (!context.has_former_defaults) {
    exchange->plan.request.keeps_method = true;
    exchange->plan.expects_success = true;
  }
  exchange->mask_patterns = http_mask_patterns(context.secrets, exchange->plan);
  net::FetchOptions& request = exchange->plan.request;
  if (context.inputs != nullptr && context.inputs->payload) request.body = *context.inputs->payload;
  if (exchange->plan.sends_run_headers) add_run_headers(context, &request.headers);
  if (const auto& keys = exchange->plan.signing_keys; !keys.empty())
    net::sign_webhook(keys, deduplication_key(context), system_clock().wall(), &request);
  request.canceled = &exchange->is_canceled;
  request.reads_to_end = true;
  exchange->tail.head_limit = request.body_limit_bytes;
  return {};
}

// In place of what was shown of it.
Result<void> store_output(Exchange& exchange, std::string output, RunResult* result) {
  const std::lock_guard lock(exchange.shown.file_mutex);
  exchange.shown.is_over = true;
  if (!exchange.shown.has_file && output.size() <= kReturnedOutputLimitBytes) {
    result->output = std::move(output);
    return {};
  }
  const Path path = exchange.spool_path();
  auto file = open_file(path, O_WRONLY | O_CREAT);
  if (!file) return fail(file.error());
  if (auto written = write_all(file->get(), output, path); !written) return written;
  if (::ftruncate(file->get(), static_cast<off_t>(output.size())) == 0) return {};
  return fail(ErrorCode::Io, path.string() + ": " + std::strerror(errno));
}

void show_more(Exchange& exchange) {
  Shown& shown = exchange.shown;
  const std::lock_guard lock(shown.file_mutex);
  std::string more;
  {
    const std::lock_guard waiting(shown.mutex);
    more.swap(shown.waiting);
    shown.is_posted = false;
  }
  if (!exchange.mask_patterns.empty()) {
    if (!shown.masker) shown.masker.emplace(exchange.mask_patterns);
    more = shown.masker->feed(more);
  }
  if (shown.is_over) return;
  shown.has_file = true;
  // What fails here fails again at the end, where it is told.
  static_cast<void>(append_to_file(exchange.spool_path(), more));
}

// Completes a truncated body with its end. Returns how many bytes are missing in between.
std::size_t append_tail(BodyTail* tail, std::string* body) {
  const std::string end = tail->bytes.take();
  const std::size_t omitted =
      tail->body_size - std::min(tail->body_size, body->size() + end.size());
  if (omitted > 0) *body += "\n[" + std::to_string(omitted) + " bytes omitted]\n";
  *body += end;
  return omitted;
}

// Whether conclude() neither touches a file nor takes long.
bool is_quick_to_conclude(Exchange& exchange, const Result<net::FetchResult>& answer) {
  const std::lock_guard lock(exchange.shown.mutex);
  const std::size_t size = exchange.plan.preamble.size() + (answer ? answer->body.size() : 0);
  return !exchange.shown.is_slow && !exchange.plan.expect_body && exchange.mask_patterns.empty() &&
         size <= kReturnedOutputLimitBytes;
}

// Empty for any other response. The new address of a secret URL is probably a secret too.
std::string describe_redirect(const net::FetchResult& answer, const SecretValues& secrets) {
  const std::string_view location = net::find_header(answer.headers, "Location");
  if ((answer.status != 301 && answer.status != 302) || location.empty()) return "";
  return ": the server redirects to " +
         (secrets.config.contains("url") ? "another address"
                                         : go::quote(location.substr(0, 1'024))) +
         ", which would turn the request into a GET; correct the url";
}

RunResult conclude(Exchange& exchange, Result<net::FetchResult>& answer) {
  RunResult result;
  std::string output = exchange.plan.preamble;
  if (answer) {
    const std::size_t omitted =
        answer->body_truncated ? append_tail(&exchange.tail, &answer->body) : 0;
    output += answer->body;
    result.http_status = static_cast<std::uint32_t>(answer->status);
    result.error = check_answer(exchange.plan, answer->status, answer->body);
    if (!result.error.empty()) {
      result.error += describe_redirect(*answer, exchange.context.secrets);
      result.retry_after =
          net::retry_after(answer->headers, system_clock().wall()).value_or(Duration(0));
    }
    if (omitted > 0) {
      result.trailer = "Warning: the response body has " + std::to_string(exchange.tail.body_size) +
                       " bytes; " + std::to_string(omitted) + " in the middle were not kept" +
                       (exchange.plan.expect_body ? " or searched for expectBody." : ".");
    }
  } else {
    result.error = answer.error().message;
    result.timed_out = answer.error().code == ErrorCode::Timeout;
  }
  if (!exchange.mask_patterns.empty()) {
    output = process::mask_text(exchange.mask_patterns, output);
    result.error = process::mask_text(exchange.mask_patterns, result.error);
  }
  if (auto written = store_output(exchange, std::move(output), &result);
      !written && result.error.empty()) {
    result.error = "cannot write the output file: " + written.error().message;
  }
  result.success = result.error.empty();
  return result;
}

class HttpRun final : public Run {
 public:
  HttpRun(std::shared_ptr<net::Fetcher> fetcher, std::shared_ptr<Waiter> waiter)
      : fetcher_(std::move(fetcher)), waiter_(std::move(waiter)) {}
  ~HttpRun() override { break_off(); }
  void cancel(std::string_view reason) override {
    if (break_off()) waiter_->cancel_reason = reason;
  }

 private:
  bool break_off() {
    if (waiter_->exchange->is_canceled.exchange(true)) return false;
    // Where it is not begun yet, the flag keeps it from that.
    fetcher_->cancel(waiter_->exchange->id);
    return true;
  }

  std::shared_ptr<net::Fetcher> fetcher_;
  std::shared_ptr<Waiter> waiter_;
};

class HttpExecutor final : public Executor {
 public:
  HttpExecutor(net::Loop& loop, std::shared_ptr<net::Fetcher> fetcher)
      : post_(loop.poster()),
        fetcher_(std::move(fetcher)),
        slow_timer_(loop.make_timer()) {}
  ~HttpExecutor() override { fetcher_->stop(); }  // It hands its answers to the pool.

  std::unique_ptr<Run> start(RunContext context, Events events) override {
    auto waiter = std::make_shared<Waiter>();
    waiter->events = std::move(events);
    const auto exchange = std::make_shared<Exchange>(next_id_++, std::move(context));
    waiter->exchange = exchange;
    exchange->waiter = waiter;
    if (is_quick_to_prepare(exchange->context.config)) {
      begin(exchange);
    } else if (!pool_.try_post([this, exchange] { begin(exchange); })) {
      finish(exchange, {false, "http: too many requests are queued on this node", {}});
    }
    waiter->slow_at = system_clock().steady() + kShowAfter;
    recent_.push_back(*waiter);
    if (!is_timer_set_) show_slow_runs();
    return std::make_unique<HttpRun>(fetcher_, std::move(waiter));
  }

 private:
  // All runs share one timer, because setting one can be a system call.
  void show_slow_runs() {
    const Duration now = system_clock().steady();
    for (; !recent_.empty() && recent_.front().slow_at <= now; recent_.pop_front()) {
      const ExchangePtr& exchange = recent_.front().exchange;
      const std::lock_guard lock(exchange->shown.mutex);
      exchange->shown.is_slow = true;
      post_shown(exchange);
    }
    is_timer_set_ = !recent_.empty();
    if (is_timer_set_)
      slow_timer_->start(recent_.front().slow_at - now, [this] { show_slow_runs(); });
  }

  // On the loop's thread or the pool's.
  void begin(const ExchangePtr& exchange) {
    if (exchange->is_canceled) {
      finish(exchange, {});
      return;
    }
    if (auto prepared = prepare(exchange.get()); !prepared) {
      finish(exchange, {false, prepared.error().message, {}});
      return;
    }
    {
      const std::lock_guard lock(exchange->shown.mutex);
      exchange->shown.waiting = exchange->plan.preamble;
    }
    // The last callback keeps the exchange alive for these two.
    exchange->plan.request.on_part = [this, run = exchange.get()](std::string_view part) {
      run->tail.add(part);
      show(run->shared_from_this(), part);
    };
    // Until then the run counts as waiting, so a fetcher that falls behind slows down launches.
    exchange->plan.request.on_begin = [this, run = exchange.get()] {
      tell_loop({run->shared_from_this(), false});
    };
    fetcher_->fetch(exchange->id, std::move(exchange->plan.request),
                    [this, exchange](Result<net::FetchResult> answer) {
                      take_answer(exchange, std::move(answer));
                    });
  }

  // On the fetcher's thread.
  void show(const ExchangePtr& exchange, std::string_view part) {
    Shown& shown = exchange->shown;
    const std::lock_guard lock(shown.mutex);
    shown.size += part.size();
    if (shown.size > kShownLimit) return;  // Nor what follows: there would be a gap.
    shown.waiting += part;
    if (shown.is_slow) post_shown(exchange);
  }
  // With the mutex held.
  void post_shown(const ExchangePtr& exchange) {
    if (exchange->shown.is_posted || exchange->shown.waiting.empty()) return;
    exchange->shown.is_posted = pool_.try_post([exchange] { show_more(*exchange); });
  }

  void take_answer(const ExchangePtr& exchange, Result<net::FetchResult> answer) {
    if (is_quick_to_conclude(*exchange, answer))
      return finish(exchange, conclude(*exchange, answer));
    const auto shared = std::make_shared<Result<net::FetchResult>>(std::move(answer));
    const Task end = [this, exchange, shared] { finish(exchange, conclude(*exchange, *shared)); };
    if (!pool_.try_post(end)) end();  // Slow, but nothing of what was done is lost.
  }

  void finish(const ExchangePtr& exchange, RunResult result) {
    exchange->result = std::move(result);
    tell_loop({exchange, true});
  }

  void tell_loop(Mailbox::Letter letter) {
    {
      const std::lock_guard lock(mailbox_->mutex);
      auto& bundles = mailbox_->bundles;
      if (!bundles.empty() && bundles.back().size() < Mailbox::kLettersPerTurn)
        return bundles.back().push_back(std::move(letter));
      bundles.emplace_back().push_back(std::move(letter));
    }
    fetcher_->defer([this] { post_([mailbox = mailbox_] { deliver_letters(*mailbox); }); });
  }

  Post post_;
  std::shared_ptr<net::Fetcher> fetcher_;
  const std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  boost::intrusive::list<Waiter, boost::intrusive::constant_time_size<false>> recent_;
  std::unique_ptr<Timer> slow_timer_;
  bool is_timer_set_ = false;
  std::uint64_t next_id_ = 0;
  net::WorkerPool pool_{kHttpFileThreads};  // Last, so that it ends first.
};

}  // namespace

std::unique_ptr<Executor> make_http_executor(net::Loop& loop,
                                             std::shared_ptr<net::Fetcher> fetcher) {
  return std::make_unique<HttpExecutor>(loop, std::move(fetcher));
}

}  // namespace dkron::executor
