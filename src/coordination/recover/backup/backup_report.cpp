#include "coordination/recover/backup/backup_report.h"

#include "coordination/recover/json_members.h"
#include "lib/base/try.h"

namespace dkron::recover {

json::value to_value(const BackupReport& report) {
  return {{"location", report.location},
          {"problem", report.problem},
          {"entries", report.entries},
          {"first_index", report.first_index},
          {"last_index", report.last_index},
          {"history", std::to_string(report.history)},
          {"until", format_rfc3339(report.until)},
          {"replaced_entries", report.replaced_entries},
          {"changes", json::value_from(report.changes)},
          {"changes_total", report.changes_total}};
}

Result<BackupReport> parse_backup_report(const json::value& value) {
  if (value.is_null()) return BackupReport();
  Members fields(value);
  BackupReport report{.location = fields.text("location"),
                      .problem = fields.text("problem"),
                      .entries = fields.number("entries"),
                      .first_index = fields.number("first_index"),
                      .last_index = fields.number("last_index"),
                      .history = fields.big_number("history"),
                      .until = parse_rfc3339(fields.text("until")).value_or(Instant()),
                      .replaced_entries = fields.number("replaced_entries"),
                      .changes_total = fields.number("changes_total")};
  if (auto changes = json::try_value_to<std::vector<std::string>>(fields.value("changes")))
    report.changes = std::move(*changes);
  DK_TRY(fields.result());
  return report;
}

std::string describe(const BackupReport& report) {
  if (!report.is_newer())
    return report.location + (report.problem.empty() ? " has nothing newer" : " is not used");
  return report.location + " adds " + std::to_string(report.entries) +
         (report.entries == 1 ? " entry" : " entries") + ", up to index " +
         std::to_string(report.last_index) + " at " + format_rfc3339(report.until.floor_seconds());
}

}  // namespace dkron::recover
