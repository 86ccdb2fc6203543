#include "core/runner/job_walk.h"

#include <algorithm>

#include "core/state/views.h"
#include "lib/base/log.h"

namespace dkron::runner {

JobWalk::JobWalk(Services services, std::string purpose, MakeCommand make, Duration page_pause)
    : services_(std::move(services)),
      purpose_(std::move(purpose)),
      make_(std::move(make)),
      page_pause_(page_pause) {}

void JobWalk::start() {
  term_.begin();
  delay_logged_ = false;
  from_.clear();
  read_page();
}

void JobWalk::read_page() {
  const bool accepted =
      term_.read([from = from_, make = make_, now = services_.clock.wall(),
                  reader = &services_.store.reader()] { return read(*reader, from, make, now); },
                 [this](Result<Page> page) { propose(std::move(page)); });
  if (!accepted) read_again_later(Error{ErrorCode::Overloaded, "all worker threads are busy"});
}

Result<JobWalk::Page> JobWalk::read(const store::Reader& reader, const std::string& from,
                                    const MakeCommand& make, Instant now) {
  Page page;
  std::size_t jobs = 0;
  Result<void> made;
  const auto visited = state::visit_jobs(
      reader,
      [&](const model::Job& job) {
        if (++jobs > kPageJobs) {
          page.next = job.name;
          return false;
        }
        auto command = make(reader, job, now);
        if (!command) {
          made = fail(command.error());
        } else if (*command) {
          page.commands.push_back(std::move(**command));
        }
        return made.has_value();
      },
      from);
  if (!visited) return fail(visited.error());
  if (!made) return fail(made.error());
  return page;
}

void JobWalk::propose(Result<Page> page) {
  if (!page) {
    read_again_later(page.error());
    return;
  }
  if (page->commands.empty()) {
    turn_to(page->next);
    return;
  }
  term_.propose(
      std::move(page->commands),
      [this, next = page->next](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes) {
          read_again_later(outcomes.error());
          return;
        }
        const auto conflict = std::find_if(outcomes->begin(), outcomes->end(), [](const auto& o) {
          return o.code == ErrorCode::Conflict;
        });
        if (conflict == outcomes->end()) {
          turn_to(next);
        } else {
          read_again_later(Error{conflict->code, conflict->message});
        }
      });
}

void JobWalk::turn_to(const std::string& next) {
  from_ = next;
  if (next.empty()) term_.end();
  if (is_under_way() && page_pause_ > Duration::zero()) {
    term_.after(page_pause_, [this] { read_page(); });
  } else if (is_under_way()) {
    read_page();
  } else if (delay_logged_) {
    log::info("runner: Finished the delayed scan of all jobs", {{"purpose", purpose_}});
  }
}

void JobWalk::read_again_later(const Error& error) {
  if (!std::exchange(delay_logged_, true)) {
    log::warning("runner: Cannot finish scanning all jobs; retrying",
                 {{"purpose", purpose_}, {"error", error}});
  }
  term_.after(kAgain, [this] { read_page(); });
}

}  // namespace dkron::runner
