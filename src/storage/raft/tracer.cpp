#include "storage/raft/tracer.h"

#include "lib/base/log.h"

namespace dkron::raft {
namespace {

void emit(struct raft_tracer*, int type, const void* info) noexcept {
  if (type != RAFT_TRACER_DIAGNOSTIC) return;
  const auto& diagnostic = static_cast<const struct raft_tracer_info*>(info)->diagnostic;
  if (!log::is_enabled(log::Level::Trace)) return;
  log::write(log::Level::Trace, "raft: Message from the Raft library",
             {{"detail", diagnostic.message}});
}

}  // namespace

struct raft_tracer* log_tracer() {
  static struct raft_tracer tracer = {nullptr, 2, emit};
  return &tracer;
}

struct raft_tracer* log_tracer_if_enabled() {
  return log::is_enabled(log::Level::Trace) ? log_tracer() : nullptr;
}

}  // namespace dkron::raft
