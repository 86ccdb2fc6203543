// The handlers of the calls that stop, list and read runs.
#include <utility>

#include "cluster.pb.h"
#include "coordination/rpc/metadata.h"
#include "coordination/rpc/run_messages.h"
#include "coordination/rpc/server/handler_support.h"
#include "coordination/rpc/server/handlers.h"

namespace dkron::rpc {

void Handlers::cancel_runs(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<v1::CancelRunsRequest>(call, bytes);
  if (!request) return;
  state::CancelRuns cancel{request->job_name(),
                           request->group(),
                           request->node_name(),
                           {.by = request->by(), .proof = call->metadata(kProofKey)}};
  on_loop(call, [call, cancel = std::move(cancel)](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(cancel, [call](const Result<std::uint32_t>& count) {
          if (!count) return call->fail(count.error());
          v1::CancelRunsResponse response;
          response.set_count(*count);
          call->reply(response);
        });
  });
}

void Handlers::stop_run(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<v1::StopRunRequest>(call, bytes);
  if (!request) return;
  const StopOrder order{request->node_name(), to_key(request->run()), request->why(),
                        request->journal(), request->only_if_unstarted()};
  on_node(call, [call, order](NodeService& node) {
    const Result<bool> never_begins = node.stop_run(order);
    if (!never_begins) return call->fail(never_begins.error());
    v1::StopRunResponse response;
    response.set_never_begins(*never_begins);
    call->reply(response);
  });
}

void Handlers::find_unwanted(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<v1::FindUnwantedRequest>(call, bytes);
  if (!request) return;
  std::vector<model::RunKey> runs;
  for (const v1::RunKey& run : request->runs()) runs.push_back(to_key(run));
  on_loop(call, [call, node = request->node_name(), runs = std::move(runs)](ServerService& server) {
    server.find_unwanted(node, runs, [call](const Result<std::vector<UnwantedRun>>& unwanted) {
      if (!unwanted) return call->fail(unwanted.error());
      v1::FindUnwantedResponse response;
      for (const auto& [run, why] : *unwanted) {
        auto* one = response.add_runs();
        set_run(run, one->mutable_run());
        one->set_why(why);
      }
      call->reply(response);
    });
  });
}

void Handlers::list_runs(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<v1::ListRunsRequest>(call, bytes);
  if (!request) return;
  const std::int64_t since = request->since_ns();
  on_node(call, [call, since](NodeService& node) {
    const auto runs = node.list_runs(since == 0 ? Instant() : Instant::from_unix_nanos(since));
    runs ? call->reply(to_message(*runs)) : call->fail(runs.error());
  });
}

void Handlers::read_output(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<v1::ReadOutputRequest>(call, bytes);
  if (!request) return;
  on_node(call, [call, run = to_key(request->run()), offset = request->offset(),
                 newest_bytes = request->newest_bytes()](NodeService& n) {
    n.read_output(run, offset, newest_bytes, [call](Result<model::OutputPart> part) {
      if (!part) return call->fail(part.error());
      v1::ReadOutputResponse response;
      response.set_offset(part->offset);
      response.set_text(std::move(part->text));
      response.set_is_known(part->is_known);
      call->reply(response);
    });
  });
}

}  // namespace dkron::rpc
