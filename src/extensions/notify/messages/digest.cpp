#include "extensions/notify/messages/digest.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kDetailedCauses = 10;
constexpr std::size_t kExampleOutputBytes = 300;
constexpr std::size_t kExampleTextBytes = 1'500;

bool is_resolution(model::News news) {
  return topic_of(news) != news;
}

struct CauseGroup {
  std::map<std::string, std::size_t> jobs;  // With the number of events of each.
  const Report* latest = nullptr;

  std::string headline() const {
    // It can become the subject of a mail, so it does not quote the output as a title does.
    const auto& [first_job, count] = *jobs.begin();
    const std::string who = jobs.size() > 1     ? fmt::format("{} jobs", jobs.size())
                            : first_job.empty() ? "The cluster"
                                                : first_job;
    const std::string cause = cause_of(*latest);
    return fmt::format("{} {}{}{}{}", who, event_phrase(latest->news), cause.empty() ? "" : ": ",
                       cause,
                       jobs.size() == 1 && count > 1 ? fmt::format(" ({} times)", count) : "");
  }

  std::string job_list() const {
    std::string names;
    for (const auto& [name, count] : jobs) {
      names.append(names.empty() ? "Jobs: " : ", ").append(name);
      if (count > 1) names += fmt::format(" ({} times)", count);
    }
    return names;
  }

  std::string example() const {
    const bool is_output = !latest->execution.finished_at.is_zero();
    return fmt::format("{}: {}{}\n{}", latest->execution.job_name,
                       excerpt_of(*latest, is_output ? kExampleOutputBytes : kExampleTextBytes),
                       description_line(*latest), link_of(*latest));
  }
};

// Bad news first, and then by size. A recovery is left out if its job has failed again.
std::vector<CauseGroup> group_by_cause(std::span<const Report> reports) {
  std::map<std::pair<std::uint64_t, model::News>, model::News> last_words;
  for (const Report& report : reports)
    last_words[{report.job.uid, topic_of(report.news)}] = report.news;
  std::map<std::pair<model::News, std::string>, std::size_t> positions;
  std::vector<CauseGroup> groups;
  for (const Report& report : reports) {
    if (is_resolution(report.news) &&
        last_words[{report.job.uid, topic_of(report.news)}] != report.news)
      continue;
    const auto [found, is_new] =
        positions.try_emplace({report.news, cause_of(report)}, groups.size());
    CauseGroup& group = is_new ? groups.emplace_back() : groups[found->second];
    ++group.jobs[report.execution.job_name];
    group.latest = &report;
  }
  std::ranges::stable_sort(groups, std::greater(), [](const CauseGroup& group) {
    return std::pair(!is_resolution(group.latest->news), group.jobs.size());
  });
  return groups;
}

}  // namespace

Report make_digest(std::span<const Report> reports) {
  DK_ASSERT(!reports.empty());
  const std::vector<CauseGroup> groups = group_by_cause(reports);
  Report digest;
  digest.news = model::News::Digest;
  for (const Report& report : reports) digest.member_ids += message_id(report);
  digest.reporting_node = reports.front().reporting_node;
  digest.base_url = reports.front().base_url;
  digest.page = "/runs";
  digest.reason = groups.front().headline();
  if (groups.size() > 1) digest.reason += fmt::format(" (and {} more)", groups.size() - 1);
  digest.execution.success = is_resolution(groups.front().latest->news);
  // All causes come first, because chat messages are cut.
  std::string& text = digest.execution.output;
  for (const CauseGroup& group : groups) text += group.headline() + "\n";
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const CauseGroup& group = groups[i];
    const bool has_example = i < kDetailedCauses && !is_resolution(group.latest->news);
    if (!has_example && group.jobs.size() == 1) continue;
    if (groups.size() > 1) text += "\n" + group.headline() + "\n";
    if (group.jobs.size() > 1) text += group.job_list() + "\n";
    if (has_example) text += group.example() + "\n";
  }
  return digest;
}

}  // namespace dkron::notify
