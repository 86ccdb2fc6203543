// The http executor: one exchange per run, all of them under way at once on the fetcher's thread.
// What may block or take long (certificates, the output file, expressions over long answers) is
// done on a few threads before and after the exchange. A run that needs none of that, and whose
// output is short, uses neither those threads nor a file.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <optional>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/builtin.h"
#include "extensions/executor/http/http_config.h"
#include "lib/base/clock.h"
#include "lib/net/http/capped_body.h"
#include "lib/net/http/retry_after.h"
#include "lib/net/http/webhook_signature.h"
#include "lib/net/worker_pool.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

// The loop's side of a run.
struct Waiter {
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
  std::size_t body_size = 0;
  net::CappedBody bytes{kBodyTailLimit, true};

  void add(std::string_view part, std::size_t head_limit) {
    const std::size_t room = head_limit - std::min(head_limit, body_size);
    body_size += part.size();
    if (part.size() > room) bytes.append(part.substr(room));
  }
};

// What threads share of a run.
struct Exchange {
  std::uint64_t id = 0;
  Config config;
  SecretValues secrets;
  std::vector<std::string> mask_patterns;
  model::RunInputsPtr inputs;
  Path spool_path;
  std::string run_id;
  net::Headers run_headers;
  HttpPlan plan;
  std::atomic<bool> is_canceled{false};
  Shown shown;
  BodyTail tail;
  // Locked on the loop's thread only, so the events never leave it. Gone: nobody waits.
  std::weak_ptr<Waiter> waiter;
};
using ExchangePtr = std::shared_ptr<Exchange>;

net::Headers make_run_headers(const RunContext& context, const std::string& id) {
  net::Headers headers{{"Dkron-Job", net::encode_segment(context.job_name)},
                       {"Dkron-Run-Id", id},
                       {"Dkron-Attempt", std::to_string(context.attempt)},
                       {"Dkron-Fence", std::to_string(context.fence)}};
  if (!context.scheduled_at.is_zero())
    headers.emplace_back("Dkron-Scheduled-At", format_rfc3339(context.scheduled_at));
  if (context.pipeline == nullptr) return headers;
  if (const Instant time = context.pipeline->scheduled_at; !time.is_zero())
    headers.emplace_back("Dkron-Pipeline-Scheduled-At", format_rfc3339(time));
  // One header, because proxies change the case of names and drop those with underscores.
  std::string values;
  for (const auto& [name, value] : context.pipeline->values)
    values.append(values.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(net::encode_query(value));
  if (!values.empty()) headers.emplace_back("Dkron-Values", std::move(values));
  return headers;
}

// Whether prepare() neither reads a file nor takes long.
bool is_quick_to_prepare(const Config& config) {
  return !names_http_files(config) && std::ranges::all_of(config, [](const auto& setting) {
    return setting.second.size() <= kReturnedOutputLimitBytes;
  });
}

Result<void> prepare(Exchange* exchange) {
  auto plan = plan_http(exchange->config, exchange->secrets.config);
  if (!plan) return fail(std::move(plan.error()));
  exchange->plan = std::move(*plan);
  exchange->mask_patterns = http_mask_patterns(exchange->secrets, exchange->plan);
  net::FetchOptions& request = exchange->plan.request;
  if (exchange->inputs != nullptr && exchange->inputs->payload)
    request.body = *exchange->inputs->payload;
  if (exchange->plan.sends_run_headers) {
    for (auto& [name, value] : exchange->run_headers)
      net::add_default_header(&request.headers, name, std::move(value));
  }
  if (const auto& keys = exchange->plan.signing_keys; !keys.empty())
    net::sign_webhook(keys, exchange->run_id, system_clock().wall(), &request);
  request.canceled = &exchange->is_canceled;
  request.reads_to_end = true;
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
  auto file = open_file(exchange.spool_path, O_WRONLY | O_CREAT);
  if (!file) return fail(file.error());
  if (auto written = write_all(file->get(), output, exchange.spool_path); !written) return written;
  if (::ftruncate(file->get(), static_cast<off_t>(output.size())) == 0) return {};
  return fail(ErrorCode::Io, exchange.spool_path.string() + ": " + std::strerror(errno));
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
  static_cast<void>(append_to_file(exchange.spool_path, more));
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
  HttpRun(std::shared_ptr<net::Fetcher> fetcher, ExchangePtr exchange,
          std::shared_ptr<Waiter> waiter, std::unique_ptr<Timer> slow_timer)
      : fetcher_(std::move(fetcher)),
        exchange_(std::move(exchange)),
        waiter_(std::move(waiter)),
        slow_timer_(std::move(slow_timer)) {}
  ~HttpRun() override { break_off(); }
  void cancel(std::string_view reason) override {
    if (break_off()) waiter_->cancel_reason = reason;
  }

 private:
  bool break_off() {
    if (exchange_->is_canceled.exchange(true)) return false;
    // Where it is not begun yet, the flag keeps it from that.
    fetcher_->cancel(exchange_->id);
    return true;
  }

  std::shared_ptr<net::Fetcher> fetcher_;
  ExchangePtr exchange_;
  std::shared_ptr<Waiter> waiter_;
  std::unique_ptr<Timer> slow_timer_;
};

class HttpExecutor final : public Executor {
 public:
  HttpExecutor(net::Loop& loop, std::shared_ptr<net::Fetcher> fetcher)
      : loop_(loop), post_(loop.poster()), fetcher_(std::move(fetcher)) {}
  ~HttpExecutor() override { fetcher_->stop(); }  // It hands its answers to the pool.

  std::unique_ptr<Run> start(RunContext context, Events events) override {
    auto waiter = std::make_shared<Waiter>();
    waiter->events = std::move(events);
    auto exchange = std::make_shared<Exchange>();
    exchange->id = next_id_++;
    exchange->run_id = deduplication_key(context);
    exchange->run_headers = make_run_headers(context, exchange->run_id);
    exchange->config = std::move(context.config);
    exchange->secrets = std::move(context.secrets);
    exchange->inputs = std::move(context.inputs);
    exchange->spool_path = std::move(context.spool_path);
    exchange->waiter = waiter;
    if (is_quick_to_prepare(exchange->config)) {
      begin(exchange);
    } else if (!pool_.try_post([this, exchange] { begin(exchange); })) {
      finish(exchange, {false, "http: too many requests are queued on this node", {}});
    }
    auto slow_timer = loop_.make_timer();
    slow_timer->start(kShowAfter, [this, exchange] {
      const std::lock_guard lock(exchange->shown.mutex);
      exchange->shown.is_slow = true;
      post_shown(exchange);
    });
    return std::make_unique<HttpRun>(fetcher_, std::move(exchange), std::move(waiter),
                                     std::move(slow_timer));
  }

 private:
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
    const std::size_t head_limit = exchange->plan.request.body_limit_bytes;
    exchange->plan.request.on_part = [this, exchange, head_limit](std::string_view part) {
      exchange->tail.add(part, head_limit);
      show(exchange, part);
    };
    // Until then the run counts as waiting, so a fetcher that falls behind slows down launches.
    exchange->plan.request.on_begin = [this, waiter = exchange->waiter] {
      post_([waiter] {
        if (const auto locked = waiter.lock()) locked->events.started({});
      });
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
    post_([exchange, result = std::move(result)]() mutable {
      const auto waiter = exchange->waiter.lock();
      if (waiter == nullptr) return;
      // There is nothing to be broken off any more.
      if (exchange->is_canceled.exchange(true))
        result = {.error = "canceled: " + waiter->cancel_reason,
                  .trailer = {},
                  .output = std::move(result.output)};
      waiter->events.finished(std::move(result));
    });
  }

  net::Loop& loop_;
  Post post_;
  std::shared_ptr<net::Fetcher> fetcher_;
  std::uint64_t next_id_ = 0;
  net::WorkerPool pool_{kHttpFileThreads};  // Last, so that it ends first.
};

}  // namespace

std::unique_ptr<Executor> make_http_executor(net::Loop& loop,
                                             std::shared_ptr<net::Fetcher> fetcher) {
  return std::make_unique<HttpExecutor>(loop, std::move(fetcher));
}

}  // namespace dkron::executor
