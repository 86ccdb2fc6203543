#include "core/state/index/job_loader.h"

#include <atomic>
#include <mutex>
#include <utility>

#include "core/state/definitions/job_rows.h"
#include "core/state/index/due_index.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

// Looking up one job costs about as much as scanning this many.
constexpr std::size_t kScannedJobsPerLookup = 16;
// A few milliseconds. Even if each turn of the loop took 100 ms, ten million would fit in kSoon.
constexpr std::size_t kJobsAnnouncedAtOnce = 8'192;
constexpr Duration kReplacementPatience = seconds(10);

}  // namespace

// The work of the other thread, which reads the snapshot through it.
class JobLoader::Load final : public store::Reader {
 public:
  explicit Load(std::shared_ptr<const Reader> snapshot) : snapshot_(std::move(snapshot)) {}

  Result<void> run(JobIndex& index) {
    JobIndex all;
    auto loaded = load_index(*this, &all);
    snapshot_.reset();
    const std::lock_guard lock(mutex_);
    if (loaded && !is_canceled_) index.finish_loading(&all);
    return loaded;
  }
  // Once it has returned, run() leaves the index alone.
  void cancel() {
    const std::lock_guard lock(mutex_);
    is_canceled_ = true;
  }
  bool is_canceled() const { return is_canceled_; }

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return snapshot_->get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    DK_TRY(snapshot_->scan(from, to,
                           [&](auto key, auto row) { return !is_canceled_ && visit(key, row); }));
    if (is_canceled_) return fail(ErrorCode::Canceled, "loading the jobs was canceled");
    return {};
  }

 private:
  std::shared_ptr<const Reader> snapshot_;
  std::mutex mutex_;  // Guards setting is_canceled_, and the completion of the index.
  std::atomic<bool> is_canceled_{false};
};

JobLoader::JobLoader(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

JobLoader::~JobLoader() {
  cancel();
}

Result<void> JobLoader::start(Instant now) {
  JobIndex& index = services_.index;
  DK_ASSERT(!is_loading() && index.size() == 0);
  const std::shared_ptr<const store::Reader> snapshot = services_.store.snapshot();
  DK_ASSIGN(const DueSplit jobs,
            split_by_due_time(*snapshot, now + kSoon, services_.least_deferred_jobs));
  if (jobs.later <= kScannedJobsPerLookup * jobs.soon.size()) return load_index(*snapshot, &index);
  for (const std::uint64_t uid : jobs.soon) {
    DK_ASSIGN(const auto job, find_job_rows(*snapshot, uid));
    if (job) index.apply(JobChanged{summarize(job->definition, job->state)});
  }
  log::info("store: Loaded the jobs that are due soon; the others follow",
            {{"jobs", index.size()}});
  index.begin_loading(snapshot, index.size() + jobs.later);
  load_ = std::make_shared<Load>(snapshot);
  services_.in_background([this, &index, load = load_, post = services_.loop.poster()] {
    post([this, load, read = load->run(index)] {
      if (!load->is_canceled()) on_read(read);
    });
  });
  return {};
}

Result<void> JobLoader::reload() {
  cancel();
  return load_index(services_.store.reader(), &services_.index);
}

void JobLoader::cancel() {
  if (load_ != nullptr) std::exchange(load_, nullptr)->cancel();
  timer_->cancel();
}

void JobLoader::on_read(const Result<void>& read) {
  if (read) return announce("");
  if (read.error().code != ErrorCode::Unavailable) return services_.on_error(read.error());
  // A Raft snapshot is about to replace the database, and waits until ours is released. Unless that
  // fails, reload() follows.
  services_.index.begin_loading({std::shared_ptr<void>(), &services_.store.reader()},
                                services_.index.size());
  timer_->start(kReplacementPatience,
                [this] { on_read(load_index(services_.store.reader(), &services_.index)); });
}

void JobLoader::announce(const std::string& from) {
  std::vector<JobSummary> jobs = services_.index.page(from, kJobsAnnouncedAtOnce);
  if (jobs.empty()) {
    load_.reset();
    return log::info("store: Loaded all jobs", {{"jobs", services_.index.size()}});
  }
  timer_->start(Duration(0), [this, next = jobs.back().name + '\0'] { announce(next); });
  for (JobSummary& job : jobs) services_.on_job(JobChanged{std::move(job)});
}

}  // namespace dkron::state
