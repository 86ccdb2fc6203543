#include "roles/leader/restorer.h"

#include <algorithm>

#include "core/state/author.h"
#include "core/state/check.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::leader {

using model::set_time;
using state::Kind;
using state::OnDone;
using state::RestoreStep;

namespace {

Result<raft::Command> rows_command(const RestoreStep& step) {
  if (step.rows.size() > RestoreStep::kPageLimitBytes) {
    return fail(ErrorCode::TooLarge, "a snapshot page must not exceed " +
                                         std::to_string(RestoreStep::kPageLimitBytes) + " bytes");
  }
  store::RestoreRowsCommand command;
  command.set_id(step.id);
  command.set_page(step.page);
  command.set_rows(step.rows);
  return state::make_command(Kind::RestoreRows, command);
}

// For whoever waits for the end of a step.
std::function<void(Result<raft::Outcome>)> without_answer(OnDone done) {
  return [done = std::move(done)](const Result<raft::Outcome>& outcome) {
    done(outcome ? Result<void>() : fail(outcome.error()));
  };
}

Result<void> check_rows(const store::Reader& now, std::uint64_t id, std::uint64_t pages) {
  DK_ASSIGN(const auto restore, state::read_restore(now));
  if (restore.finished_id() == id) return {};
  if (restore.id() != id || restore.pages() != pages) {
    return fail(ErrorCode::Conflict, restore.id() != id
                                         ? "this restore was aborted, or replaced by another one"
                                         : "wrong number of snapshot pages: received " +
                                               std::to_string(restore.pages()) + ", expected " +
                                               std::to_string(pages));
  }
  const store::GenerationReader beside(now, restore.generation());
  DK_ASSIGN(const auto report, state::check_state(beside, TimeZone::local()));
  if (report.problems.empty()) return {};
  return fail(ErrorCode::InvalidArgument,
              "the snapshot cannot be restored: " + report.problems.front());
}

}  // namespace

void Restorer::propose(raft::Command command, OnOutcome done) {
  services_.propose(
      {std::move(command)},
      [done = std::move(done)](const Result<std::vector<raft::Outcome>>& outcomes) {
        if (!outcomes) return done(fail(outcomes.error()));
        const raft::Outcome& outcome = outcomes->front();
        if (outcome.code != ErrorCode::Ok) return done(fail(outcome.error()));
        done(outcome);
      },
      false);
}

void Restorer::take(const RestoreStep& step, OnDone done, const std::string& by) {
  if (step.id == 0 || (step.kind == RestoreStep::Kind::Rows && step.page == 0)) {
    return done(fail(ErrorCode::InvalidArgument,
                     "the restore ID and the page number must be greater than 0"));
  }
  switch (step.kind) {
    case RestoreStep::Kind::Begin: {
      store::BeginRestoreCommand command;
      command.set_id(step.id);
      return propose(make_command(Kind::BeginRestore, command), without_answer(std::move(done)));
    }
    case RestoreStep::Kind::Rows: {
      auto command = rows_command(step);
      if (!command) return done(fail(command.error()));
      return propose(std::move(*command), without_answer(std::move(done)));
    }
    case RestoreStep::Kind::GiveUp: {
      store::GiveUpRestoreCommand command;
      command.set_id(step.id);
      return propose(make_command(Kind::GiveUpRestore, command), without_answer(std::move(done)));
    }
    case RestoreStep::Kind::Finish:
      settle(step.id,
             [this, id = step.id, pages = step.page, by, done](const Result<void>& settled) {
               if (settled) {
                 check(id, pages, by, done);
               } else {
                 done(settled);
               }
             });
  }
}

void Restorer::settle(std::uint64_t id, OnDone done) {
  store::SettleRestoreCommand command;
  command.set_id(id);
  set_time(command.mutable_now(), services_.clock.wall());
  propose(make_command(Kind::SettleRestore, command),
          [this, id, done = std::move(done)](const Result<raft::Outcome>& outcome) {
            if (!outcome) return done(fail(outcome.error()));
            store::ProgressAnswer answer;
            if (!answer.ParseFromString(outcome->payload) || answer.is_done()) return done({});
            settle(id, done);
          });
}

void Restorer::check(std::uint64_t id, std::uint64_t pages, const std::string& by,
                     const OnDone& done) {
  const bool accepted = services_.workers.try_post(
      [this, id, pages, by, done, store = &services_.store, post = services_.loop.poster()] {
        auto checked = check_rows(*store->snapshot(), id, pages);
        post([this, id, pages, by, done, checked] {
          if (checked) {
            finish(id, pages, by, done);
          } else {
            done(checked);
          }
        });
      });
  if (!accepted)
    done(fail(ErrorCode::Overloaded, "too many requests are waiting for the store; retry later"));
}

// The apply rule raises `decided_until` to the newest time that an earlier leader has decided. A
// launch after this command was planned with the old state, and is refused.
void Restorer::finish(std::uint64_t id, std::uint64_t pages, const std::string& by, OnDone done) {
  store::FinishRestoreCommand command;
  command.set_id(id);
  command.set_pages(pages);
  set_time(command.mutable_decided_until(), services_.clock.wall());
  propose(state::with_author(make_command(Kind::FinishRestore, command), by),
          without_answer(std::move(done)));
}

}  // namespace dkron::leader
