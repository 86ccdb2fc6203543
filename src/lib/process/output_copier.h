// OutputCopier: brings what runs write into their files.
//
// A run has a pipe for stdout and stderr, and a file is what stays of it. Were its stdout the file,
// `echo x > /dev/stderr` would empty that, and a run of another user could not open it at all; and
// nothing could make a run wait that writes faster than its file is kept short. The thread `output`
// is the only reader of all pipes and the only writer of their files.
//
// A file is closed when the last process has closed the run's pipe: has_writer() tells it to
// everybody, also to an agent that was not there when the run began. process/output_file.h
// limits its size.
//
// Secrets are masked here, so that they reach no file, and stay masked while the agent restarts.
#pragma once

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::process {

class OutputCopier {
 public:
  OutputCopier();
  ~OutputCopier();  // Returns behind the end of the last output.
  OutputCopier(const OutputCopier&) = delete;
  OutputCopier& operator=(const OutputCopier&) = delete;

  // Creates the file, or goes on behind its end; gives the end of a new pipe that a run writes to.
  // For `spare` see use_spare(). Any thread.
  Result<UniqueFd> open(const Path& path, const Path& spare,
                        const std::vector<std::string>& mask_patterns);
  bool is_copying() const { return open_ > 0; }

 private:
  void run();

  UniqueFd epoll_;
  UniqueFd stop_;
  std::atomic<std::size_t> open_{0};
  std::thread thread_;
};

}  // namespace dkron::process
