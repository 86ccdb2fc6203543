#include "tools/migrate/job_trees.h"

#include <map>
#include <utility>

#include "domain/model/imported_history.h"
#include "domain/model/jobs/job_file.h"

namespace dkron::migrate {
namespace {

constexpr std::size_t kYamlListLimitBytes = std::size_t{16} * 1024 * 1024;

std::string label_of(const codec::JsonValue& job, TextPosition position) {
  for (const auto& [key, value] : job) {
    if (key.text() == "name") return value.text();
  }
  return "on line " + std::to_string(position.line);
}

}  // namespace

Result<JobList> read_job_list(std::string_view text, std::string_view name) {
  const auto file = model::JobFile::open(text, name, kYamlListLimitBytes);
  if (!file) return fail(file.error());
  JobList list;
  const auto read = file->for_each([&list](const codec::JsonValue& value, TextPosition position) {
    if (auto job = model::read_exported_job(value)) {
      list.jobs.push_back(std::move(*job));
    } else {
      list.unreadable.push_back({label_of(value, position), job.error().message});
    }
    return Result<void>();
  });
  if (!read) return fail(read.error());
  return list;
}

Forest arrange_trees(const JobList& list) {
  Forest forest{{}, list.unreadable};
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
        {job->name, "its parent " + parent +
                        " is missing or part of a dependency cycle; clear parent_job in one job "
                        "of the chain and give that job a schedule"});
  }
  return forest;
}

}  // namespace dkron::migrate
