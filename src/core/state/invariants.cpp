#include "core/state/invariants.h"

#include "core/state/check.h"
#include "core/state/subject.h"
#include "core/state/txn.h"

namespace dkron::state {

Result<std::vector<std::string>> check_invariants(const store::Reader& reader,
                                                  std::uint64_t checked_index) {
  if (checked_index == 0) {
    DK_ASSIGN(const CheckReport report, check_state(reader, TimeZone::utc()));
    if (!report.problems.empty()) return report.problems;
  }
  DK_ASSIGN(const auto cluster, read_message<store::ClusterState>(reader, store::keys::kCluster));
  DK_ASSIGN(const auto applied, reader.get(store::keys::kApplied));
  InvariantCheck check{reader, cluster, applied.has_value(), checked_index};
  DK_TRY(check.for_each<store::JobState>(
      "s/", [&](std::string_view, const auto& state) -> Result<void> {
        FoundJob job{{}, state};
        DK_TRY(read_into(reader, store::keys::definition(state.name()), &job.definition));
        check.job_name = state.name();
        check.expect(job.definition.uid() == state.uid(), "it has no definition");
        for (const Subject& subject : subjects()) {
          if (subject.check_job != nullptr) DK_TRY(subject.check_job(check, job));
        }
        return {};
      }));
  check.job_name.clear();
  for (const Subject& subject : subjects()) {
    if (subject.check != nullptr) DK_TRY(subject.check(check));
  }
  return check.violations;
}

void InvariantCheck::expect(bool holds, std::string_view violation) {
  if (holds || violations.size() >= CheckReport::kProblemsLimit) return;
  violations.push_back((job_name.empty() ? "" : "job " + job_name + ": ").append(violation));
}

void InvariantCheck::expect_count(std::uint64_t found, std::uint64_t recorded,
                                  std::string_view what) {
  if (found == recorded) return;
  expect(false, "the number of " + std::string(what) + " is " + std::to_string(found) +
                    ", but is recorded as " + std::to_string(recorded));
}

Result<void> InvariantCheck::expect_rows(std::string_view prefix, std::uint64_t recorded,
                                         std::string_view what) {
  DK_ASSIGN(const std::uint64_t found, count_rows(reader, prefix));
  expect_count(found, recorded, what);
  return {};
}

}  // namespace dkron::state
