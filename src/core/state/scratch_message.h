// ScratchMessage: a protobuf message that is only used within one function.
//
// Its parts are allocated from a buffer on the stack while they fit, and are freed all at once.
#pragma once

#include <google/protobuf/arena.h>

#include <array>
#include <cstddef>

namespace dkron::state {

template <class Message>
class ScratchMessage {
 public:
  Message& operator*() { return *message_; }
  Message* operator->() { return message_; }

 private:
  alignas(std::max_align_t) std::array<char, 4'096> buffer_;
  google::protobuf::Arena arena_{buffer_.data(), buffer_.size()};
  Message* const message_ = google::protobuf::Arena::CreateMessage<Message>(&arena_);
};

}  // namespace dkron::state
