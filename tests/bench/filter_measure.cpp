// The measure `filter` of `compare`: the time for a filtered page of 50 jobs.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "child_process.h"
#include "job_load.h"
#include "measures.h"
#include "polling.h"

namespace dkron::bench {
namespace {

constexpr int kFewJobs = 10'000;
constexpr int kManyJobs = 100'000;
constexpr int kOwners = 100;
constexpr int kTeams = 20;
constexpr int kTagValues = 10;
constexpr std::size_t kPageLength = 50;
constexpr double kFilterSeconds = 0.2;

struct JobFilter {
  const char* name;
  const char* query;
  int values;  // The requests append each number below this to the query in turn. 0: no number.
};

// No job has run, so the status matches all of them.
constexpr std::array<JobFilter, 4> kJobFilters = {{{"metadata", "metadata%5Bteam%5D=team-", kTeams},
                                                   {"owner", "owner=owner-", kOwners},
                                                   {"tags", "tags%5Bzone%5D=zone-", kTagValues},
                                                   {"status", "status=untriggered", 0}}};

boost::json::object labelled_job(int number) {
  boost::json::object job = shell_job();
  job["owner"] = "owner-" + std::to_string(number % kOwners);
  job["metadata"] = {{"team", "team-" + std::to_string(number % kTeams)}, {"env", "production"}};
  job["tags"].emplace_object()["zone"] = "zone-" + std::to_string(number / kOwners % kTagValues);
  return job;
}

std::string page_path(const JobFilter& filter, std::uint64_t request) {
  return "/v1/jobs?_start=0&_end=" + std::to_string(kPageLength) + "&" + filter.query +
         (filter.values > 0 ? std::to_string(request % filter.values) : "");
}

// The load ends after a count, not a time, so that it leaves no slow request running.
double median_page_ms(const ServerProcess& server, const JobFilter& filter) {
  const double began = now_seconds();
  if (fetch_list(server, page_path(filter, 0)).size() != kPageLength)
    fatal("the page is not full: " + page_path(filter, 0));
  const double requests = std::clamp(kFilterSeconds / (now_seconds() - began), 3.0, 200.0);
  const auto get_page = [&filter](std::uint64_t i) { return make_get(page_path(filter, i + 1)); };
  const LoadResult result =
      run_load({server.port(), 1, static_cast<std::uint64_t>(requests), 60, get_page});
  if (result.errors > 0) fatal("cannot list jobs: " + result.first_error);
  return result.percentile_ms(0.5);
}

void compare_pages(const Comparison& comparison,
                   const std::vector<std::unique_ptr<ServerProcess>>& servers,
                   const std::string& jobs, Bound bound) {
  std::vector<Figure> figures;
  figures.reserve(kJobFilters.size());
  for (const JobFilter& filter : kJobFilters)
    figures.push_back(
        {"filter: " + jobs + " jobs by " + filter.name + " (ms)", bound, kHighestCostRatio});
  comparison.measure(figures, [&servers](const Build& build, int) {
    std::vector<double> times;
    times.reserve(kJobFilters.size());
    for (const JobFilter& filter : kJobFilters)
      times.push_back(median_page_ms(*servers[build.index], filter));
    return times;
  });
}

}  // namespace

void compare_filter(const Comparison& comparison) {
  std::vector<std::unique_ptr<ServerProcess>> servers;
  for (const Build& build : comparison.builds()) {
    servers.push_back(std::make_unique<ServerProcess>(build.binary));
    save_jobs(*servers.back(), 0, kFewJobs, labelled_job);
  }
  compare_pages(comparison, servers, "10,000", Bound::None);
  for (const auto& server : servers) save_jobs(*server, kFewJobs, kManyJobs, labelled_job);
  compare_pages(comparison, servers, "100,000", Bound::RatioAtMost);
}

}  // namespace dkron::bench
