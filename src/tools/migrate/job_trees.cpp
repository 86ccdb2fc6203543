#include "tools/migrate/job_trees.h"

#include <map>
#include <utility>

#include "domain/model/jobs/job_file.h"
#include "tools/migrate/marks.h"
#include "tools/migrate/source_job.h"

namespace dkron::migrate {
namespace {

constexpr std::size_t kYamlListLimitBytes = std::size_t{16} * 1024 * 1024;

std::string label_of(const codec::JsonValue& job, TextPosition position) {
  for (const auto& [key, value] : job) {
    if (key.text() == "name") return value.text();
  }
  return "on line " + std::to_string(position.line);
}

// Dkron 4 starts the jobs that a job's dependent_jobs names, whatever their parent_job is. A job
// that only one such list starts becomes a child. Other cases cannot be expressed.
void link_dependent_jobs(JobList* list) {
  std::map<std::string, std::set<std::string>> starters;  // By the job that they start.
  std::set<std::string> with_list;
  for (const model::Job& job : list->jobs) {
    for (const std::string& child : job.dependent_jobs) starters[child].insert(job.name);
    if (!job.dependent_jobs.empty()) with_list.insert(job.name);
  }
  for (model::Job& job : list->jobs) {
    std::set<std::string>& others = starters[job.name];
    const auto note = [list, &job](const std::string& text) {
      list->notes[job.name].push_back(text);
    };
    if (with_list.contains(job.parent_job) && !others.contains(job.parent_job)) {
      note("its parent " + job.parent_job +
           " does not list it in dependent_jobs, so Dkron 4 does not start it; here it runs");
    }
    for (const std::string& parent : job.all_parents()) others.erase(parent);
    if (others.size() == 1 && !job.is_child() && job.schedule == "@manually" &&
        !others.contains(job.name)) {
      job.parent_job = *others.begin();
      list->changed.insert(job.name);
      note("job " + job.parent_job + " lists it in dependent_jobs, so that is its parent_job here");
      continue;
    }
    for (const std::string& other : others) {
      note("Dkron 4 also runs it after job " + other +
           ", which lists it in dependent_jobs; here it does not. Add a copy with that parent_job");
    }
  }
}

}  // namespace

Result<JobList> read_job_list(std::string_view text, std::string_view name) {
  const auto file = model::JobFile::open(text, name, kYamlListLimitBytes);
  if (!file) return fail(file.error());
  JobList list;
  const auto read = file->for_each([&list](const codec::JsonValue& value, TextPosition position) {
    if (auto job = read_source_job(value)) {
      if (job->is_changed) list.changed.insert(job->job.name);
      if (!job->notes.empty()) list.notes[job->job.name] = std::move(job->notes);
      list.jobs.push_back(std::move(job->job));
    } else {
      list.unreadable.push_back({label_of(value, position), job.error().message});
    }
    return Result<void>();
  });
  if (!read) return fail(read.error());
  link_dependent_jobs(&list);
  return list;
}

Forest arrange_trees(const JobList& list) {
  Forest forest{{}, list.unreadable, list.notes};
  std::multimap<std::string, const model::Job*> children;  // By parent.
  for (const model::Job& job : list.jobs) {
    if (job.is_child()) {
      children.emplace(job.all_parents().front(), &job);
    } else {
      forest.trees.push_back({job});
    }
  }
  for (Tree& tree : forest.trees) {
    for (std::size_t i = 0; i < tree.size(); ++i) {
      const auto [first, last] = children.equal_range(tree[i].name);
      for (auto child = first; child != last; ++child) tree.push_back(*child->second);
      children.erase(first, last);
    }
  }
  for (const auto& [parent, job] : children) {
    forest.problems.push_back(
        {job->name,
         "its parent " + parent +
             " is missing or part of a dependency cycle; clear parent_job in one job "
             "of the chain and give that job a schedule",
         mark_of(*job).stage != Stage::None});
  }
  return forest;
}

}  // namespace dkron::migrate
