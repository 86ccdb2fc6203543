// The names of the files in a continuous backup (docs/internals/formats.md). Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/base/time.h"

namespace dkron::archive {

// Times are stored in milliseconds, rounded up so that nothing seems earlier than it was.
std::uint64_t to_time_mark(Instant time);
Instant from_time_mark(std::uint64_t mark);

// The index and history checksum that the state had at some time.
struct LogPosition {
  std::uint64_t index = 0;
  std::uint64_t history = 0;
  Instant time{};
};

// The part of a history checksum that a name has. 0 is unknown, and fits any other.
using Link = std::uint32_t;
inline Link link_of(const LogPosition& position) {
  return static_cast<Link>(position.history);
}
inline bool links_fit(Link one, Link other) {
  return one == other || one == 0 || other == 0;
}

struct BackupFile {
  enum class Kind : std::uint8_t { Base, Segment, Gap, Mark };
  Kind kind = Kind::Base;
  std::uint64_t first = 0;  // For a base or a mark, equal to `last`.
  std::uint64_t last = 0;
  Instant time{};            // When the state was at `last`.
  std::uint64_t tenure = 0;  // 0: the file has format 1, whose names have no links.
  Link before = 0;
  Link after = 0;

  static BackupFile at(Kind kind, std::uint64_t tenure, const LogPosition& position);
  static BackupFile between(Kind kind, std::uint64_t tenure, const LogPosition& start,
                            const LogPosition& end);
  static std::optional<BackupFile> parse(const std::string& name);
};

// The folder of one cluster in one recovery epoch.
struct TimelineId {
  std::uint64_t cluster_id = 0;
  std::uint64_t epoch = 0;

  std::string name() const;
  std::string name_of(const BackupFile& file) const;
  auto operator<=>(const TimelineId&) const = default;
};

// A leader that writes, or wrote, to a folder.
struct WriterId {
  TimelineId folder;
  std::uint64_t tenure = 0;

  std::string name() const;
  // The two copies of its lineage. The announcement is where a short listing finds it.
  std::string announcement() const { return name() + ".writer"; }
  std::string lineage_file() const { return folder.name() + "/" + announcement(); }
  // Accepts the name of a folder too, as that of its tenure 0.
  static std::optional<WriterId> parse(const std::string& name);
  auto operator<=>(const WriterId&) const = default;
};

}  // namespace dkron::archive
