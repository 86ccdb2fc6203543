// What the tests of process/, executor/ and node/ share: a directory of their own, and a loop that
// is run until something has happened.
#pragma once

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <string>
#include <thread>

#include "lib/base/file.h"
#include "lib/base/test_directory.h"
#include "lib/net/loop.h"
#include "lib/process/process.h"
#include "lib/process/reaper.h"

namespace dkron::testing_support {

// Started before main(), while the test has one thread.
inline const process::Reaper the_reaper = process::Reaper::start().value();

// Runs `loop` until `done` holds, which is looked at whenever somebody stops the loop.
inline void run_until(net::Loop& loop, const std::function<bool()>& done) {
  bool is_late = false;
  auto deadline = loop.make_timer();
  deadline->start(seconds(30), [&] {
    is_late = true;
    loop.stop();
  });
  while (!is_late && !done()) loop.run();
  ASSERT_FALSE(is_late) << "nothing happened within the deadline";
}

inline std::string content_of(const Path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

// What a run has written, once nobody writes any more.
inline std::string output_of(const Path& path) {
  while (process::has_writer(path)) std::this_thread::yield();
  return content_of(path);
}

// The number that a run wrote first, while others may go on writing.
inline int number_in(const Path& path) {
  std::string text;
  while (text.find('\n') == std::string::npos) text = content_of(path);
  return std::stoi(text);
}

// Waits for the end of a process that nobody watches; false when it does not end in time.
inline bool wait_for_end(pid_t pid) {
  const UniqueFd fd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!fd.is_open()) return true;
  pollfd item{fd.get(), POLLIN, 0};
  return ::poll(&item, 1, 20'000) == 1;
}

}  // namespace dkron::testing_support
