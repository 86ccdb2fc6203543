// Call: a unary call that another node made and that is not answered yet; and who keeps count.
//
// Answered once, by whoever comes first: the handler, or the server that goes down. A Call that is
// dropped without an answer answers for itself. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "domain/auth/audit_record.h"
#include "domain/auth/authorize.h"

namespace grpc {
class ByteBuffer;
class CallbackServerContext;
class ServerUnaryReactor;
class Status;
}  // namespace grpc
namespace google::protobuf {
class Message;
}

namespace dkron::rpc {

inline constexpr const char* kShuttingDown = "the node is shutting down";

// Open things of one kind, at most `limit`, and the bytes of their requests; those that ended are
// taken out by their destructors.
template <class T>
class OpenSet {
 public:
  OpenSet(std::size_t limit, std::size_t limit_bytes) : limit_(limit), limit_bytes_(limit_bytes) {}

  // Says why not.
  Result<void> add(const std::shared_ptr<T>& thing, std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return fail(ErrorCode::Unavailable, kShuttingDown);
    if (open_.size() >= limit_) return fail(ErrorCode::Overloaded, "too many open calls");
    if (bytes > limit_bytes_ - bytes_)
      return fail(ErrorCode::Overloaded, "the total size of open requests exceeds the limit");
    open_.emplace(thing.get(), Open{thing, bytes});
    bytes_ += bytes;
    return {};
  }
  void remove(T* thing) {
    const std::lock_guard lock(mutex_);
    const auto found = open_.find(thing);
    if (found == open_.end()) return;
    bytes_ -= found->second.bytes;
    open_.erase(found);
  }
  // Nothing is added from now on.
  void close() {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  std::vector<std::shared_ptr<T>> all() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<T>> found;
    for (const auto& [key, open] : open_) {
      if (auto thing = open.thing.lock()) found.push_back(std::move(thing));
    }
    return found;
  }

 private:
  struct Open {
    std::weak_ptr<T> thing;
    std::size_t bytes = 0;
  };
  const std::size_t limit_;
  const std::size_t limit_bytes_;
  mutable std::mutex mutex_;
  bool is_closed_ = false;
  std::unordered_map<T*, Open> open_;
  std::size_t bytes_ = 0;
};

// Who is calling, from the metadata.
struct CallInfo {
  bool is_forwarded = false;  // Passed on by a server already.
  std::string from;           // Node name of the caller, empty for others than ours.
  bool is_server = false;     // Set by the Gate. Only a server may speak for another caller.
};

// A call that the Gate has checked on the main loop. Handlers may add to `audit` there.
struct Caller {
  auth::Grant grant;
  auth::AuditEvent audit;
  std::function<void(auth::AuditEvent)> on_end;  // Called on any thread, with the outcome.
};

CallInfo read_call_info(const grpc::CallbackServerContext& context);
// A value of the call's metadata, empty when it is not there.
std::string read_metadata(const grpc::CallbackServerContext& context, const char* key);
// Adds what tells our nodes more than the status does.
void add_error(grpc::CallbackServerContext& context, const Error& error, bool has_other_text);

class Call {
 public:
  struct Parts {
    grpc::CallbackServerContext& context;
    grpc::ServerUnaryReactor& reactor;
    grpc::ByteBuffer& response;
    const ServerService* server;  // Null at an agent.
  };
  Call(std::shared_ptr<OpenSet<Call>> open, Parts parts, CallInfo info);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const CallInfo& info() const { return info_; }
  Caller* caller() const { return caller_.get(); }  // Null for a node's call.
  void set_caller(std::shared_ptr<Caller> caller) { caller_ = std::move(caller); }
  // Unrestricted for a node's call, which its method's rule has already limited.
  const auth::Grant& grant() const;
  // Only until the first answer.
  std::string metadata(const char* key) const { return read_metadata(parts_.context, key); }

  void reply(const google::protobuf::Message& response);
  // `text`: the original's, for others; `status_code` likewise, when it is not the code's usual
  // one.
  void fail(const Error& error, std::string_view text = {}, int status_code = -1);

 private:
  bool claim() { return !is_answered_.exchange(true); }
  void report(auth::AuditOutcome outcome) const;

  std::shared_ptr<OpenSet<Call>> open_;
  Parts parts_;
  CallInfo info_;
  std::shared_ptr<Caller> caller_;
  std::atomic<bool> is_answered_ = false;
};
using CallPtr = std::shared_ptr<Call>;

}  // namespace dkron::rpc
