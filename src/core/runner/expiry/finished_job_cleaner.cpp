#include "core/runner/expiry/finished_job_cleaner.h"

#include "core/state/commands.h"
#include "core/state/jobs/finished_jobs.h"
#include "lib/base/log.h"

namespace dkron::runner {

FinishedJobCleaner::FinishedJobCleaner(const Services& services) : services_(services) {
  term_.begin();
  continue_from("");
}

void FinishedJobCleaner::continue_from(const std::string& name) {
  term_.after(name.empty() ? kRoundPause : kPagePause, [this, name] { clean_page(name); });
}

void FinishedJobCleaner::clean_page(const std::string& from) {
  const auto read = [&store = services_.store, from, now = services_.clock.wall()] {
    return state::find_expired_finished_jobs(store.reader(), from, now);
  };
  const auto then = [this](const Result<state::ExpiredFinishedJobs>& page) {
    if (!page) {
      log::error("job: Cannot read the finished one-off jobs", {{"error", page.error()}});
      return continue_from("");
    }
    if (page->command.names().empty()) return continue_from(page->next);
    // The next round finds what this proposal leaves.
    term_.propose(
        {state::make_command(state::Kind::ForgetFinishedJobs, page->command)},
        [this, next = page->next](const auto&) { continue_from(next); }, true);
  };
  if (!term_.read(read, then)) continue_from(from);
}

}  // namespace dkron::runner
