// BackupReport: what the continuous backup adds to a survivor's data. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "coordination/recover/outlook.h"

namespace dkron::recover {

struct BackupReport {
  static constexpr std::size_t kChangesLimit = 1'000;

  std::string location{};  // Empty: the server has no continuous backup.
  std::string problem{};   // Why changes that the backup may have are left out.

  // The rest is set only if it adds entries.
  std::uint64_t entries = 0;
  std::uint64_t first_index = 0;  // The first at which it differs from the survivor's log.
  std::uint64_t last_index = 0;
  std::uint64_t history = 0;  // The checksum of all entries up to the last one.
  Instant until{};
  std::uint64_t replaced_entries = 0;  // Of the survivor. They were never committed.
  std::vector<std::string> changes{};  // By users, oldest first.
  std::uint64_t changes_total = 0;

  bool is_newer() const { return entries > 0; }
};

boost::json::value to_value(const BackupReport& report);
// Null gives a report without a location.
Result<BackupReport> parse_backup_report(const boost::json::value& value);

// One line for the operator, which starts with the location.
std::string describe(const BackupReport& report);

}  // namespace dkron::recover
