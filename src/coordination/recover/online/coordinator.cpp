#include "coordination/recover/online/coordinator.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include "coordination/recover/online/epoch_watch.h"
#include "coordination/recover/online/on_worker.h"
#include "coordination/recover/report.h"
#include "lib/base/text/lists.h"

namespace dkron::recover {
namespace {

// A survivor that is left out might have the most recent data, so the plan fails with it.
Error inspection_error(const std::string& server, const Error& error) {
  if (error.code == ErrorCode::Unsupported) {
    return {ErrorCode::Conflict,
            "recovery refused: " + server +
                " runs a version without online recovery. Stop the survivors and run `dkron "
                "recover --data-dir`"};
  }
  return {ErrorCode::Unavailable,
          "cannot inspect the data of " + server + ": " + error.message + ". Try again"};
}

// An upload that is left open would block other restores until it expires.
bool ends_upload(const state::Request& request) {
  const auto* restore = std::get_if<state::RestoreSnapshot>(&request);
  return restore != nullptr && restore->step.kind == state::RestoreStep::Kind::GiveUp;
}

Result<rpc::Standing> find_fenced(const Survey& survey, std::string name) {
  const rpc::Standing& own = survey.reachable.front();
  if (name.empty() && own.fenced_by != 0) name = own.node_name;
  std::optional<rpc::Standing> best;
  for (const rpc::Standing& server : survey.reachable) {
    if (server.fenced_by == 0 || server.cluster_id != own.cluster_id) continue;
    if (!name.empty() && server.node_name != name) continue;
    if (!best || std::tie(server.recovery_epoch, server.last_term, server.last_index) >
                     std::tie(best->recovery_epoch, best->last_term, best->last_index))
      best = server;
  }
  if (best) return *best;
  return fail(ErrorCode::NotFound, "no fenced server " +
                                       (name.empty() ? "" : "named " + name + " ") +
                                       "is reachable. `dkron status` lists the fenced servers");
}

}  // namespace

void Coordinator::survey_servers(std::function<void(Survey)> done) {
  SurveyTargets targets = services_.targets();
  targets.members.clear();
  take_survey(services_.client.recovery(), standing(), targets, std::move(done));
}

// ---- Recovery

void Coordinator::plan(SurveyTargets targets, const PlanOptions& options, OnPlan done) {
  if (standing().has_leader) targets.members.clear();
  // Lost servers make both the survey and the ping wait, so they run together.
  const auto silent = std::make_shared<std::vector<std::string>>();
  if (services_.find_alive && !standing().has_leader) {
    std::vector<std::string> names;
    for (const raft::Server& server : standing().servers) names.push_back(server.node_name);
    services_.find_alive(names, [silent, names](const std::vector<std::string>& alive) {
      *silent = names;
      for (const std::string& name : alive) std::erase(*silent, name);
    });
  }
  take_survey(services_.client.recovery(), standing(), targets,
              [this, silent, options, done = std::move(done)](Survey found) {
                found.silent = *silent;
                const auto survivors = find_survivors(found);
                if (!survivors) return done(fail(survivors.error()));
                inspect(std::move(found), *survivors, options, done);
              });
}

void Coordinator::inspect(Survey survey, const std::vector<rpc::Standing>& survivors,
                          const PlanOptions& options, OnPlan done) {
  struct Reports {
    Survey survey;
    OnPlan done;
    std::size_t open = 0;
    std::vector<Inspection> list{};
    std::optional<Error> error{};
  };
  const auto reports =
      std::make_shared<Reports>(Reports{std::move(survey), std::move(done), survivors.size()});
  for (const rpc::Standing& server : survivors) {
    const auto on_report = [this, reports, options,
                            name = server.node_name](const Result<std::string>& text) {
      auto report = text.and_then([](const std::string& json) { return parse_report(json); });
      if (report) {
        reports->list.push_back(std::move(*report));
      } else {
        reports->error = inspection_error(name, report.error());
      }
      if (--reports->open > 0) return;
      if (reports->error) return reports->done(fail(*reports->error));
      const auto made =
          make_online_plan(reports->survey, reports->list, services_.clock.wall(), options);
      if (!made) return reports->done(made);
      check_lost(reports->survey, *made, reports->done);
    };
    if (is_self(server.address)) {
      services_.local.inspect(on_report);
    } else {
      services_.client.recovery().inspect(server.address, on_report);
    }
  }
}

void Coordinator::check_lost(const Survey& survey, const OnlinePlan& made, const OnPlan& done) {
  if (!services_.find_alive) return done(made);
  std::vector<std::string> names;
  for (const raft::Server& server : made.plan.lost) {
    // One that responded has been emptied, so its data is lost although it is alive.
    if (!std::ranges::contains(survey.reachable, server.node_name, &rpc::Standing::node_name))
      names.push_back(server.node_name);
  }
  for (const std::string& name : survey.silent) std::erase(names, name);
  services_.find_alive(names, [survey, made, done](const std::vector<std::string>& alive) {
    if (alive.empty()) return done(made);
    done(fail(refusal_for_live_servers(survey, alive)));
  });
}

void Coordinator::apply(Confirmation confirmation, OnPlan done) {
  SurveyTargets targets = services_.targets();
  // A survivor that misses the short timeout changes the plan's id, so it cannot go unnoticed.
  if (!confirmation.plan_id.empty()) {
    std::ranges::move(targets.live_servers, std::back_inserter(targets.other_servers));
    targets.live_servers.clear();
  }
  const PlanOptions options = confirmation.options;
  plan(
      std::move(targets), options,
      [this, confirmation = std::move(confirmation),
       done = std::move(done)](Result<OnlinePlan> made) {
        if (!made) return done(std::move(made));
        made->order.is_paused =
            confirmation.is_paused.value_or(made->plan.outlook.takeover.has_value());
        if (!confirmation.plan_id.empty()) {
          const auto confirmed = confirm(confirmation.plan_id, services_.clock.wall(), &*made);
          if (!confirmed) return done(fail(confirmed.error()));
        }
        if (confirmation.plan_id.empty() && made->order.overruled_epoch != 0) {
          return done(fail(ErrorCode::Conflict,
                           "recovery refused: this server is fenced, so the plan undoes an earlier "
                           "recovery. Review it with POST /v1/recovery/plan, and send its id"));
        }
        made->order.by = confirmation.by;
        const auto on_accepted = [made, done](const Result<void>& accepted) {
          done(accepted ? made : fail(accepted.error()));
        };
        if (is_self(made->chosen_address)) return services_.local.recover(made->order, on_accepted);
        services_.client.recovery().recover(made->chosen_address, made->order, on_accepted);
      });
}

// ---- Fenced servers

void Coordinator::find_sides(const std::string& server, std::function<void(Result<Sides>)> done) {
  survey_servers([server, done = std::move(done)](const Survey& found) {
    const auto fenced = find_fenced(found, server);
    if (!fenced) return done(fail(fenced.error()));
    const rpc::Standing* latest = nullptr;
    for (const rpc::Standing& other : found.reachable) {
      if (other.leader_address.empty() || !is_superseded(*fenced, other)) continue;
      if (latest == nullptr || other.recovery_epoch > latest->recovery_epoch) latest = &other;
    }
    if (latest != nullptr) return done(Sides{*fenced, latest->leader_address});
    done(fail(ErrorCode::Unavailable,
              "the recovered cluster is unreachable or has no leader. Check it with `dkron "
              "status`, and try again"));
  });
}

void Coordinator::read_objects(const std::string& address, rpc::ObjectPage read,
                               rpc::OnObjectPage done) {
  std::string from = read.next;
  auto on_page = [this, address, rows = std::move(read.rows),
                  done = std::move(done)](Result<rpc::ObjectPage> page) mutable {
    if (!page) return done(fail(page.error()));
    rows.merge(page->rows);
    page->rows = std::move(rows);
    if (page->next.empty()) return done(std::move(page));
    read_objects(address, std::move(*page), std::move(done));
  };
  if (is_self(address)) return services_.local.list_objects(std::move(from), std::move(on_page));
  services_.client.recovery().list_objects(address, std::move(from), std::move(on_page));
}

void Coordinator::compare(const Sides& sides, std::function<void(Result<StateDiff>)> done) {
  using Objects = Result<rpc::ObjectPage>;
  read_objects(sides.fenced.address, {}, [this, sides, done = std::move(done)](Objects of_fenced) {
    if (!of_fenced) return done(fail(of_fenced.error()));
    const auto fenced = std::make_shared<rpc::ObjectPage>(std::move(*of_fenced));
    read_objects(sides.leader_address, {}, [this, sides, fenced, done](Objects cluster) {
      if (!cluster) return done(fail(cluster.error()));
      compute_on_worker(
          services_.workers(), services_.loop,
          [name = sides.fenced.node_name, fenced, cluster = std::move(*cluster)] {
            return Result<StateDiff>(compare_states(name, *fenced, cluster));
          },
          done);
    });
  });
}

void Coordinator::diff(const std::string& server, std::function<void(Result<StateDiff>)> done) {
  find_sides(server, [this, done = std::move(done)](const Result<Sides>& sides) {
    if (!sides) return done(fail(sides.error()));
    compare(*sides, done);
  });
}

void Coordinator::merge(const std::string& server, std::vector<std::string> ids, OnServer done) {
  // Otherwise a former administrator could copy their old token or policy back into the cluster.
  const auto is_job_id = [](const std::string& id) { return id.starts_with("jobs/"); };
  if (standing().fenced_by != 0 && !std::ranges::all_of(ids, is_job_id)) {
    return done(fail(ErrorCode::Conflict,
                     "a fenced server merges only jobs, because its tokens may be out of date. "
                     "Send this merge to a server of the recovered cluster"));
  }
  find_sides(server, [this, ids = std::move(ids), done = std::move(done)](Result<Sides> sides) {
    if (!sides) return done(fail(sides.error()));
    compare(*sides, [this, ids, done, sides](const Result<StateDiff>& diff) {
      if (!diff) return done(fail(diff.error()));
      if (const auto steps = plan_merge(*diff, ids); !steps) return done(fail(steps.error()));
      read_merged_jobs(*sides, std::make_shared<Merge>(Merge{*diff, ids, done}), 0);
    });
  });
}

void Coordinator::read_merged_jobs(const Sides& sides, const std::shared_ptr<Merge>& merge,
                                   std::size_t next) {
  const std::string_view prefix = "jobs/";
  while (next < merge->ids.size() && !merge->ids[next].starts_with(prefix)) ++next;
  if (next == merge->ids.size()) {
    auto steps = plan_merge(merge->diff, merge->ids);
    if (!steps) return merge->done(fail(steps.error()));
    return send_steps(sides, std::make_shared<std::vector<MergeStep>>(std::move(*steps)), 0,
                      merge->done);
  }
  read_objects(sides.fenced.address, {.next = job_rows_key(merge->ids[next].substr(prefix.size()))},
               [this, sides, merge, next](Result<rpc::ObjectPage> page) {
                 if (!page) return merge->done(fail(page.error()));
                 if (page->rows.empty()) {
                   return merge->done(fail(
                       ErrorCode::Conflict,
                       sides.fenced.node_name + " lists nothing for " + merge->ids[next] +
                           ". If it runs an older release, upgrade it first. Nothing was merged"));
                 }
                 merge->diff.job_rows.merge(page->rows);
                 read_merged_jobs(sides, merge, next + 1);
               });
}

void Coordinator::send_steps(const Sides& sides,
                             const std::shared_ptr<std::vector<MergeStep>>& steps, std::size_t next,
                             const OnServer& done) {
  if (next == steps->size()) return done(sides.fenced.node_name);
  const auto on_response = [this, sides, steps, next, done](const auto& response) {
    if (response) return send_steps(sides, steps, next + 1, done);
    for (MergeStep& step : std::span(*steps).subspan(next + 1)) {
      if (ends_upload(step.request))
        services_.client.send(sides.leader_address, std::move(step.request), [](const auto&) {});
    }
    std::vector<std::string> copied;
    for (const MergeStep& step : std::span(*steps).first(next)) {
      if (!step.what.empty()) copied.push_back(step.what);
    }
    const std::string& what = (*steps)[next].what;
    done(fail(response.error().code,
              "copying " + (what.empty() ? "the jobs" : what) + ": " + response.error().message +
                  (copied.empty() ? "" : ". Already copied: " + joined(copied))));
  };
  services_.client.send(sides.leader_address, std::move((*steps)[next].request), on_response);
}

void Coordinator::rejoin(const std::string& server, OnServer done) {
  const rpc::Standing own = standing();
  if (server.empty() && own.fenced_by == 0) {
    return done(fail(ErrorCode::Conflict,
                     own.node_name +
                         " is not fenced. Name the fenced server, or send the request to it; "
                         "`dkron status` lists them"));
  }
  survey_servers([this, server, done = std::move(done)](const Survey& found) {
    const auto fenced = find_fenced(found, server);
    if (!fenced) return done(fail(fenced.error()));
    const auto on_accepted = [done, name = fenced->node_name](const Result<void>& accepted) {
      if (!accepted) return done(fail(accepted.error()));
      done(name);
    };
    if (is_self(fenced->address)) return services_.local.rejoin(fenced->node_name, on_accepted);
    services_.client.recovery().rejoin(fenced->address, fenced->node_name, on_accepted);
  });
}

}  // namespace dkron::recover
