#include "coordination/recover/online/coordinator.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "coordination/recover/online/epoch_watch.h"
#include "coordination/recover/online/on_worker.h"
#include "coordination/recover/report.h"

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

void Coordinator::plan(SurveyTargets targets, OnPlan done) {
  if (standing().has_leader) targets.members.clear();
  take_survey(services_.client.recovery(), standing(), targets,
              [this, done = std::move(done)](Survey found) {
                const auto survivors = find_survivors(found);
                if (!survivors) return done(fail(survivors.error()));
                inspect(std::move(found), *survivors, done);
              });
}

void Coordinator::inspect(Survey survey, const std::vector<rpc::Standing>& survivors, OnPlan done) {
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
    const auto on_report = [this, reports,
                            name = server.node_name](const Result<std::string>& text) {
      auto report = text.and_then([](const std::string& json) { return parse_report(json); });
      if (report) {
        reports->list.push_back(std::move(*report));
      } else {
        reports->error = inspection_error(name, report.error());
      }
      if (--reports->open > 0) return;
      if (reports->error) return reports->done(fail(*reports->error));
      reports->done(make_online_plan(reports->survey, reports->list, services_.clock.wall()));
    };
    if (is_self(server.address)) {
      services_.local.inspect(on_report);
    } else {
      services_.client.recovery().inspect(server.address, on_report);
    }
  }
}

void Coordinator::apply(Confirmation confirmation, OnPlan done) {
  SurveyTargets targets = services_.targets();
  // A survivor that misses the short timeout changes the plan's id, so it cannot go unnoticed.
  if (!confirmation.plan_id.empty()) {
    std::ranges::move(targets.live_servers, std::back_inserter(targets.other_servers));
    targets.live_servers.clear();
  }
  plan(std::move(targets), [this, confirmation = std::move(confirmation),
                            done = std::move(done)](Result<OnlinePlan> made) {
    if (!made) return done(std::move(made));
    if (!confirmation.plan_id.empty() && confirmation.plan_id != made->plan.id) {
      return done(fail(ErrorCode::Conflict,
                       "recovery refused: the survivors or their data have changed since plan " +
                           confirmation.plan_id + " was made. Make a new plan"));
    }
    if (confirmation.plan_id.empty() && made->order.overruled_epoch != 0) {
      return done(fail(ErrorCode::Conflict,
                       "recovery refused: this server is fenced, so the plan undoes an earlier "
                       "recovery. Review it with POST /v1/recovery/plan, and send its id"));
    }
    made->order.is_paused = confirmation.is_paused;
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

void Coordinator::read_jobs(const std::string& address, std::string from,
                            std::vector<model::Job> jobs, OnJobs done) {
  auto on_page = [this, address, jobs = std::move(jobs),
                  done = std::move(done)](Result<rpc::JobPage> page) mutable {
    if (!page) return done(fail(page.error()));
    std::ranges::move(page->jobs, std::back_inserter(jobs));
    if (page->next.empty()) return done(std::move(jobs));
    read_jobs(address, page->next, std::move(jobs), std::move(done));
  };
  if (is_self(address)) return services_.local.list_jobs(std::move(from), std::move(on_page));
  services_.client.recovery().list_jobs(address, std::move(from), std::move(on_page));
}

void Coordinator::compare(const Sides& sides, std::function<void(Result<JobDiff>)> done) {
  using Jobs = Result<std::vector<model::Job>>;
  read_jobs(sides.fenced.address, "", {}, [this, sides, done = std::move(done)](Jobs of_fenced) {
    if (!of_fenced) return done(fail(of_fenced.error()));
    const auto fenced = std::make_shared<std::vector<model::Job>>(std::move(*of_fenced));
    read_jobs(sides.leader_address, "", {}, [this, sides, fenced, done](Jobs cluster) {
      if (!cluster) return done(fail(cluster.error()));
      compute_on_worker(
          services_.workers(), services_.loop,
          [name = sides.fenced.node_name, fenced, cluster = std::move(*cluster)] {
            return Result<JobDiff>(JobDiff{name, compare_jobs(*fenced, cluster)});
          },
          done);
    });
  });
}

void Coordinator::diff(const std::string& server, std::function<void(Result<JobDiff>)> done) {
  find_sides(server, [this, done = std::move(done)](const Result<Sides>& sides) {
    if (!sides) return done(fail(sides.error()));
    compare(*sides, done);
  });
}

void Coordinator::merge(const std::string& server, std::vector<std::string> jobs, OnServer done) {
  find_sides(server, [this, jobs = std::move(jobs), done = std::move(done)](Result<Sides> sides) {
    if (!sides) return done(fail(sides.error()));
    compare(
        *sides, [this, jobs, done, leader = sides->leader_address](const Result<JobDiff>& diff) {
          if (!diff) return done(fail(diff.error()));
          auto selected = select_for_merge(*diff, jobs);
          if (!selected) return done(fail(selected.error()));
          services_.client.submit(leader, state::RestoreJobs{std::move(*selected)},
                                  [done, name = diff->fenced_server](const Result<void>& saved) {
                                    if (!saved) return done(fail(saved.error()));
                                    done(name);
                                  });
        });
  });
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
