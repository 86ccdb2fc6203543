// POST /v1/restore: jobs from a file (spec rest-api 8).
//
// A tree of jobs is one write, which is stored completely or not at all. A tree that is too large
// for that is split into several, parents first. Writes of different trees overlap. Jobs are
// parsed and reviewed on worker threads.
#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "core/state/access/job_access.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "roles/api/jobs/restore_file.h"
#include "roles/api/jobs/restore_report.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// The leader adds up to 200 bytes to each job, and a write must still fit one entry of the log.
constexpr std::size_t kJobsPerWrite = 1'000;
// Links to parents. With more, one entry would hold up the Raft thread.
constexpr std::size_t kLinksPerWrite = 10'000;
constexpr std::size_t kWritesAtOnce = 64;
// Each is a line in the log and in the response.
constexpr std::size_t kWarningsPerTurn = 1'000;

// One request: its writes in progress, and the report of the finished ones.
class Restore : public std::enable_shared_from_this<Restore> {
 public:
  Restore(const ExchangePtr& exchange, const Services& services, state::WriteOptions options,
          RestoreFile file)
      : services_(services),
        exchange_(exchange),
        options_(std::move(options)),
        caller_(exchange->grant().shared_principal()),
        is_confined_(exchange->grant().is_confined()),
        file_(std::move(file)),
        report_(exchange, file_.size()),
        is_malformed_(file_.source().find_malformed_character().has_value()) {}

  void start() {
    if (file_.size() == 0) report_.add_file_warning("the file contains no jobs");
    if (is_malformed_) report_.add_file_warning(std::string(kMalformedText));
    for (const std::string& warning : file_.source().warnings()) report_.add_file_warning(warning);
    advance();
  }

 private:
  struct Stored {
    model::Job job;
    std::vector<std::string> warnings;
    model::JobReview review;
  };
  struct Write {
    std::size_t first = 0;  // Its jobs, as indexes of the file.
    std::size_t end = 0;
    std::size_t size_bytes = 0;
    std::optional<Result<std::vector<Stored>>> result{};
    std::size_t reported = 0;  // Of the stored jobs.
  };

  void advance() {
    if (is_sent_) return;
    std::size_t warnings = 0;
    while (!writes_.empty() && writes_.front().result) {
      Write& write = writes_.front();
      if (!*write.result) report_failure(write);
      while (*write.result && write.reported < (*write.result)->size()) {
        if (warnings > kWarningsPerTurn)
          return services_.loop.post([self = shared_from_this()] { self->advance(); });
        warnings += report_stored((**write.result)[write.reported++]);
      }
      bytes_in_progress_ -= write.size_bytes;
      writes_.pop_front();
    }
    while (next_ < file_.size() && may_send()) send_next();
    is_sent_ = writes_.empty();
    if (is_sent_) exchange_->respond(report_.finish());
  }

  // The rest of a tree waits for its first part.
  bool may_send() const {
    if (writes_.empty()) return true;
    return file_.tree_end(next_ - 1) == next_ && writes_.size() < kWritesAtOnce &&
           next_ - writes_.front().first < kJobsPerWrite &&
           bytes_in_progress_ < state::RestoreJobs::kLimitBytes;
  }

  void send_next() {
    Write& write = writes_.emplace_back(Write{next_});
    std::size_t links = 0;
    for (const std::size_t end = std::min(file_.tree_end(next_), next_ + kJobsPerWrite);
         next_ < end && !file_.is_oversized(next_); ++next_) {
      const std::size_t size_bytes = write.size_bytes + file_.stored_bytes(next_);
      links += file_.parent_count(next_);
      const bool is_full = size_bytes > state::RestoreJobs::kLimitBytes || links > kLinksPerWrite;
      if (next_ > write.first && is_full) break;
      write.size_bytes = size_bytes;
    }
    const bool is_oversized = next_ == write.first;
    if (is_oversized) ++next_;  // It fails in a write of its own.
    write.end = next_;
    bytes_in_progress_ += write.size_bytes;
    if (is_oversized) return finish(write, invalid("the job is larger than 256 KiB"));
    if (unavailable_) return finish(write, fail(*unavailable_));
    // Without authentication the history says only that the job was restored.
    const bool is_known = caller_->kind != auth::Principal::Kind::Anonymous;
    const state::WriteOptions options{{},
                                      continued(options_.repeatable, ++writes_sent_),
                                      is_known ? options_.by : "",
                                      options_.proof};
    compute_or_block(
        services_, [this, &write] { return read_jobs(write); },
        [self = shared_from_this(), &write, options](std::vector<model::Job> jobs) {
          self->services_.control.submit(
              state::RestoreJobs{std::move(jobs), options},
              [self, &write](const Result<void>& result) { self->on_written(write, result); });
        });
  }

  // On a worker thread.
  std::vector<model::Job> read_jobs(const Write& write) const {
    std::vector<model::Job> jobs;
    for (std::size_t i = write.first; i < write.end; ++i)
      jobs.emplace_back(file_.job(i)).is_confined |= is_confined_;
    return jobs;
  }

  void on_written(Write& write, const Result<void>& result) {
    if (!result) {
      // Every further write would wait for a leader as well.
      if (result.error().code == ErrorCode::Unavailable) unavailable_ = result.error();
      return finish(write, fail(result.error()));
    }
    compute_or_block(
        services_, [this, &write] { return review_jobs(write); },
        [self = shared_from_this(), &write](std::vector<Stored> stored) {
          self->finish(write, std::move(stored));
        });
  }

  // On a worker thread.
  std::vector<Stored> review_jobs(const Write& write) const {
    std::vector<Stored> all;
    for (std::size_t i = write.first; i < write.end; ++i) {
      Stored& one = all.emplace_back();
      one.job = file_.job(i, &one.warnings);
      if (i > 0 && file_.name(i - 1) == one.job.name)
        one.warnings.emplace_back("it replaces an earlier job of the same name in the file");
      state::JobRef ref;
      state::JobSummary summary;
      if (services_.index.find(one.job.name, &ref) && services_.index.find(ref.uid, &summary))
        one.job.next = summary.next;
      one.review = review_job(services_, one.job);
    }
    return all;
  }

  // The result may come at once. Posting it keeps advance() from recursing.
  void finish(Write& write, Result<std::vector<Stored>> result) {
    services_.loop.post([self = shared_from_this(), &write, result = std::move(result)]() mutable {
      write.result = std::move(result);
      self->advance();
    });
  }

  // Returns the number of its warnings.
  std::size_t report_stored(Stored& one) {
    for (std::string& found : find_warnings(services_, one.job, one.review))
      one.warnings.push_back(std::move(found));
    log_warnings(one.job.name, one.warnings);
    report_.add_success(one.job.name, one.warnings);
    return one.warnings.size();
  }

  void report_failure(const Write& write) {
    if (write.result->error().code == ErrorCode::OutcomeUnknown) report_.set_outcome_unknown();
    if (std::ranges::contains(
            std::array{ErrorCode::Unavailable, ErrorCode::OutcomeUnknown, ErrorCode::Overloaded},
            write.result->error().code))
      report_.set_unavailable();
    std::string reason = write.result->error().message;
    if (write.end - write.first > 1)
      reason += " (this job was written together with its parents or dependent jobs)";
    log::error("api: Failed to restore job",
               {{"job", std::string(file_.name(write.first))}, {"error", reason}});
    for (std::size_t i = write.first; i < write.end; ++i)
      report_.add_failure(file_.name(i), reason);
  }

  const Services& services_;
  const ExchangePtr exchange_;
  const state::WriteOptions options_;
  const auth::PrincipalPtr caller_;
  const bool is_confined_;
  const RestoreFile file_;  // Refers to the request, which exchange_ keeps alive.
  RestoreReport report_;
  const bool is_malformed_;
  std::deque<Write> writes_;  // In the order of the file, from the first that is not reported.
  std::size_t next_ = 0;
  std::size_t bytes_in_progress_ = 0;
  std::uint64_t writes_sent_ = 0;
  std::optional<Error> unavailable_;
  bool is_sent_ = false;  // The response.
};

}  // namespace

void add_restore_route(Router& router, const Services& services) {
  RouteOptions large;
  large.body_limit_bytes = kFileLimitBytes;
  const auto checks_for = [&services](const auth::Grant& grant) {
    return RestoreFile::Checks{
        [&services, grant](const model::Job& job) {
          return state::authorize_save(services.store.reader(), grant, job).and_then([&] {
            return services.jobs.validate(job);
          });
        },
        [&services](const std::string& name) {
          state::JobRef ignored;
          return services.index.find(name, &ignored);
        }};
  };
  const auto restore = [&services, checks_for](const ExchangePtr& exchange) -> Reply {
    if (services.jobs.is_paused()) return fail(ErrorCode::Unavailable, std::string(kPausedText));
    DK_ASSIGN(const auto options, read_write_options(*exchange));
    return on_worker(
        services, exchange,
        [&services, checks_for, write = options](const ExchangePtr& e) -> Reply {
          DK_ASSIGN(auto file, RestoreFile::read(e->request(), checks_for(e->grant())));
          e->audit().target =
              file.size() == 1 ? std::string(file.name(0)) : std::to_string(file.size()) + " jobs";
          const auto task = std::make_shared<Restore>(e, services, write, std::move(file));
          services.loop.post([task] { task->start(); });
          return Response::later();
        });
  };
  router.add(net::Method::Post, "/v1/restore", auth::on_some_jobs(auth::Capability::Write), restore,
             large);
}

}  // namespace dkron::api
