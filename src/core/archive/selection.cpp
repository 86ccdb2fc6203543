#include "core/archive/selection.h"

#include <fcntl.h>

#include <cerrno>
#include <map>
#include <utility>

#include "core/archive/verify.h"
#include "core/state/alerts/alert_rows.h"
#include "core/state/backup/partial_restore.h"
#include "core/state/pools/pools.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::archive {
namespace {

// A step takes no further job beyond this size, so that it does not delay the log.
constexpr std::uint64_t kSelectionStepBytes = std::uint64_t{4} << 20;

// 0 if the row belongs to no job.
std::uint64_t owner_of_row(std::string_view key) {
  const state::RowKind* kind = state::find_row_kind(key);
  if (kind == nullptr || kind->owner == state::Owner::None) return 0;
  return store::keys::read_u64(key.substr(kind->prefix.size()));
}

bool is_selectable(const Row& row) {
  return state::is_restorable_alone(*state::find_row_kind(row.key));
}

class Selector {
 public:
  Result<Selection> run(const Path& snapshot, const Path& current,
                        const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      const bool is_job = !name.contains('/');
      DK_ASSIGN(auto key, state::restorable_key(is_job ? "jobs/" + name : name));
      named_.insert(std::move(key));
    }
    DK_TRY(decode(current, [this](const Row& row) {
      if (is_selectable(row)) present_.insert(row.key);
    }));
    DK_TRY(decode(snapshot, [this](const Row& row) { read(row); }));
    for (const std::string& key : named_) {
      if (selection_.keys.contains(key)) continue;
      return fail(ErrorCode::NotFound,
                  "the snapshot has no " + state::object_id(key) +
                      "; `dkron snapshot inspect --objects` lists what it has");
    }
    selection_.keys.merge(needed_);
    for (const std::string& key : selection_.keys) {
      if (!key.starts_with("j/"))
        selection_.steps.push_back({{}, state::object_id(key), present_.contains(key)});
    }
    std::erase_if(selection_.missing_secrets, [this](const std::string& name) {
      return will_exist(std::string(state::kSecretRows) + name);
    });
    DK_TRY(add_job_steps());
    return std::move(selection_);
  }

 private:
  struct Job {
    std::uint64_t uid = 0;
    std::vector<std::string> parents;
  };

  bool will_exist(const std::string& key) const {
    return present_.contains(key) || selection_.keys.contains(key);
  }

  // Definitions sort before executions and destinations.
  void read(const Row& row) {
    const std::uint64_t owner = owner_of_row(row.key);
    history_bytes_[owner] += row.key.size() + row.value.size();
    if (store::Execution execution; row.key.starts_with("x/") && selection_.uids.contains(owner) &&
                                    execution.ParseFromString(row.value))
      selection_.root_uids.insert(execution.root_uid());
    // A job can name a destination that has been deleted, so only a stored one is needed.
    if (notified_.contains(row.key) && !present_.contains(row.key)) needed_.insert(row.key);
    if (!is_selectable(row) ||
        (named_.empty() ? present_.contains(row.key) : !named_.contains(row.key)))
      return;
    selection_.keys.insert(row.key);
    if (store::JobDefinition job; row.key.starts_with("j/") && job.ParseFromString(row.value))
      add_job(job);
  }

  void add_job(const store::JobDefinition& job) {
    jobs_[job.name()] = {job.uid(), model::parents_of(job)};
    for (const store::Need& need : job.needs()) jobs_[job.name()].parents.push_back(need.job());
    selection_.uids.insert(job.uid());
    if (job.ephemeral() && !present_.contains(store::keys::definition(job.name())))
      selection_.ephemeral_jobs.insert(job.name());
    const auto need = [this](std::string key) {
      if (!present_.contains(key)) needed_.insert(std::move(key));
    };
    if (!job.pool().empty()) need(state::pool_key(job.pool()));
    for (const std::string& name : job.notify()) notified_.insert(state::destination_key(name));
    for (const auto* calendars : {&job.only_on(), &job.not_on()}) {
      for (const std::string& name : *calendars) need(store::keys::calendar(name));
    }
    for (const auto* secrets : {&job.secrets().env(), &job.secrets().config()}) {
      for (const auto& use : *secrets) selection_.missing_secrets.insert(use.second);
    }
  }

  // Parents first. A job leaves `jobs_` before its parents are visited, so a cycle ends.
  Result<void> add_job_steps() {
    std::vector<decltype(jobs_)::node_type> path;
    while (!path.empty() || !jobs_.empty()) {
      if (path.empty()) path.push_back(jobs_.extract(jobs_.begin()));
      Job& job = path.back().mapped();
      if (job.parents.empty()) {
        DK_TRY(add_to_step(path.back().key(), history_bytes_[job.uid]));
        path.pop_back();
        continue;
      }
      const std::string parent = std::move(job.parents.back());
      job.parents.pop_back();
      if (!will_exist(store::keys::definition(parent))) {
        return fail(ErrorCode::Conflict, "job " + go::quote(path.back().key()) + " runs after " +
                                             go::quote(parent) +
                                             ", which the cluster does not have. Restore both");
      }
      if (jobs_.contains(parent)) path.push_back(jobs_.extract(parent));
    }
    return {};
  }

  Result<void> add_to_step(const std::string& name, std::uint64_t size_bytes) {
    if (size_bytes > state::kRestoredHistoryLimitBytes) {
      return fail(ErrorCode::TooLarge,
                  "job " + go::quote(name) +
                      " has more than 128 MiB of history. Restore its definition with `dkron "
                      "snapshot jobs`, or restore the whole snapshot");
    }
    auto& steps = selection_.steps;
    step_bytes_ += size_bytes;
    if (steps.empty() || steps.back().jobs.empty() ||
        steps.back().jobs.size() == state::kRestoredJobsLimit ||
        step_bytes_ > kSelectionStepBytes) {
      steps.push_back({.replaces = !named_.empty()});
      step_bytes_ = size_bytes;
    }
    steps.back().jobs.push_back(name);
    return {};
  }

  // These four hold keys.
  std::set<std::string> named_;
  std::set<std::string> present_;
  std::set<std::string> needed_;
  std::set<std::string> notified_;
  std::map<std::string, Job> jobs_;
  std::map<std::uint64_t, std::uint64_t> history_bytes_;
  std::uint64_t step_bytes_ = 0;
  Selection selection_;
};

// Each call reads the archive from its start.
class SelectedRows final : public store::Reader {
 public:
  SelectedRows(const Path& snapshot, const Selection& selection)
      : snapshot_(snapshot), selection_(selection) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    std::optional<std::string> found;
    if (!contains(std::string(key))) return found;
    DK_TRY(scan(key, std::string(key) + '\0', [&found](auto, auto value) {
      found = value;
      return false;
    }));
    return found;
  }

  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    DK_ASSIGN(const auto reader, archive::Reader::open(snapshot_));
    for (Row row;;) {
      DK_ASSIGN(const bool has_row, reader->next(&row));
      if (!has_row || row.key >= to) return {};
      if (row.key >= from && contains(row.key) && !visit(row.key, row.value)) return {};
    }
  }

 private:
  // The cluster's row tells the servers which cluster version the snapshot needs.
  bool contains(const std::string& key) const {
    const std::uint64_t owner = owner_of_row(key);
    return key == store::keys::kCluster || selection_.keys.contains(key) ||
           selection_.uids.contains(owner) ||
           (key.starts_with("u/") && selection_.root_uids.contains(owner));
  }

  const Path& snapshot_;
  const Selection& selection_;
};

}  // namespace

Result<Selection> select_objects(const Path& snapshot, const Path& current,
                                 const std::vector<std::string>& names) {
  return Selector().run(snapshot, current, names);
}

Result<void> write_selection(const Path& snapshot, const Selection& selection, const Path& target) {
  DK_ASSIGN(const auto reader, Reader::open(snapshot));
  const UniqueFd file(::open(target.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600));
  if (!file.is_open()) return fail_errno(target.string(), errno);
  DK_TRY(write(SelectedRows(snapshot, selection), reader->meta(), file.get(), target));
  return {};
}

}  // namespace dkron::archive
