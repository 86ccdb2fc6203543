// HandlerWatch: reports, at debug level, whatever held up the main loop for more than 50 ms.
//
// Stands on the stack of a function that the loop calls; main loop's thread.
#pragma once

#include "lib/base/time.h"

namespace dkron::net {

class HandlerWatch {
 public:
  static constexpr Duration kSlow = milliseconds(50);

  HandlerWatch();
  ~HandlerWatch();
  HandlerWatch(const HandlerWatch&) = delete;
  HandlerWatch& operator=(const HandlerWatch&) = delete;

 private:
  Duration before_;
  Duration cpu_before_;
};

}  // namespace dkron::net
