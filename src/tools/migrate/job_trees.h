// The source's jobs, grouped into the trees that must move together. Pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/jobs/job.h"

namespace dkron::migrate {

// A job without a parent, followed by its descendants, parents first.
using Tree = std::vector<model::Job>;

struct Problem {
  std::string job;
  std::string why;
  bool may_have_moved = true;
};

using Notes = std::map<std::string, std::vector<std::string>>;  // By job.

struct JobList {
  std::vector<model::Job> jobs;
  std::vector<Problem> unreadable;
  Notes notes{};                    // What Dkron 4 does that the definitions do not show.
  std::set<std::string> changed{};  // Jobs that differ from their text, to run as they did.
};

// `text` is a response to GET /v1/jobs, or a file of jobs with that `name`.
Result<JobList> read_job_list(std::string_view text, std::string_view name);

struct Forest {
  std::vector<Tree> trees;
  std::vector<Problem> problems;  // Jobs that belong to no tree.
  Notes notes{};
};
Forest arrange_trees(const JobList& list);

}  // namespace dkron::migrate
