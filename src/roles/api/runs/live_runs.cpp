// What runs write, while it grows and behind their end, and ending them early.
//
// Dkron differs: the original can do neither.
#include <utility>

#include "core/state/access/job_access.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/unicode.h"
#include "lib/base/assert.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/event_stream.h"
#include "roles/api/runs/continuing_work.h"
#include "roles/api/runs/routes.h"
#include "roles/api/runs/run_lookup.h"
#include "roles/api/warnings.h"
#include "storage/store/keys.h"

namespace dkron::api {
namespace {

// Between two looks at an output that does not grow.
constexpr Duration kLookAgain = milliseconds(500);

// A character of which the run has not written or the node not sent everything is left for the next
// part.
void read_characters(const Services& services, const std::string& node, const model::RunKey& run,
                     std::uint64_t offset, RunBackend::OnOutput done) {
  services.runs.read_output(node, run, offset, 0,
                            [done = std::move(done)](Result<model::OutputPart> part) {
                              if (part)
                                part->text.resize(model::whole_characters(part->text).size());
                              done(std::move(part));
                            });
}

// One client that follows one run: reads its output from the node, part by part and no faster than
// the client does, until its end is recorded.
class Follower : public std::enable_shared_from_this<Follower> {
 public:
  Follower(const Services& services, auth::Grant grant, model::Job job, const model::Execution& run)
      : services_(services),
        grant_(std::move(grant)),
        job_(std::move(job)),
        id_(run.id()),
        node_(run.node_name),
        key_{job_.uid, run.group, run.attempt},
        timer_(services.loop.make_timer()),
        stream_(std::make_shared<net::BodyStream>()) {}

  const std::shared_ptr<net::BodyStream>& stream() const { return stream_; }

  void look() {
    const auto self = shared_from_this();
    read_characters(services_, node_, key_, offset_,
                    [self](Result<model::OutputPart> part) { self->take(std::move(part)); });
  }

 private:
  void take(Result<model::OutputPart> part) {
    if (!stream_->is_open()) return;
    if (part && !part->text.empty()) {
      offset_ = part->offset + part->text.size();
      auto json = JsonWriter::object();
      json.field("offset", part->offset).field("text", part->text);
      stream_->when_taken(
          [self = shared_from_this()] { self->services_.loop.post([self] { self->look(); }); });
      stream_->write(event_text("output", json.take()));
      return;
    }
    // The comment shows whether the client is still there.
    if (!stream_->write(":\n\n")) return;
    const auto self = shared_from_this();
    const auto read = [self] {
      auto run = state::find_execution(*self->services_.store.snapshot(), self->job_, self->id_);
      if (run && *run) state::redact(self->grant_, &**run);
      return run;
    };
    const bool is_running = part && part->is_known;
    if (is_running || !run_on_worker(services_.workers, services_.loop, read,
                                     [self](const auto& run) { self->end(run); }))
      timer_->start(kLookAgain, [self] { self->look(); });
  }

  // The last event holds the whole record, so nothing depends on what came before.
  void end(const Result<std::optional<model::Execution>>& run) {
    const auto self = shared_from_this();
    if (!run || (*run && (*run)->finished_at.is_zero())) {
      timer_->start(kLookAgain, [self] { self->look(); });
      return;
    }
    stream_->write(event_text("end", *run ? model::to_json(**run, TimeZone::utc()) : "{}"));
    stream_->end();
  }

  const Services& services_;
  const auth::Grant grant_;
  const model::Job job_;
  const std::string id_;
  const std::string node_;
  const model::RunKey key_;
  std::uint64_t offset_ = 0;
  std::unique_ptr<Timer> timer_;
  std::shared_ptr<net::BodyStream> stream_;
};

// Sends what a run has written so far, part by part, from its node; of one that has ended the
// record when the node has no more.
class OutputSender : public std::enable_shared_from_this<OutputSender> {
 public:
  OutputSender(const Services& services, const model::RunKey& key, model::Execution run)
      : services_(services), key_(key), run_(std::move(run)) {}

  Reply start(const ExchangePtr& exchange) {
    read(on_result(exchange, [self = shared_from_this()](Result<model::OutputPart> part) {
      return self->begin(std::move(part));
    }));
    return Response::later();
  }

 private:
  void read(RunBackend::OnOutput done) {
    if (run_.finished_at.is_zero())
      return read_characters(services_, run_.node_name, key_, offset_, std::move(done));
    services_.runs.read_output(run_.node_name, key_, offset_, 0, std::move(done));
  }

  Reply begin(Result<model::OutputPart> first) {
    DK_ASSERT(stream_ == nullptr);
    if (run_.finished_at.is_zero()) DK_TRY(first);
    if (!first || first->text.empty()) {
      const auto omitted = run_.output_bytes - std::min(run_.output_bytes, run_.output.size());
      const std::string why =
          first ? kOnlyEndKept : "cannot read them from the node: " + first.error().message;
      return Response::text(200, missing(omitted, why) + run_.output);
    }
    stream_ = std::make_shared<net::BodyStream>();
    return Response::stream(
        {{"Content-Type", "text/plain; charset=utf-8"}}, stream_,
        [self = shared_from_this(), first = std::move(first)] { self->take(first); });
  }

  void next() {
    read([self = shared_from_this()](const Result<model::OutputPart>& part) { self->take(part); });
  }

  void take(const Result<model::OutputPart>& part) {
    DK_ASSERT(stream_ != nullptr);
    if (!part || part->text.empty()) {
      if (!part)
        stream_->write("\ndkron: cannot read the rest of the output: " + part.error().message +
                       "\n");
      return stream_->end();
    }
    const std::string text = missing(part->offset - offset_, kOnlyEndKept) + part->text;
    offset_ = part->offset + part->text.size();
    stream_->when_taken(
        [self = shared_from_this()] { self->services_.loop.post([self] { self->next(); }); });
    stream_->write(text);
  }

  static constexpr const char* kOnlyEndKept = "only the end of a long output is kept";

  // Stands where something was dropped.
  static std::string missing(std::uint64_t bytes, const std::string& why) {
    return bytes == 0 ? ""
                      : "dkron: " + std::to_string(bytes) + (bytes == 1 ? " byte" : " bytes") +
                            " omitted; " + why + "\n";
  }

  const Services& services_;
  const model::RunKey key_;
  const model::Execution run_;
  std::uint64_t offset_ = 0;
  std::shared_ptr<net::BodyStream> stream_;
};

Reply cancel_runs(const Services& services, const ExchangePtr& exchange, std::int64_t group,
                  const std::string& node) {
  const state::CancelRuns request{exchange->parameter(0), group, node, caller_options(*exchange)};
  const auto answer = [exchange](std::uint32_t count) {
    exchange->audit().detail = "runs canceled " + std::to_string(count);
    return Response::json(202, JsonWriter::object().field("cancelled", count).take());
  };
  const auto report = [&services, exchange, answer,
                       request](const Result<std::uint32_t>& count) -> Reply {
    if (count) return answer(*count);
    const Error& error = count.error();
    const bool has_none = error.code == ErrorCode::NotFound || error.code == ErrorCode::Conflict;
    const bool is_whole_job = request.group == 0;
    if (!has_none || !is_whole_job) return fail(error);
    // While jobs are loading, one that cannot be read would count as deleted.
    DK_TRY(services.index.check_loaded());
    services.runs.cancel_jobless(
        request.name, request.options.by,
        on_success(exchange, [answer, error](std::uint32_t ended) -> Reply {
          if (ended == 0) return fail(error);
          return answer(ended);
        }));
    return Response::later();
  };
  services.control.submit(request, on_result(exchange, report));
  return Response::later();
}

// The cancellation does not depend on the warnings, so it also works when no worker is free.
Reply cancel_whole_job(const Services& services, const ExchangePtr& exchange) {
  const auto find = [&services, exchange] {
    return warn_of_continuing_work(services.store.reader(), exchange->grant().principal(),
                                   {exchange->parameter(0)});
  };
  const auto cancel = [&services, exchange](const Result<std::vector<std::string>>& warnings) {
    if (warnings) add_warning_header(exchange, *warnings);
    exchange->respond(cancel_runs(services, exchange, 0, ""));
  };
  if (run_on_worker(services.workers, services.loop, find, cancel)) return Response::later();
  return cancel_runs(services, exchange, 0, "");
}

Response follow(const Services& services, const auth::Grant& grant, model::Job job,
                const model::Execution& run) {
  const auto follower = std::make_shared<Follower>(services, grant, std::move(job), run);
  return answer_events(follower->stream(), [follower] { follower->look(); });
}

// `id` is that of a run or of its pipeline run. A run that waits for a slot has no execution yet.
Reply cancel_whole_run(const Services& services, const ExchangePtr& exchange, std::int64_t id) {
  return on_worker(services, exchange, [&services, id](const ExchangePtr& e) -> Reply {
    std::int64_t group = 0;
    if (state::JobRef job; services.index.find(e->parameter(0), &job)) {
      DK_TRY(state::scan_prefix<store::OpenGroup>(
          services.store.reader(), store::keys::groups_of(job.uid),
          [&](std::string_view, const store::OpenGroup& run) {
            if (run.group() == id || run.root().group() == id) group = run.group();
            return group == 0;
          }));
    }
    return on_loop(services, e, [&services, e, group] {
      if (group != 0) return cancel_runs(services, e, group, "");
      return find_run(
          services, e,
          [&services](const ExchangePtr& found, const model::Job&, const model::Execution& run) {
            return cancel_runs(services, found, run.group, "");
          });
    });
  });
}

Reply cancel_execution(const Services& services, const ExchangePtr& exchange) {
  if (const auto id = whole_number<std::int64_t>(exchange->parameter(1)).value_or(0); id > 0)
    return cancel_whole_run(services, exchange, id);
  return find_run(
      services, exchange,
      [&services](const ExchangePtr& e, const model::Job&, const model::Execution& run) -> Reply {
        if (!run.finished_at.is_zero() && run.retry_at.is_zero())
          return fail(ErrorCode::Conflict, "execution " + run.id() + " has already finished");
        return cancel_runs(services, e, run.group, run.node_name);
      });
}

Reply get_output(const Services& services, const ExchangePtr& exchange) {
  return find_run(
      services, exchange,
      [&services](const ExchangePtr& e, model::Job job, model::Execution run) -> Reply {
        if (e->flag("follow")) return follow(services, e->grant(), std::move(job), run);
        state::redact(e->grant(), &run);
        const model::RunKey key{job.uid, run.group, run.attempt};
        if (!run.output_truncated && !run.finished_at.is_zero())
          return Response::text(200, run.output);
        return std::make_shared<OutputSender>(services, key, run)->start(e);
      });
}

}  // namespace

void add_live_run_routes(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/jobs/:job/cancel", auth::on_job(auth::Capability::Cancel),
             loop_handler(services, cancel_whole_job));
  router.add(net::Method::Post, "/v1/jobs/:job/executions/:execution/cancel",
             auth::on_job(auth::Capability::Cancel),
             taking_run(services, RunScope::Job, loop_handler(services, cancel_execution)));
  router.add(net::Method::Get, "/v1/jobs/:job/executions/:execution/output",
             auth::on_job(auth::Capability::Logs),
             taking_run(services, RunScope::Job, loop_handler(services, get_output)));
}

}  // namespace dkron::api
