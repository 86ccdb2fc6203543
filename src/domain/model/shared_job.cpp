#include "domain/model/shared_job.h"

#include <mutex>
#include <utility>

namespace dkron::model {
namespace {

// Compares all that parse_schedule() reads.
bool has_same_times(const Job& a, const Job& b) {
  return a.name == b.name && a.has_same_schedule(b) && a.timezone == b.timezone &&
         a.dst_policy == b.dst_policy && a.jitter == b.jitter && a.days == b.days &&
         a.on_closed == b.on_closed && a.cluster_timezone == b.cluster_timezone &&
         a.has_former_defaults == b.has_former_defaults;
}

}  // namespace

struct SharedJob::Content {
  explicit Content(Job&& from) : job(std::move(from)) {}
  explicit Content(const Job& from) : job(from) {}

  struct Parsed {
    std::string server_zone;
    Result<cron::Schedule> schedule;
  };
  const Job job;
  std::mutex mutex;  // Guards `parsed`.
  std::optional<Parsed> parsed;
};

SharedJob::SharedJob(Job&& job) : content_(std::make_shared<Content>(std::move(job))) {}
SharedJob::SharedJob(const Job& job) : content_(std::make_shared<Content>(job)) {}

const Job& SharedJob::operator*() const {
  return content_->job;
}

Result<cron::Schedule> SharedJob::schedule(const TimeZone& server_zone) const {
  const std::lock_guard lock(content_->mutex);
  auto& parsed = content_->parsed;
  if (!parsed || parsed->server_zone != server_zone.name())
    parsed = Content::Parsed{server_zone.name(), parse_schedule(**this, server_zone)};
  return parsed->schedule;
}

SharedJob SharedJob::revised(Job&& job) const {
  SharedJob next(std::move(job));
  const std::lock_guard lock(content_->mutex);
  if (has_same_times(**this, *next)) next.content_->parsed = content_->parsed;
  return next;
}

}  // namespace dkron::model
