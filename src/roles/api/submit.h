// Submits a client's write and decodes its answer. Main loop's thread.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "core/state/write.h"
#include "roles/api/services.h"
#include "roles/api/write_options.h"

namespace dkron::api {

// Responds to errors itself. `respond` is called once this server has applied the write, so that
// the client's next read sees it. If that takes too long, the write has still been committed.
template <class Answer, class Message>
void submit_and_respond(const Services& services, const ExchangePtr& exchange, state::Kind kind,
                        const Message& command, std::function<void(const Answer&)> respond) {
  services.control.submit(
      write_of(*exchange, kind, command),
      [&services, exchange, respond = std::move(respond)](const Result<std::string>& payload) {
        if (!payload) return exchange->error(payload.error());
        Answer answer;
        if (!answer.ParseFromString(*payload))
          return exchange->error(500, "cannot decode the leader's response");
        if (services.control.is_leader()) return respond(answer);
        services.status.catch_up([respond, answer](const Result<void>&) { respond(answer); });
      });
}

}  // namespace dkron::api
