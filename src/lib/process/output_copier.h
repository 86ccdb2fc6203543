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
#include <memory>
#include <thread>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/process/process.h"

namespace dkron::process {

class OutputCopier {
 public:
  OutputCopier();
  ~OutputCopier();  // Returns behind the end of the last output.
  OutputCopier(const OutputCopier&) = delete;
  OutputCopier& operator=(const OutputCopier&) = delete;

  // The ends that a run writes to.
  struct Pipes {
    UniqueFd output{};
    UniqueFd errors{};  // Open only with Command::keeps_streams.
  };
  // Creates the command's output files, or appends to them. Any thread.
  Result<Pipes> open(const Command& command);
  bool is_copying() const { return open_ > 0; }

 private:
  class Source;

  Result<UniqueFd> add_pipe(std::unique_ptr<Source> source);
  void run();

  UniqueFd epoll_;
  UniqueFd stop_;
  std::atomic<std::size_t> open_{0};
  std::thread thread_;
};

}  // namespace dkron::process
