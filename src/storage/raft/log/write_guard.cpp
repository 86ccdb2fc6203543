#include "storage/raft/log/write_guard.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <system_error>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/text/numbers.h"
#include "storage/raft/errors.h"
#include "storage/raft/tracer.h"

namespace dkron::raft {
namespace {

// libraft occupies every pointer of raft_io that could lead to the guard.
thread_local WriteGuard* this_threads_guard = nullptr;

// The beginnings of trace messages, which are all that libraft reports of these failures.
constexpr std::string_view kFailedWriteTrace = "retry failed write";
constexpr auto kFailedUpkeepTraces = std::to_array<std::string_view>(
    {"retry snapshot write", "snapshot.meta creation failed", "snapshot creation failed",
     "truncate segment ", "unlink segment ", "sync data directory"});

}  // namespace

std::string describe_write_failure(std::string_view detail) {
  static constexpr std::string_view kHead = "write failed: -";
  if (!detail.starts_with(kHead)) return std::string(detail);
  const int reason = leading_number<int>(detail.substr(kHead.size()));
  return "write failed: " + std::generic_category().message(reason);
}

struct WriteGuard::Append {
  struct raft_io_append request = {};
  struct raft_io_append* original = nullptr;
  raft_io_append_cb callback = nullptr;
};

WriteGuard::WriteGuard(Path directory) : directory_(std::move(directory)) {}

WriteGuard::~WriteGuard() {
  if (this_threads_guard == this) this_threads_guard = nullptr;
}

void WriteGuard::install(struct raft_io& io) {
  DK_ASSERT(this_threads_guard == nullptr || this_threads_guard == this);
  this_threads_guard = this;
  io_ = &io;
  original_ = io;
  io.append = [](struct raft_io*, struct raft_io_append* request, const struct raft_entry* entries,
                 unsigned n, raft_io_append_cb callback) noexcept {
    return this_threads_guard->append(request, entries, n, callback);
  };
  io.set_term = [](struct raft_io* self, raft_term term) noexcept {
    return this_threads_guard->require(this_threads_guard->original_.set_term(self, term));
  };
  io.set_vote = [](struct raft_io* self, raft_id id) noexcept {
    return this_threads_guard->require(this_threads_guard->original_.set_vote(self, id));
  };
  tracer_ = *log_tracer();
  tracer_.impl = this;
  tracer_.emit = [](struct raft_tracer* tracer, int type, const void* info) noexcept {
    static_cast<const WriteGuard*>(tracer->impl)->on_trace(type, info);
  };
  raft_uv_set_tracer(&io, &tracer_);
}

int WriteGuard::append(struct raft_io_append* request, const struct raft_entry* entries, unsigned n,
                       raft_io_append_cb callback) {
  auto* own = new Append{{}, request, callback};
  own->request.data = own;
  const auto on_done = [](struct raft_io_append* appended, int status) noexcept {
    const std::unique_ptr<Append> done(static_cast<Append*>(appended->data));
    if (status != RAFT_CANCELED) this_threads_guard->require(status);
    done->callback(done->original, status);
  };
  return require(original_.append(io_, &own->request, entries, n, on_done));
}

void WriteGuard::check() const {
  if (io_ != nullptr && std::string_view(io_->errmsg).starts_with("io_submit")) require(RAFT_IOERR);
}

// Also called by the threads of libuv's pool, but never for a failed write.
void WriteGuard::on_trace(int type, const void* info) const {
  if (type != RAFT_TRACER_DIAGNOSTIC) return;
  const std::string_view message =
      static_cast<const struct raft_tracer_info*>(info)->diagnostic.message;
  if (message.starts_with(kFailedWriteTrace) && this_threads_guard == this) require(RAFT_IOERR);
  const auto begins = [message](std::string_view head) { return message.starts_with(head); };
  if (std::ranges::none_of(kFailedUpkeepTraces, begins))
    return log_tracer()->emit(log_tracer(), type, info);
  log::error("raft: Could not store a snapshot or trim the log; check the disk",
             {{"directory", directory_.string()}, {"detail", std::string(message)}});
}

int WriteGuard::require(int status) const {
  if (status == 0) return 0;
  log::fatal("raft: Could not write the Raft log; exiting. Acknowledged writes are safe",
             {{"error", start_error(status, describe_write_failure(io_->errmsg), directory_)}});
  ::_exit(EXIT_FAILURE);
}

}  // namespace dkron::raft
