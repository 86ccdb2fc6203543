// The manual, the web UI and the Prometheus rules follow the table of reasons. DKRON_UPDATE=1
// rewrites their tables.
#include "core/state/reasons.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <set>

#include "lib/base/file.h"
#include "lib/base/test_source_path.h"

namespace dkron::state {
namespace {

std::string manual_reason_table() {
  std::string table =
      "| `reason` | The time did not run, or not at once, because | Sets `last_missed` | Event |\n"
      "|---|---|---|---|\n";
  for (const ReasonRow& row : all_reasons().subspan(1)) {
    const std::string_view event = has_trait(row.reason, kNotifies | kHasOwnAlert) ? "`missed`"
                                   : has_trait(row.reason, kRecordsFailure)        ? "`failure`"
                                                                                   : "";
    table += fmt::format("| `{}` | {} | {} | {} |\n", row.name, row.sentence,
                         has_trait(row.reason, kMarksJob) ? "Yes" : "", event);
  }
  return "\n" + table + "\n";
}

std::string web_reason_table() {
  std::string table;
  for (const ReasonRow& row : all_reasons().subspan(1)) {
    table += fmt::format(
        "  \"{}\": {{\n    title: \"{}\",\n    sentence: \"{}\",\n    awaited: \"{}\",\n"
        "    advice: \"{}\",\n    marksJob: {},\n    mayHaveRun: {},\n  }},\n",
        row.name, row.title, row.sentence, row.awaited, row.advice,
        has_trait(row.reason, kMarksJob), may_have_run(row.reason));
  }
  return "// prettier-ignore\nexport const REASON_TABLE: Record<string, ReasonRow> = {\n" + table +
         "};\n";
}

// `expected` belongs between the lines that hold the two marks.
void expect_generated(const std::string& file, const std::string& expected) {
  std::string text = read_file(source_path(file), 1 << 20).value();
  const std::size_t first_mark = text.find("Generated from src/core/state/reasons.cpp");
  const std::size_t last_mark = text.find("End of the generated table");
  ASSERT_LT(first_mark, last_mark);
  ASSERT_NE(last_mark, std::string::npos);
  const std::size_t begin = text.find('\n', first_mark) + 1;
  const std::size_t length = text.rfind('\n', last_mark) + 1 - begin;
  if (std::getenv("DKRON_UPDATE") != nullptr) {  // NOLINT(concurrency-mt-unsafe)
    std::ofstream(source_path(file)) << text.replace(begin, length, expected);
    return;
  }
  EXPECT_EQ(text.substr(begin, length), expected) << "Run this test with DKRON_UPDATE=1.";
}

TEST(Reasons, the_manual_has_the_table) {
  expect_generated("docs/reference/scheduling-rules.md", manual_reason_table());
}

TEST(Reasons, the_web_ui_has_the_table) {
  expect_generated("ui/src/lib/reason-table.ts", web_reason_table());
}

TEST(Reasons, the_prometheus_rule_has_those_that_mark_a_job) {
  std::string names;
  for (const ReasonRow& row : all_reasons()) {
    if (has_trait(row.reason, kMarksJob)) names.append(names.empty() ? "" : "|").append(row.name);
  }
  expect_generated("deploy/monitoring/alerts.yml", "            reason=~\"" + names + "\"\n");
}

TEST(Reasons, each_has_its_own_name_and_its_words) {
  std::set<std::string_view> names;
  for (const ReasonRow& row : all_reasons().subspan(1)) {
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    EXPECT_FALSE(row.name.empty() || row.title.empty() || row.sentence.empty()) << row.reason;
    EXPECT_TRUE(!has_trait(row.reason, kStillWaits) || !row.awaited.empty()) << row.name;
  }
}

TEST(Reasons, a_time_that_marks_its_job_is_notified_and_was_not_intended) {
  for (const ReasonRow& row : all_reasons()) {
    if (!has_trait(row.reason, kMarksJob)) continue;
    EXPECT_TRUE(has_trait(row.reason, kNotifies | kHasOwnAlert | kRecordsFailure)) << row.name;
    EXPECT_FALSE(is_intended(row.reason)) << row.name;
  }
}

TEST(Reasons, one_of_a_later_release_has_no_name_and_no_traits) {
  const auto later = static_cast<store::LedgerRow::Reason>(store::LedgerRow::Reason_ARRAYSIZE);
  EXPECT_EQ(reason_name(later), "");
  EXPECT_FALSE(has_trait(later, ~0U));
}

TEST(Reasons, a_wait_names_its_pool) {
  EXPECT_EQ(awaited_text(store::LedgerRow::POOL_FULL, "db"), "a slot in pool db");
  EXPECT_EQ(awaited_text(store::LedgerRow::POOL_FULL, ""), "a slot");
  EXPECT_EQ(awaited_text(store::LedgerRow::POOL_PAUSED, "db"), "the paused pool db to be resumed");
  EXPECT_EQ(awaited_text(store::LedgerRow::NO_TARGET, "db"), "a matching node");
}

}  // namespace
}  // namespace dkron::state
