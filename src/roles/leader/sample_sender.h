// SampleSender: sends sample notifications for `dkron notify test`, with this server's settings.
//
// It has its own threads, so a test never delays a real notification. Main loop's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "extensions/processor/pro_processors.h"
#include "lib/net/lanes.h"
#include "roles/leader/notifications/router_source.h"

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
  using OnResults = std::function<void(const std::vector<SampleResult>&)>;

  struct Request {
    std::vector<model::Job>
        jobs;                   // One, and those above it. Without a uid, it stands for the server.
    std::string destination{};  // If set, only this stored one is tested.
    std::set<std::string> withheld{};  // Stored destinations that the caller may not test.
  };

  SampleSender(Post post, const RouterSource& router, const processor::EntriesPtr& entries,
               std::string node_name);
  ~SampleSender() { is_canceled_ = true; }

  notify::RouterPtr router() const { return router_.get(); }
  // Tries each destination once, and then calls `done`. False if too many tests are in progress.
  bool try_send(Request request, OnResults done);

 private:
  std::vector<SampleResult> send(const notify::Router& router, const Request& request);
  std::vector<SampleResult> send_by_settings(const notify::Router& router, const model::Job& job);
  SampleResult send_incident(const notify::Router& router, const alerts::Destination& destination,
                             const std::string& job) const;

  const Post post_;
  const RouterSource& router_;
  const std::string node_name_;
  std::vector<std::unique_ptr<processor::Processor>> processors_;
  std::atomic<std::size_t> in_progress_ = 0;
  std::atomic<bool> is_canceled_ = false;
  net::Lanes lanes_{1};  // Ends first.
};

}  // namespace dkron::leader
