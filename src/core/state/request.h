// Request: any change that a client asks of the cluster, as one value that Control passes along.
//
// A new replicated write is a Write (write.h) and needs nothing here. The other alternatives are a
// closed list: they have had their own RPCs since cluster version 1, and the leader needs its
// members, executors or job index to turn them into commands. The Submit RPC cannot carry them.
// Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/backup/restore_step.h"
#include "core/state/write.h"
#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "domain/model/shared_job.h"

namespace dkron::state {

// The leader validates the job, and responds with it as it is stored.
struct SaveJob {
  using Response = model::SharedJob;
  model::SharedJob job;
  WriteOptions options{};
  bool is_restore = false;  // Takes over the job's counters and times, but never lowers them.
};

// Saves all of the jobs or none. Parents must come before their children.
struct RestoreJobs {
  using Response = void;
  static constexpr std::size_t kLimitBytes = std::size_t{768} * 1024;  // As encoded in the log.
  std::vector<model::Job> jobs{};
  WriteOptions options{};
};

struct DeleteJob {
  using Response = void;
  std::string name{};
  WriteOptions options{};
};

enum class ToggleWish { Flip, Enable, Disable };

struct ToggleJob {
  using Response = model::Job;
  std::string name{};
  ToggleWish wish = ToggleWish::Flip;
  WriteOptions options{};
};

struct DeleteExecutions {
  using Response = void;
  std::string name{};
  WriteOptions options{};
};

struct StartedRun {
  std::int64_t group = 0;
  model::Job job;  // As it was before the run, which may delete an ephemeral job.
};

struct RunJob {
  using Response = StartedRun;
  std::string name{};
  std::optional<bool> respect_concurrency{};  // By default, true from kSafeDefaultsVersion on.
  bool wait = false;  // Responds when the run and its retries have finished.
  WriteOptions options{};
  model::RunInputsPtr inputs{};
  // For a replay: the ID and the scheduled time of the original execution.
  std::string repeats{};
  Instant scheduled_at{};
  bool refuses_duplicate = false;  // See pipelines/replay_check.h.
};

// Responds with the number of runs that will be stopped, or with Conflict if none is running.
struct CancelRuns {
  using Response = std::uint32_t;
  std::string name{};
  std::int64_t group = 0;  // 0: every group.
  std::string node{};      // Empty: every node.
  WriteOptions options{};  // Only `by` and `proof` apply.
};

struct RestoreSnapshot {
  using Response = void;
  RestoreStep step{};
  WriteOptions options{};  // Only `by` applies, because each step is idempotent.
};

using Request = std::variant<Write, SaveJob, RestoreJobs, DeleteJob, ToggleJob, DeleteExecutions,
                             RunJob, CancelRuns, RestoreSnapshot>;
using Response = std::variant<std::monostate, std::string, model::Job, model::SharedJob, StartedRun,
                              std::uint32_t>;
using OnResponse = std::function<void(Result<Response>&&)>;
template <class R>
using OnResponseTo = std::function<void(Result<typename R::Response>)>;

inline WriteOptions& options_of(Request& request) {
  return std::visit([](auto& one) -> WriteOptions& { return one.options; }, request);
}

// Adapts the callback of a request whose response is a T.
template <class T>
OnResponse expect_response(std::function<void(Result<T>)> done) {
  return [done = std::move(done)](Result<Response>&& response) {
    if (!response) return done(fail(std::move(response.error())));
    if constexpr (std::is_void_v<T>) {
      done({});
    } else {
      done(std::get<T>(std::move(*response)));
    }
  };
}

// The inverse of expect_response().
template <class T>
std::function<void(Result<T>)> provide_response(OnResponse done) {
  return [done = std::move(done)](Result<T>&& result) {
    if (!result) return done(fail(std::move(result.error())));
    if constexpr (std::is_void_v<T>) {
      done(Result<Response>(std::in_place));
    } else {
      done(Result<Response>(std::in_place, std::move(*result)));
    }
  };
}

// Calls `visitor(R, OnResponseTo<R>)`, so that the compiler checks the type of each response.
template <class Visitor>
void visit_request(Request request, OnResponse done, const Visitor& visitor) {
  std::visit(
      [&]<class R>(R& one) {
        visitor(std::move(one), provide_response<typename R::Response>(std::move(done)));
      },
      request);
}

}  // namespace dkron::state
