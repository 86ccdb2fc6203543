// SampleSender: sends sample notifications for `dkron notify test`, with this server's settings.
//
// It has its own threads, so a test never delays a real notification. Main loop's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "extensions/notify/notifications.h"
#include "extensions/processor/pro_processors.h"
#include "lib/net/lanes.h"

namespace dkron::leader {

struct SampleResult {
  std::string destination;  // "email", "webhook" ...
  std::string target;       // Without secrets.
  bool is_ok = false;
  std::string response;
};

class SampleSender {
 public:
  static constexpr std::size_t kTestsAtOnce = net::Lanes::kSideBySide;
  using GetSettings = std::function<std::shared_ptr<const config::Notifications>()>;
  using OnResults = std::function<void(const std::vector<SampleResult>&)>;

  SampleSender(Post post, GetSettings settings, const processor::EntriesPtr& entries,
               std::string node_name);
  ~SampleSender() { is_canceled_ = true; }

  // Tries each destination of the job once, and then calls `done`. A job without a uid
  // stands for the server. False if too many tests are in progress.
  bool try_send(model::Job job, OnResults done);

 private:
  std::vector<SampleResult> send(const config::Notifications& settings, const model::Job& job);

  const Post post_;
  const GetSettings settings_;
  const std::string node_name_;
  std::vector<std::unique_ptr<processor::Processor>> processors_;
  std::atomic<std::size_t> in_progress_ = 0;
  std::atomic<bool> is_canceled_ = false;
  net::Lanes lanes_{1};  // Ends first.
};

}  // namespace dkron::leader
