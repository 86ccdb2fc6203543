// Session: the connection to one plugin process, in the protocol of its kind.
//
// Lives on the plugin's thread. Events never come from inside a method, and must not destroy the
// session.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "extensions/plugin/call.h"
#include "extensions/plugin/log_forwarder.h"
#include "lib/base/file.h"
#include "lib/net/loop.h"

namespace dkron::plugin {

struct SessionEvents {
  // Once the session is ready for calls, and then in response to each ping().
  std::function<void()> on_alive;
  // Unavailable means that the connection was lost; any other error is a protocol violation.
  std::function<void(const Error&)> on_broken;
  std::function<void(CallId, std::string_view)> on_output;
  std::function<void(CallId, Result<Reply>)> on_reply;
};

class Session {
 public:
  virtual ~Session() = default;
  virtual Result<void> start(CallId id, const Request& request) = 0;
  // Tells the plugin, if the protocol can, that the result is no longer wanted.
  virtual void abandon(CallId id) = 0;
  virtual void ping() = 0;
  // Asks the process to exit.
  virtual void quit() = 0;
};

struct SessionParts {
  net::Loop& loop;
  LogForwarder& log;
  UniqueFd connection;
  Path directory;  // For further sockets.
  SessionEvents events;
};
std::unique_ptr<Session> make_executor_session(SessionParts parts);
std::unique_ptr<Session> make_processor_session(SessionParts parts);

}  // namespace dkron::plugin
