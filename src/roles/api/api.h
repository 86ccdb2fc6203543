// Api: the REST surface of a server (spec rest-api), on top of state::Control and the store's read
// views.
//
// One file for each group of endpoints; each adds its routes to the Router. Handlers run on the
// main loop's thread and move every read of the store to the worker threads. Owned by agent/.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/access/access_admin.h"
#include "roles/api/event_feed.h"
#include "roles/api/jobs/job_cache.h"
#include "roles/api/router.h"
#include "roles/api/services.h"

namespace dkron::api {

inline constexpr std::string_view kPausedText = "New job submissions are currently paused";
// Used when the server reports no more specific reason.
inline constexpr std::string_view kLeaderUnknownText =
    "no leader: this server does not know the leader and cannot tell whether quorum is lost. Retry "
    "shortly, or check `dkron raft list-peers`";

class Api {
 public:
  Api(Services services, Access access);

  void handle(net::Request request, net::Responder responder) {
    router_.handle(std::move(request), std::move(responder));
  }
  std::vector<std::pair<net::Method, std::string>> routes() const { return router_.routes(); }
  std::size_t body_limit(net::Method method, std::string_view path) const {
    return router_.body_limit(method, path);
  }
  EventFeed& events() { return events_; }

 private:
  void add_job_routes();             // jobs.cpp
  void add_job_list_route();         // job_list.cpp
  void add_recent_runs_route();      // recent_runs.cpp
  void add_restore_route();          // restore.cpp
  void add_execution_routes();       // executions.cpp
  void add_ledger_routes();          // ledger.cpp
  void add_backfill_routes();        // backfill.cpp
  void add_job_run_routes();         // job_runs.cpp
  void add_history_routes();         // history.cpp
  void add_live_run_routes();        // live_runs.cpp
  void add_bulk_cancel_route();      // bulk_cancel.cpp
  void add_calendar_routes();        // calendars.cpp
  void add_secret_routes();          // secrets.cpp
  void add_scheduler_routes();       // scheduler_routes.cpp
  void add_node_routes();            // node_routes.cpp
  void add_executor_routes();        // executors.cpp
  void add_plugin_routes();          // plugins.cpp
  void add_preview_routes();         // preview.cpp
  void add_migration_routes();       // migration.cpp
  void add_graph_routes();           // graph.cpp
  void add_cluster_routes();         // cluster.cpp
  void add_cluster_health_route();   // cluster_health_route.cpp
  void add_cluster_version_route();  // cluster_version.cpp
  void add_peer_routes();            // peers.cpp
  void add_health_routes();          // health.cpp
  void add_keyring_routes();         // keyring.cpp
  void add_recovery_routes();        // recovery.cpp
  void add_online_recovery_routes();  // online_recovery.cpp
  void add_snapshot_routes();        // snapshot.cpp
  void add_login_routes();           // login.cpp
  void add_token_routes();           // acl_tokens.cpp
  void add_policy_routes();          // acl_policies.cpp
  void add_audit_route();            // audit.cpp
  void add_openapi_route();          // openapi.cpp
  void add_ui_routes();              // ui.cpp

  // Runs `work` on a worker thread; 503 when too much waits there.
  void on_worker(const ExchangePtr& exchange, std::function<void(ExchangePtr)> work);
  // Calls `proceed` if the permission check passes, which runs on a worker thread if it may block.
  void after_check(const ExchangePtr& exchange, bool needs_store,
                   std::function<Result<void>(const store::Reader&)> check, Task proceed);
  // For the routes that exist only if acl-enabled is set.
  void add_acl_route(net::Method method, const std::string& pattern, auth::Rule rule,
                     RouteHandler handler);
  void answer_self(const ExchangePtr& exchange);
  void answer_jobs(const ExchangePtr& exchange, const state::IndexPage& page);
  // Answers with the job as it is stored now.
  void answer_job(const ExchangePtr& exchange, int status, const std::string& name);
  // The same behind a write that another server may have done.
  void answer_written_job(const ExchangePtr& exchange);
  // Reads the job for a handler on a worker thread; answers 404 or 500 itself and gives nullopt
  // then. `again` as for answer_missing().
  std::optional<model::Job> read_job(const ExchangePtr& exchange, const std::string& name,
                                     const RouteHandler& again = nullptr);
  // 404. Writes give `again`, which is called instead when this server may only be behind: once,
  // when it holds all that was acknowledged before.
  void answer_missing(const ExchangePtr& exchange, const std::string& what,
                      const RouteHandler& again);

  void answer_calendar(const ExchangePtr& exchange);
  void set_calendar(const ExchangePtr& exchange);
  void preview(const ExchangePtr& exchange);

  static OutputFeed::Sources output_sources(const Services& services);
  class Follower;
  class OutputSender;
  using OnRun = std::function<void(const ExchangePtr&, model::Job, model::Execution)>;
  void find_run(const ExchangePtr& exchange, OnRun found);
  void cancel_runs(const ExchangePtr& exchange, std::int64_t group, const std::string& node);
  void cancel_all(const ExchangePtr& exchange, const std::set<std::string>& jobs);
  void follow(const ExchangePtr& exchange, model::Job job, const model::Execution& run);

  void set_job(const ExchangePtr& exchange, const std::string& name_in_path);
  void save_job(const ExchangePtr& exchange, model::Job job, std::vector<std::string> warnings);
  void run_job(const ExchangePtr& exchange);
  void repeat_run(const ExchangePtr& exchange);
  void start_run(const ExchangePtr& exchange, const state::RunJob& request);
  void answer_created(const ExchangePtr& exchange, const model::Job& job,
                      std::vector<std::string> warnings);
  void delete_job(const ExchangePtr& exchange);
  void toggle_job(const ExchangePtr& exchange);
  void answer_stored(const ExchangePtr& exchange, int status, const model::Job& job);
  // `work` returns the task that responds.
  using SnapshotWork = std::function<Task(const ExchangePtr&)>;
  void on_snapshot_worker(const ExchangePtr& exchange, SnapshotWork work);
  void send_snapshot(const ExchangePtr& exchange);
  void add_restore_routes();

  Services services_;
  Guard guard_;
  state::AccessAdmin access_admin_;
  Router router_;
  JobCache cache_;
  EventFeed events_;
  std::atomic<bool> is_snapshot_under_way_{false};
};

}  // namespace dkron::api
