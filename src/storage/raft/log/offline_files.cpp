#include "storage/raft/log/offline_files.h"

#include "storage/raft/errors.h"
#include "storage/raft/tracer.h"

namespace dkron::raft {

OfflineFiles::Loaded::~Loaded() {
  if (snapshot != nullptr) {
    raft_configuration_close(&snapshot->configuration);
    for (unsigned i = 0; i < snapshot->n_bufs; ++i) raft_free(snapshot->bufs[i].base);
    raft_free(snapshot->bufs);
    raft_free(snapshot);
  }
  // Entries that were read together share one block of memory, and follow each other.
  void* batch = nullptr;
  for (std::size_t i = 0; i < count; ++i) {
    if (entries[i].batch == nullptr) raft_free(entries[i].buf.base);
    if (entries[i].batch != batch) raft_free(entries[i].batch);
    batch = entries[i].batch;
  }
  raft_free(entries);
}

OfflineFiles::OfflineFiles() {
  uv_loop_init(&loop_);
  transport_.version = 1;
  transport_.init = [](struct raft_uv_transport*, raft_id, const char*) noexcept { return 0; };
  transport_.listen = [](struct raft_uv_transport*, raft_uv_accept_cb) noexcept { return 0; };
  transport_.close = [](struct raft_uv_transport* self, raft_uv_transport_close_cb cb) noexcept {
    cb(self);
  };
}

OfflineFiles::~OfflineFiles() {
  if (is_open_) {
    io_.data = this;
    io_.close(&io_, [](struct raft_io*) noexcept {});
    uv_run(&loop_, UV_RUN_DEFAULT);
    raft_uv_close(&io_);
  }
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
}

Result<void> OfflineFiles::open(const Path& directory, const Path& named) {
  directory_ = named;
  int status = raft_uv_init(&io_, &loop_, directory.c_str(), &transport_);
  if (status != 0) return failed(status);
  raft_uv_set_auto_recovery(&io_, false);
  raft_uv_set_tracer(&io_, log_tracer());
  status = io_.init(&io_, 1, "offline");
  if (status != 0) {
    // Its close works only behind a successful init.
    const auto error = failed(status);
    raft_uv_close(&io_);
    return error;
  }
  is_open_ = true;
  return {};
}

Result<void> OfflineFiles::load(Loaded* loaded) {
  const int status = io_.load(&io_, &loaded->term, &loaded->voted_for, &loaded->snapshot,
                              &loaded->start_index, &loaded->entries, &loaded->count);
  if (status != 0) return failed(status);
  return {};
}

std::unexpected<Error> OfflineFiles::failed(int status) {
  return std::unexpected<Error>(start_error(status, io_.errmsg, directory_));
}

}  // namespace dkron::raft
