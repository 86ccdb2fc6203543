// Term: the timers, reads and proposals of one duty, for as long as its server leads.
//
// Ending the term, or destroying it, cancels all of them: none of their callbacks runs afterwards,
// not even in a later term. While it is not active, it starts nothing, so a callback may end its
// own term and continue. A proposal that is cancelled may still be committed, and a read may still
// run, so its work must not refer to the duty.
//
// A callback that someone waits for, such as the response to a client, must not go through a term.
// Main loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::runner {

struct Services;

class Term {
 public:
  // A further timer, for a duty that waits for several things. The term must outlive it.
  class Alarm {
   public:
    explicit Alarm(Term& term);
    ~Alarm();
    Alarm(const Alarm&) = delete;
    Alarm& operator=(const Alarm&) = delete;

    // Replaces the callback that is pending, if there is one.
    void after(Duration delay, Task callback);
    void cancel();

   private:
    Term& term_;
    std::unique_ptr<Timer> timer_;  // Null until it is first needed.
  };

  explicit Term(const Services& services);
  // It cannot propose, and without workers it cannot read.
  explicit Term(TaskLoop& loop, Workers* workers = nullptr) : loop_(loop), workers_(workers) {}
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;
  ~Term() = default;

  // Ends the current term first, if there is one.
  void begin();
  void end();
  bool is_active() const { return token_ != nullptr; }

  // These two use the term's own alarm, so a second call of after() replaces the first.
  void after(Duration delay, Task callback) { alarm_.after(delay, std::move(callback)); }
  void cancel_alarm() { alarm_.cancel(); }

  // Returns a callback that calls `callback` only during the current term. It can be copied and
  // destroyed on any thread, but must be called on the loop's.
  template <class Callback>
  auto guard(Callback callback) const {
    return [token = std::weak_ptr(token_), callback = std::move(callback)](auto&&... arguments) {
      if (!token.expired()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  // Calls `work` on a worker thread, and `then` with its result on the loop. Returns false, and
  // calls neither, if the workers are too busy.
  template <class Work, class Then>
  [[nodiscard]] bool read(Work work, Then then) {
    DK_ASSERT(workers_ != nullptr);
    return !is_active() || run_on_worker(*workers_, loop_, std::move(work), guard(std::move(then)));
  }

  // See raft::Node::propose.
  template <class Then>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): the commands are moved.
  void propose(std::vector<raft::Command> commands, Then then, bool may_linger = false) {
    DK_ASSERT(propose_ != nullptr && !commands.empty());
    if (is_active()) propose_(std::move(commands), guard(std::move(then)), may_linger);
  }

 private:
  TaskLoop& loop_;
  Workers* const workers_;
  const std::function<void(std::vector<raft::Command>, raft::ProposeCallback, bool)> propose_;
  std::shared_ptr<bool> token_;  // Null between terms. Callbacks hold it weakly.
  std::vector<Alarm*> alarms_;
  Alarm alarm_{*this};
};

}  // namespace dkron::runner
