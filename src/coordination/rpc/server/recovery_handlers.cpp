// The handlers of the calls in recovery_calls.h.
#include <utility>

#include "coordination/rpc/server/handler_support.h"
#include "coordination/rpc/server/handlers.h"
#include "coordination/rpc/standing.h"

namespace dkron::rpc {

void Handlers::on_recovery(const CallPtr& call, std::function<void(RecoveryService&)> work) const {
  on_loop(call, [call, work = std::move(work), state = state_](ServerService&) {
    if (state->recovery != nullptr) return work(*state->recovery);
    call->fail({ErrorCode::Unsupported, "this server is recovering from a peers.json file"});
  });
}

void Handlers::survey(const CallPtr& call, const grpc::ByteBuffer&) const {
  on_node(call, [call, state = state_](NodeService&) {
    state->survey([call](const std::vector<Standing>& servers) {
      v1::SurveyResponse response;
      for (const Standing& server : servers) *response.add_servers() = to_message(server);
      call->reply(response);
    });
  });
}

void Handlers::inspect(const CallPtr& call, const grpc::ByteBuffer&) const {
  on_recovery(call, [call](RecoveryService& service) {
    service.inspect([call](Result<std::string> report) {
      if (!report) return call->fail(report.error());
      v1::InspectResponse response;
      response.set_report(std::move(*report));
      call->reply(response);
    });
  });
}

void Handlers::recover(const CallPtr& call, const grpc::ByteBuffer& request) const {
  const auto message = parse<v1::RecoverRequest>(call, request);
  if (!message) return;
  on_recovery(call, [call, order = to_order(*message)](RecoveryService& service) {
    service.recover(order, reply_empty(call));
  });
}

void Handlers::list_objects(const CallPtr& call, const grpc::ByteBuffer& request) const {
  const auto message = parse<v1::ListObjectsRequest>(call, request);
  if (!message) return;
  on_recovery(call, [call, from = message->from()](RecoveryService& service) {
    service.list_objects(from, [call](const Result<ObjectPage>& page) {
      if (!page) return call->fail(page.error());
      v1::ListObjectsResponse response;
      for (const auto& [key, value] : page->rows) {
        auto& row = *response.add_rows();
        row.set_key(key);
        row.set_value(value);
      }
      response.set_next(page->next);
      response.set_has_restrictions(true);
      call->reply(response);
    });
  });
}

void Handlers::rejoin(const CallPtr& call, const grpc::ByteBuffer& request) const {
  const auto message = parse<v1::RejoinRequest>(call, request);
  if (!message) return;
  on_recovery(call, [call, name = message->node_name()](RecoveryService& service) {
    service.rejoin(name, reply_empty(call));
  });
}

}  // namespace dkron::rpc
