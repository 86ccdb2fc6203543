// RemoteDriver: takes one RemoteWork from its launch to its removal.
//
// run() occupies the run's thread. The methods that follow it belong to the main loop, and never
// block.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "extensions/executor/remote.h"
#include "lib/process/output_file.h"

namespace dkron::executor {

class RemoteDriver final : public RemoteCall {
 public:
  struct Ending {
    std::string error;
    bool is_timeout = false;
  };

  // `events` are called on the run's thread. A run without `events.started` is an adopted one.
  RemoteDriver(const RemoteKind& kind, const RunContext& context, RemotePlan plan, Events events);

  void run();

  // Returns false if it was requested before.
  bool request_stop(Ending ending);
  // The stop has taken too long.
  void give_up();
  // The node no longer needs the run. Unless its result is recorded, the work is left as it is.
  void release(bool is_recorded);

  const std::atomic<bool>& interrupted() const override { return interrupted_; }
  bool pause(Duration time) override;
  bool wait_out(cloud::Backoff& backoff, const Error& error) override;
  void begin_output(const std::vector<std::string>& secrets) override;
  void write(std::string_view output) override;
  void write_stream(process::StreamKind stream, std::string_view output) override;
  void end_output() override;
  void warn(std::string_view text) override;

 private:
  struct Requests {
    std::optional<Ending> ending;
    bool has_given_up = false;
    bool is_released = false;
    bool is_recorded = false;
  };

  RunResult launch_and_follow();
  RunResult follow();
  Result<std::optional<RemoteExit>> step(const Requests& requests);
  RunResult result_of(const RemoteExit& exit, const std::optional<Ending>& ending) const;
  RunResult lost(const std::optional<Ending>& ending) const;
  void clean_up();
  void change_requests(const std::function<void(Requests&)>& change);
  Requests take_requests();

  const std::string name_;
  const std::string noun_;
  const Duration retry_limit_;
  const std::string job_name_;
  const Path spool_path_;
  const Path spare_path_;
  const bool keeps_streams_;
  const RemotePlan plan_;
  const Events events_;

  // Only for the run's thread.
  std::optional<process::OutputFile> output_;
  std::map<process::StreamKind, process::OutputFile> streams_;
  std::string warning_;
  std::string last_error_;
  std::string throttling_;  // The last error that was waited out.
  bool has_timeout_;        // One that would interrupt a wait.
  bool is_stop_accepted_ = false;

  std::mutex mutex_;  // Guards changes to what follows. It is never held during I/O.
  std::condition_variable has_changed_;
  Requests requests_;
  std::atomic<bool> interrupted_{false};
};

}  // namespace dkron::executor
