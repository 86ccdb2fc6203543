#include "storage/raft/engine.h"

#include "storage/raft/errors.h"
#include "storage/raft/log/log_files.h"
#include "storage/raft/transport/address.h"
#include "storage/raft/uv_timer.h"

namespace dkron::raft {
namespace {

constexpr unsigned kConnectRetryMs = 250;

}  // namespace

Engine::Engine(uv_loop_t& loop, EngineSetup setup, StateMachine& machine, Core::Shared& shared,
               std::function<void()> on_stopped)
    : loop_(loop),
      directory_(setup.core.options.directory),
      on_stopped_(std::move(on_stopped)),
      busy_share_(setup.core.options.observer, *setup.core.options.clock),
      commit_mark_(loop),
      senders_(machine, setup.post),
      transport_(loop, transport_setup(setup.core.options, machine, setup.post)),
      fetcher_(transport_, machine, setup.post),
      core_(*this, std::move(setup.core), machine, shared) {}

Engine::~Engine() = default;

Transport::Setup Engine::transport_setup(const Options& options, const StateMachine& machine,
                                         const std::function<bool(Task)>& post_to_raft) {
  Transport::Setup setup;
  setup.address = server_address(options.node_name, options.address);
  setup.dial = options.dial;
  if (options.on_contact) {
    setup.on_contact = [post = options.post, tell = options.on_contact](const Server& server) {
      post([tell, server] { tell(server); });
    };
  }
  setup.post = post_to_raft;
  setup.machine = &machine;
  setup.snapshots.check = [this](const Hello& hello) { return senders_.check(hello); };
  setup.snapshots.serve = [this](const Hello& hello, uv_stream_t* stream) {
    senders_.serve(hello, stream);
  };
  return setup;
}

Result<void> Engine::start() {
  uv_prepare_init(&loop_, &prepare_);
  uv_check_init(&loop_, &check_);
  prepare_.data = check_.data = this;
  uv_prepare_start(&prepare_, [](uv_prepare_t* handle) noexcept {
    auto* self = static_cast<Engine*>(handle->data);
    self->write_guard_.check();
    self->core_.on_turn();
    self->busy_share_.before_wait();
  });
  uv_check_start(&check_, [](uv_check_t* handle) noexcept {
    auto* self = static_cast<Engine*>(handle->data);
    self->busy_share_.after_wait();
    self->core_.on_turn();
  });
  return core_.start();
}

Result<struct raft_io*> Engine::open_io(const Identity& identity) {
  transport_.set_identity(identity);
  const int status = raft_uv_init(&io_, &loop_, directory_.c_str(), transport_.raw());
  if (status != 0) return fail(start_error(status, io_.errmsg, directory_));
  has_io_ = true;
  raft_uv_set_auto_recovery(&io_, false);
  raft_uv_set_connect_retry_delay(&io_, kConnectRetryMs);
  write_guard_.install(io_);
  commit_mark_.open(directory_);
  return &io_;
}

std::unique_ptr<Timer> Engine::make_timer() {
  return std::make_unique<UvTimer>(loop_);
}

Result<void> Engine::write_identity(const StoredIdentity& stored) {
  return raft::write_identity(directory_, stored);
}

Result<void> Engine::write_acknowledged(std::uint64_t index) {
  return raft::write_acknowledged(directory_, index);
}

Result<void> Engine::remove_acknowledged() {
  return raft::remove_acknowledged(directory_);
}

Result<bool> Engine::may_install(const Server& leader, std::string_view manifest) {
  return fetcher_.may_install(leader, manifest);
}

void Engine::stop() {
  fetcher_.stop();
  senders_.stop();
}

void Engine::on_closed() {
  fetcher_.join();
  senders_.join();
  commit_mark_.close();
  if (has_io_) raft_uv_close(&io_);
  uv_close(reinterpret_cast<uv_handle_t*>(&prepare_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&check_), nullptr);
  on_stopped_();
}

}  // namespace dkron::raft
