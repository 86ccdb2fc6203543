#include "core/archive/continuous/backup_file.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>

#include "lib/base/assert.h"

namespace dkron::archive {
namespace {

constexpr std::array<std::string_view, 4> kBackupExtensions{"base", "segment", "gap", "mark"};

}  // namespace

std::uint64_t to_time_mark(Instant time) {
  return static_cast<std::uint64_t>(time.unix_seconds() * 1000 +
                                    (time.nanos() + 999'999) / 1'000'000);
}

Instant from_time_mark(std::uint64_t mark) {
  return Instant::nearest(static_cast<std::int64_t>(mark / 1000),
                          static_cast<std::int64_t>(mark % 1000) * 1'000'000);
}

BackupFile BackupFile::at(Kind kind, std::uint64_t tenure, const LogPosition& position) {
  const Instant time = from_time_mark(to_time_mark(position.time));
  return {kind, position.index, position.index, time, tenure, link_of(position), link_of(position)};
}

BackupFile BackupFile::between(Kind kind, std::uint64_t tenure, const LogPosition& start,
                               const LogPosition& end) {
  DK_ASSERT(start.index < end.index);
  BackupFile file = at(kind, tenure, end);
  file.first = start.index + 1;
  file.before = link_of(start);
  return file;
}

std::optional<BackupFile> BackupFile::parse(const std::string& name) {
  static const RE2 kName(R"((\d{12,19})-(\d{12,19})-(\d+)(-[-0-9a-f]+)?\.(\w+))");
  static const RE2 kOrigin(R"(-(\w{16})-(\w{8})-(\w{8}))");
  BackupFile file;
  std::uint64_t time = 0;
  std::string origin, extension;
  if (!RE2::FullMatch(name, kName, &file.first, &file.last, &time, &origin, &extension))
    return std::nullopt;
  if (!origin.empty() && !RE2::FullMatch(origin, kOrigin, RE2::Hex(&file.tenure),
                                         RE2::Hex(&file.before), RE2::Hex(&file.after)))
    return std::nullopt;
  const auto* const kind = std::ranges::find(kBackupExtensions, extension);
  if (kind == kBackupExtensions.end()) return std::nullopt;
  file.kind = static_cast<Kind>(kind - kBackupExtensions.begin());
  file.time = from_time_mark(time);
  return file;
}

std::string TimelineId::name() const {
  return fmt::format("{}-{}", cluster_id, epoch);
}

// Format 1 has a single mark, which it replaces.
std::string TimelineId::name_of(const BackupFile& file) const {
  if (file.tenure == 0 && file.kind == BackupFile::Kind::Mark) return name() + "/head";
  const std::string origin = file.tenure == 0 ? ""
                                              : fmt::format("-{:016x}-{:08x}-{:08x}", file.tenure,
                                                            file.before, file.after);
  return fmt::format("{}/{:012}-{:012}-{}{}.{}", name(), file.first, file.last,
                     to_time_mark(file.time), origin,
                     kBackupExtensions.at(static_cast<std::size_t>(file.kind)));
}

std::string WriterId::name() const {
  return fmt::format("{}-{:016x}", folder.name(), tenure);
}

std::optional<WriterId> WriterId::parse(const std::string& name) {
  static const RE2 kFolder(R"((\d+)-(\d+))");
  static const RE2 kWriter(R"((\d+)-(\d+)-([0-9a-f]{16})(?:\.writer)?)");
  WriterId id;
  auto& [cluster, epoch] = id.folder;
  const bool is_valid = RE2::FullMatch(name, kFolder, &cluster, &epoch) ||
                        RE2::FullMatch(name, kWriter, &cluster, &epoch, RE2::Hex(&id.tenure));
  return is_valid ? std::optional(id) : std::nullopt;
}

}  // namespace dkron::archive
