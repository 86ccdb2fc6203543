#include "extensions/plugin/completions.h"

#include <grpcpp/completion_queue.h>
#include <grpcpp/support/byte_buffer.h>
#include <pthread.h>

#include <utility>

namespace dkron::plugin {

Completions::Completions(net::Loop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue)
    : queue_(std::move(queue)) {
  thread_ = std::thread([this, &loop, weak = std::weak_ptr(pending_)] {
    ::pthread_setname_np(::pthread_self(), "plugin grpc");
    void* tag = nullptr;
    bool ok = false;
    while (queue_->Next(&tag, &ok)) {
      loop.post([weak, tag, ok] {
        if (const auto pending = weak.lock()) (*pending->extract(tag).mapped())(ok);
      });
    }
  });
}

Completions::~Completions() {
  queue_->Shutdown();
  thread_.join();
}

void* Completions::tag(Callback callback) {
  auto owned = std::make_unique<Callback>(std::move(callback));
  void* tag = owned.get();
  pending_->emplace(tag, std::move(owned));
  return tag;
}

grpc::ByteBuffer to_buffer(const std::string& bytes) {
  const grpc::Slice slice(bytes);
  return {&slice, 1};
}

std::string from_buffer(const grpc::ByteBuffer& buffer) {
  grpc::Slice slice;
  if (!buffer.DumpToSingleSlice(&slice).ok()) return {};
  return {reinterpret_cast<const char*>(slice.begin()), slice.size()};
}

}  // namespace dkron::plugin
