// RestCluster: a cluster that is accessed through its REST API.
//
// The methods of Cluster use only routes, parameters and fields that Dkron 4 has. Blocks; one
// thread.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/clock.h"
#include "tools/migrate/cluster.h"

namespace dkron::migrate {

struct Response {
  int status = 0;
  std::string body{};  // For an error status, a text for the user.
  std::string date{};  // The Date header.
  ErrorDetail detail{};
};
using Send = std::function<Result<Response>(const std::string& method, const std::string& path,
                                            std::string)>;
using Sleep = std::function<void(Duration)>;

// What the target says about a definition, without saving it.
struct Verdict {
  std::string error;  // Why it would be refused; empty if it would be saved.
  bool runs = false;
  std::vector<std::string> warnings;
};

class RestCluster final : public Target {
 public:
  // `label` names the cluster in errors.
  RestCluster(std::string label, Send send, const Clock& clock)
      : label_(std::move(label)), send_(std::move(send)), clock_(clock) {}

  // The body of a 2xx response. Status 404 is NotFound; 405 and 501 are Unsupported.
  Result<std::string> call(const std::string& method, const std::string& path,
                           std::string body = {});
  // Makes now() follow the cluster's clock, by watching its Date header change. Takes a second.
  Result<void> measure_clock(const Sleep& sleep);
  // The name and gossip address of the leader.
  Result<std::string> leader_identity();

  Result<std::optional<model::Job>> find_job(const std::string& name) override;
  Result<void> save_job(const model::Job& job) override;
  Result<std::vector<model::Execution>> executions(const std::string& name) override;
  Result<std::set<std::string>> running_jobs() override;
  Instant now() override { return clock_.wall() + offset_; }

  // The rest is for the target only.
  Result<void> delete_job(const std::string& name) override;
  Result<void> import_history(const model::Job& job,
                              const std::vector<model::Execution>& executions,
                              Counting counting) override;
  Result<void> enable_after(const model::Job& job, Instant after) override;
  Result<Instant> changed_at(const std::string& name) override;
  Result<Verdict> validate(const model::Job& job);
  Result<std::set<std::string>> executors();
  Result<std::set<std::string>> calendars();
  Result<bool> is_scheduler_paused();
  // The cluster's ID and, after a recovery, its epoch. Empty if the caller may not read them.
  std::string cluster_id();

 private:
  Result<void> post_import(const std::string& name, std::string body);

  std::string label_;
  Send send_;
  const Clock& clock_;
  Duration offset_{0};
};

// The job as JSON, without its counters, status and times. A job that came from Dkron 4 has only
// Dkron 4's fields.
std::string definition_json(model::Job job);

}  // namespace dkron::migrate
