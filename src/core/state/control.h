// Control: the one way to change the cluster's state, shared by the HTTP API and gRPC.
//
// The leader proposes a request (leader/control.h), and other servers forward it
// (server/write_path.h). Calls are made on the main loop's thread and respond there, exactly once,
// when the change is committed and applied. Errors: Unavailable if nothing was done, OutcomeUnknown
// after 10 s of retries, and the command's own (NotFound, Conflict, InvalidArgument).
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "core/state/request.h"

namespace dkron::state {

using OnDone = std::function<void(Result<void>)>;
using OnJob = std::function<void(Result<model::Job>)>;

// Responds to a save with the stored job, which keeps the parsed schedule of the sent one.
inline OnJob respond_to_save(const SaveJob& request, OnResponseTo<SaveJob> done) {
  return [sent = request.job, done = std::move(done)](Result<model::Job>&& stored) {
    if (!stored) return done(fail(std::move(stored.error())));
    done(sent.revised(std::move(*stored)));
  };
}
using OnRun = OnResponseTo<RunJob>;

class Control {
 public:
  virtual ~Control() = default;

  // R is one of the alternatives of Request.
  template <class R = Write>
  void submit(R request, OnResponseTo<R> done) {
    handle(std::move(request), expect_response(std::move(done)));
  }
  // Implements submit(). The stages of the write path pass a request on with this.
  virtual void handle(Request request, OnResponse done) = 0;

  virtual bool is_leader() const = 0;
  virtual std::string leader_name() const = 0;  // "" when none is known.
};

}  // namespace dkron::state
