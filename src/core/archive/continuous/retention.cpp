#include "core/archive/continuous/retention.h"

#include <algorithm>

#include "core/archive/ownership.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

// A timeline that separated from the running leader is certainly the copy, and has its own bases.
// Of any other, the leader cannot tell which of the two is production.
bool is_needed_elsewhere(const BackupSurvey& survey, const Timeline& timeline,
                         const std::vector<BackupFile>& files, Instant since) {
  return std::ranges::any_of(survey.others, [&](const Timeline& other) {
    if (&other == &timeline || other.id != timeline.id || other.end().time < since) return false;
    if (other.lineage.find(survey.own.writer().tenure) != nullptr) return false;
    return std::ranges::any_of(files, [&other](const BackupFile& file) { return other.has(file); });
  });
}

// A timeline that continued after the recovery is not the cluster's past, but another cluster.
bool is_predecessor(const Timeline& earlier, const Timeline& own) {
  return earlier.id.cluster_id == own.id.cluster_id && earlier.id.epoch < own.id.epoch &&
         own.lineage.find(earlier.writer().tenure) != nullptr &&
         earlier.end().time <= own.lineage.began_at();
}

Result<void> verify_base_at(Repository& repository, const Timeline& timeline, Instant cutoff,
                            const std::atomic<bool>& canceled) {
  const BackupFile* base = timeline.base_at(cutoff);
  DK_ASSERT(base != nullptr);
  return repository.read(timeline.id.name_of(*base), [&canceled](auto, auto) -> Result<void> {
    if (canceled) return fail(ErrorCode::Canceled, "the server is shutting down");
    return {};
  });
}

void add_writers_without_files(const BackupSurvey& survey, Instant since,
                               std::vector<std::string>* names) {
  const state::Lineage& lineage = survey.own.lineage;
  std::set<WriterId> unused = survey.writers;
  const auto keep_writers_of = [&unused](const Timeline& timeline) {
    unused.erase(timeline.writer());
    for (const BackupFile& file : timeline.files()) unused.erase({timeline.id, file.tenure});
  };
  keep_writers_of(survey.own);
  std::ranges::for_each(survey.others, keep_writers_of);
  for (const WriterId& writer : unused) {
    const store::Tenure* tenure = lineage.find(writer.tenure);
    if (writer.tenure == 0 || tenure == nullptr ||
        lineage.inherited_at(tenure->first_index()) > since)
      continue;
    names->push_back(writer.lineage_file());
    names->push_back(writer.announcement());
  }
}

}  // namespace

Result<ExpiredFiles> find_expired(Repository& repository, const BackupSurvey& survey, Instant now,
                                  Duration retention, const std::atomic<bool>& canceled) {
  DK_ASSERT(retention > Duration(0));
  const Timeline& own = survey.own;
  ExpiredFiles expired;
  if (own.bases.empty()) return expired;
  const Instant careful = now - std::max(retention, kInheritedFilesTime);
  const store::Tenure& leader = own.lineage.current();
  const bool is_new_leader =
      std::chrono::abs(now - Instant::from_unix_nanos(leader.began_at_ns())) < kNewLeaderTime;
  // A chain expires only if the base that takes its place is intact.
  const auto expire = [&](const Timeline& timeline, const std::vector<BackupFile>& files,
                          const Timeline& kept, Instant cutoff) -> Result<void> {
    if (files.empty() || is_needed_elsewhere(survey, timeline, files, careful)) return {};
    if (is_new_leader && files.front().tenure != leader.id()) {
      expired.retry_after = kNewLeaderTime;
      return {};
    }
    auto verified = files.front().kind == BackupFile::Kind::Mark
                        ? Result<void>()
                        : verify_base_at(repository, kept, cutoff, canceled);
    if (verified) {
      for (const BackupFile& file : files) expired.names.push_back(timeline.id.name_of(file));
    }
    if (verified || verified.error().code != ErrorCode::Corrupt) return verified;
    log::warning("backup: Keeping expired files, because a base is damaged",
                 {{"error", verified.error()}});
    expired.damage = verified.error().message + "; delete this damaged base";
    return {};
  };
  const bool is_inherited = !own.lineage.inherited_at(own.bases.front().last).is_zero();
  const Instant cutoff = is_inherited ? careful : now - retention;
  DK_TRY(expire(own, own.expired_files(cutoff), own, cutoff));
  for (const Timeline& earlier : survey.others) {
    if (!is_predecessor(earlier, own)) continue;
    if (own.lineage.began_at() < careful && own.base_at(cutoff) != nullptr) {
      DK_TRY(expire(earlier, earlier.files(), own, cutoff));
    } else {
      DK_TRY(expire(earlier, earlier.expired_files(careful), earlier, careful));
    }
  }
  const auto is_recent = [careful](const Timeline& other) { return other.end().time > careful; };
  if (survey.is_complete && !is_new_leader && std::ranges::none_of(survey.others, is_recent))
    add_writers_without_files(survey, careful, &expired.names);
  return expired;
}

}  // namespace dkron::archive
