#include "coordination/rpc/client/job_writes.h"

#include <utility>

#include "cluster.pb.h"
#include "coordination/rpc/metadata.h"
#include "coordination/rpc/status.h"
#include "coordination/rpc/write_options.h"
#include "domain/model/wire.h"
#include "lib/base/error_detail.h"

namespace dkron::rpc {
namespace {

using dkron::v1::SetJobsRequest;
using dkron::v1::SetJobsResponse;

Result<model::Job> to_result(const SetJobsResponse::Outcome& outcome) {
  if (outcome.has_job()) return model::from_wire(outcome.job());
  return fail(parse_error_code(outcome.error_code()), outcome.error_text(),
              read_error_detail(outcome.error_detail(), outcome.error_text()));
}

}  // namespace

struct JobWrites::Write {
  SetJobsRequest::Write message;
  state::OnJob done;
};

JobWrites::JobWrites(std::shared_ptr<ClientCore> core, Metadata metadata)
    : core_(std::move(core)), metadata_(std::move(metadata)) {}
JobWrites::~JobWrites() = default;

void JobWrites::set(const std::string& address, const state::SaveJob& request, state::OnJob done) {
  auto write = std::make_unique<Write>();
  write->done = std::move(done);
  model::to_wire(*request.job, write->message.mutable_job());
  Metadata texts;
  add_write_options(request.options, &texts);
  if (request.is_restore) texts.emplace_back(kRestoreKey, "true");
  write->message.mutable_options()->insert(texts.begin(), texts.end());
  Lane& lane = lanes_[address];
  lane.waiting.push_back(std::move(write));
  if (lane.waiting.size() > 1) return;
  // The requests that are read in this turn of the loop share the call.
  core_->post([this, core = core_, address] {
    if (!core->is_closed() && lanes_.contains(address)) send(address);
  });
}

void JobWrites::send(const std::string& address) {
  const auto found = lanes_.find(address);
  Lane& lane = found->second;
  if (lane.waiting.empty() && lane.calls == 0) {
    lanes_.erase(found);
    return;
  }
  if (lane.waiting.empty() || lane.calls >= kCallsAtOnce) return;
  auto request = std::make_unique<SetJobsRequest>();
  std::vector<state::OnJob> callers;
  std::size_t bytes = 0;
  while (!lane.waiting.empty() && callers.size() < kWritesOfCall && bytes < kBytesOfCall) {
    Write& write = *lane.waiting.front();
    bytes += write.message.ByteSizeLong();
    *request->add_writes() = std::move(write.message);
    callers.push_back(std::move(write.done));
    lane.waiting.pop_front();
  }
  ++lane.calls;
  start_unary(core_,
              {address,
               {Method::Service::Cluster, "SetJobs"},
               std::move(request),
               std::make_unique<SetJobsResponse>(),
               metadata_},
              [this, address, callers = std::move(callers)](
                  const Result<void>& called, const google::protobuf::Message& message) {
                --lanes_.at(address).calls;
                send(address);
                const auto& answer = static_cast<const SetJobsResponse&>(message);
                for (std::size_t i = 0; i < callers.size(); ++i) {
                  if (!called) {
                    callers[i](fail(called.error()));
                  } else if (static_cast<int>(i) >= answer.outcomes_size()) {
                    callers[i](fail(ErrorCode::Corrupt, "the response has too few results"));
                  } else {
                    callers[i](to_result(answer.outcomes(static_cast<int>(i))));
                  }
                }
              });
  send(address);
}

}  // namespace dkron::rpc
