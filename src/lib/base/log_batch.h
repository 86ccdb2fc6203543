// LineBatch: while one exists, the thread's log lines share writes.
//
// For loops that log a line for each of many items. Lines stay whole and in order, and a warning or
// an error is written at once.
#pragma once

namespace dkron::log {

class LineBatch {
 public:
  LineBatch();
  ~LineBatch();
  LineBatch(const LineBatch&) = delete;
  LineBatch& operator=(const LineBatch&) = delete;
};

}  // namespace dkron::log
