// MessagePipe: one side of a bidirectional gRPC stream, for code on the main loop.
//
// It sends one message at a time, so that its owner batches what accumulates meanwhile, and it
// reads only a few messages ahead of the loop. close() is thread-safe; everything else belongs to
// the main loop or is called by gRPC.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>

#include "lib/base/executor.h"

namespace grpc {
class ByteBuffer;
}  // namespace grpc

namespace dkron::rpc {

// Keeps a batch well below gRPC's message limit. The first item is taken whatever its size.
class BatchBudget {
 public:
  bool take(std::size_t bytes) {
    const bool is_first = used_bytes_ == 0;
    used_bytes_ += bytes;
    return is_first || used_bytes_ <= kLimitBytes;
  }

 private:
  static constexpr std::size_t kLimitBytes = std::size_t{1} << 20;
  std::size_t used_bytes_ = 0;
};

// Called on the main loop.
class PipeListener {
 public:
  virtual ~PipeListener() = default;
  virtual void on_message(grpc::ByteBuffer* bytes) = 0;
  // After wake_writer(), and after is_writable() has returned false.
  virtual void on_writable() = 0;
};

// `Reactor` is gRPC's client or server reactor for ByteBuffers. `Buffer` is a parameter only so
// that this header does not need gRPC's.
template <class Reactor, class Buffer = grpc::ByteBuffer>
class MessagePipe : public Reactor,
                    public std::enable_shared_from_this<MessagePipe<Reactor, Buffer>> {
 public:
  explicit MessagePipe(Post post) : post_(std::move(post)) {}

  void listen(std::weak_ptr<PipeListener> listener) { listener_ = std::move(listener); }

  // The listener gets one call for all requests in this turn of the loop.
  void wake_writer() {
    if (std::exchange(is_wakeup_posted_, true)) return;
    post_([self = this->shared_from_this()] {
      self->is_wakeup_posted_ = false;
      self->call_writer();
    });
  }

  bool is_writable() {
    const std::lock_guard lock(mutex_);
    wants_to_write_ = is_writing_;
    return !is_writing_ && !has_write_failed_ && !is_closed_;
  }

  // Only after is_writable(). False if the pipe has closed since, and nothing was sent.
  bool write(Buffer bytes) {
    std::unique_lock lock(mutex_);
    if (is_closed_) return false;
    is_writing_ = true;
    sent_.Swap(&bytes);
    start(&lock, [this] { this->StartWrite(&sent_); });
    return true;
  }

  void close() {
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    release_when_idle(&lock);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return close();
    auto bytes = std::make_shared<Buffer>();
    bytes->Swap(&received_);
    std::unique_lock lock(mutex_);
    post_([self = this->shared_from_this(), bytes] { self->deliver(bytes.get()); });
    if (++undelivered_ < kReadAhead) read(&lock);
  }

  void OnWriteDone(bool ok) override {
    std::unique_lock lock(mutex_);
    is_writing_ = false;
    // Reading must continue: gRPC withholds a client's final status while messages are unread.
    has_write_failed_ = !ok;
    if (std::exchange(wants_to_write_, false) && ok)
      post_([self = this->shared_from_this()] { self->call_writer(); });
    release_when_idle(&lock);
  }

 protected:
  void start_reading() {
    std::unique_lock lock(mutex_);
    read(&lock);
  }
  const Post& post() const { return post_; }

  // Lets gRPC end the call. It is called once, and no operation is started after it.
  virtual void release() = 0;

 private:
  static constexpr int kReadAhead = 4;

  void call_writer() {
    if (const auto listener = listener_.lock()) listener->on_writable();
  }

  void deliver(Buffer* bytes) {
    if (const auto listener = listener_.lock()) listener->on_message(bytes);
    std::unique_lock lock(mutex_);
    if (undelivered_-- == kReadAhead) read(&lock);
  }

  void read(std::unique_lock<std::mutex>* lock) {
    if (!is_closed_) start(lock, [this] { this->StartRead(&received_); });
  }

  // gRPC may call back from inside an operation, so the lock is not held meanwhile.
  template <class Operation>
  void start(std::unique_lock<std::mutex>* lock, Operation operation) {
    ++starting_;
    lock->unlock();
    operation();
    lock->lock();
    --starting_;
    release_when_idle(lock);
  }

  void release_when_idle(std::unique_lock<std::mutex>* lock) {
    if (!is_closed_ || is_writing_ || starting_ > 0 || std::exchange(is_released_, true)) return;
    lock->unlock();
    release();
  }

  const Post post_;
  std::weak_ptr<PipeListener> listener_;  // Main loop.
  bool is_wakeup_posted_ = false;         // Main loop.
  Buffer sent_;
  Buffer received_;

  std::mutex mutex_;
  int undelivered_ = 0;
  int starting_ = 0;
  bool is_writing_ = false;
  bool has_write_failed_ = false;
  bool wants_to_write_ = false;
  bool is_closed_ = false;
  bool is_released_ = false;
};

}  // namespace dkron::rpc
