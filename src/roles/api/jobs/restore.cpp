// POST /v1/restore: jobs from a file (spec rest-api 8).
//
// A tree of jobs is one write, which is stored completely or not at all. A tree that is too large
// for that is split into several, parents first. Writes of different trees overlap.
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "core/state/access/job_access.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "roles/api/jobs/restore_file.h"
#include "roles/api/jobs/restore_report.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

// The leader adds up to 200 bytes to each job, and a write must still fit one entry of the log.
constexpr std::size_t kJobsPerWrite = 1'000;
constexpr std::size_t kWritesAtOnce = 64;

// One request: its writes in progress, and the report of the finished ones.
class Restore : public std::enable_shared_from_this<Restore> {
 public:
  Restore(const ExchangePtr& exchange, const Services& services, state::WriteOptions options,
          RestoreFile file)
      : services_(services),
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
  struct Write {
    std::size_t first = 0;  // Its jobs, as indexes of the file.
    std::size_t end = 0;
    std::size_t size_bytes = 0;
    std::optional<Result<void>> result{};
  };

  void advance() {
    for (; !writes_.empty() && writes_.front().result; writes_.pop_front()) {
      report(writes_.front());
      bytes_in_progress_ -= writes_.front().size_bytes;
    }
    while (next_ < file_.size() && may_send()) send_next();
    if (writes_.empty()) report_.send();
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
    std::vector<model::Job> jobs;
    for (const std::size_t end = file_.tree_end(next_); next_ < end && jobs.size() < kJobsPerWrite;
         ++next_) {
      if (file_.is_oversized(next_)) break;
      model::Job job = file_.job(next_);
      job.is_confined = job.is_confined || is_confined_;
      const std::size_t size = model::to_definition(job).ByteSizeLong() + job.status.size();
      if (!jobs.empty() && write.size_bytes + size > state::RestoreJobs::kLimitBytes) break;
      write.size_bytes += size;
      jobs.push_back(std::move(job));
    }
    if (jobs.empty()) ++next_;  // An oversized job fails in a write of its own.
    write.end = next_;
    bytes_in_progress_ += write.size_bytes;
    // The result may come at once. Posting it keeps this from recursing, and the loop responsive.
    auto done = [self = shared_from_this(), &write](const Result<void>& result) {
      self->services_.loop.post([self, &write, result] {
        write.result = result;
        // Every further write would wait for a leader as well.
        if (!result && result.error().code == ErrorCode::Unavailable)
          self->unavailable_ = result.error();
        self->advance();
      });
    };
    if (jobs.empty()) return done(invalid("the job is larger than 256 KiB"));
    if (unavailable_) return done(fail(*unavailable_));
    // Without authentication the history says only that the job was restored.
    const bool is_known = caller_->kind != auth::Principal::Kind::Anonymous;
    const state::WriteOptions options{{},
                                      continued(options_.repeatable, ++writes_sent_),
                                      is_known ? options_.by : "",
                                      options_.proof};
    services_.control.submit(state::RestoreJobs{std::move(jobs), options}, std::move(done));
  }

  void report(const Write& write) {
    if (*write.result) {
      for (std::size_t i = write.first; i < write.end; ++i) report_stored(i);
      return;
    }
    if (write.result->error().code == ErrorCode::OutcomeUnknown) report_.set_outcome_unknown();
    std::string reason = write.result->error().message;
    if (write.end - write.first > 1)
      reason += " (this job was written together with its parents or dependent jobs)";
    log::error("api: Failed to restore job",
               {{"job", std::string(file_.name(write.first))}, {"error", reason}});
    for (std::size_t i = write.first; i < write.end; ++i)
      report_.add_failure(file_.name(i), reason);
  }

  void report_stored(std::size_t index) {
    std::vector<std::string> warnings;
    model::Job job = file_.job(index, &warnings);
    if (index > 0 && file_.name(index - 1) == job.name)
      warnings.emplace_back("it replaces an earlier job of the same name in the file");
    state::JobRef ref;
    state::JobSummary stored;
    if (services_.index.find(job.name, &ref) && services_.index.find(ref.uid, &stored))
      job.next = stored.next;
    for (std::string& found : find_warnings(services_, job)) warnings.push_back(std::move(found));
    log_warnings(job.name, warnings);
    report_.add_success(job.name, warnings);
  }

  const Services& services_;
  const state::WriteOptions options_;
  const auth::PrincipalPtr caller_;
  const bool is_confined_;
  const RestoreFile file_;  // Refers to the request, which report_ keeps alive.
  RestoreReport report_;
  const bool is_malformed_;
  std::deque<Write> writes_;  // In the order of the file, from the first that is not reported.
  std::size_t next_ = 0;
  std::size_t bytes_in_progress_ = 0;
  std::uint64_t writes_sent_ = 0;
  std::optional<Error> unavailable_;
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
  const auto restore = [&services, checks_for](const ExchangePtr& exchange) {
    if (services.jobs.is_paused()) return exchange->error(503, kPausedText);
    const auto options = read_write_options(*exchange);
    if (!options) return exchange->error(options.error());
    on_worker(services, exchange, [&services, checks_for, write = *options](const ExchangePtr& e) {
      auto file = RestoreFile::read(e->request(), checks_for(e->grant()));
      if (!file) return e->error(file.error());
      e->audit().target =
          file->size() == 1 ? std::string(file->name(0)) : std::to_string(file->size()) + " jobs";
      services.loop.post([task = std::make_shared<Restore>(e, services, write, std::move(*file))] {
        task->start();
      });
    });
  };
  router.add(net::Method::Post, "/v1/restore", auth::on_some_jobs(auth::Capability::Write), restore,
             large);
}

}  // namespace dkron::api
