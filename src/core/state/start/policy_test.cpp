// Every cell of the table of obstacles, and the tables of the manual that describe it.
#include "core/state/start/policy.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <sstream>

#include "lib/base/file.h"
#include "lib/base/test_source_path.h"

namespace dkron::state {
namespace {

using store::LedgerRow;
using Arrange = std::function<void(StartFacts&, StartRequest&)>;

constexpr Instant kDue = Instant::from_unix(1'800'000'000);

// The kinds of run at their launch, and then those that can wait for a slot.
const std::vector<std::pair<RunKind, bool>> kColumns = {
    {RunKind::Scheduled, false}, {RunKind::Queued, false},       {RunKind::Dependent, false},
    {RunKind::Resumed, false},   {RunKind::Manual, false},       {RunKind::Retry, false},
    {RunKind::Backfill, false},  {RunKind::BackfillStep, false}, {RunKind::Scheduled, true},
    {RunKind::Dependent, true},  {RunKind::Manual, true},        {RunKind::Retry, true},
    {RunKind::Backfill, true}};

void add_rival(StartFacts& facts, Concurrency policy) {
  facts.job.concurrency = policy;
  facts.rivals.taken.everywhere = Holder{"other", 7};
  facts.rivals.has_open_runs = true;
}

const std::map<std::string, Arrange> kSituations = {
    {"nothing", [](auto&, auto&) {}},
    {"takeover", [](auto& facts, auto&) { facts.scheduler.takeover_until = kDue; }},
    {"recalled time", [](auto& facts, auto&) { facts.job.recalled_until = kDue; }},
    {"recalled run", [](auto&, auto& run) { run.is_recalled = true; }},
    {"doubt",
     [](auto& facts, auto& run) {
       run.startable_at = facts.doubtful_until = facts.recovered_at = kDue;
     }},
    {"recovery pause", [](auto& facts, auto&) { facts.scheduler = {true, kDue + seconds(1)}; }},
    {"canceled", [](auto&, auto& run) { run.withdrawal = Withdrawal::BackfillCanceled; }},
    {"replaced", [](auto&, auto& run) { run.withdrawal = Withdrawal::Replaced; }},
    {"edited", [](auto&, auto& run) { run.withdrawal = Withdrawal::Edited; }},
    {"pause", [](auto& facts, auto&) { facts.scheduler.is_paused = true; }},
    {"skipping resume", [](auto& facts, auto&) { facts.scheduler.skipped_until = kDue; }},
    {"hold", [](auto& facts, auto&) { facts.job.has_hold = true; }},
    {"ended hold", [](auto& facts, auto&) { facts.job = {.has_hold = true, .held_until = kDue}; }},
    {"hold, awaited", [](auto& facts, auto& run) { facts.job.has_hold = run.is_awaited = true; }},
    {"parallel limit", [](auto&, auto& run) { run.is_at_parallel_limit = true; }},
    {"disabled", [](auto& facts, auto&) { facts.job.is_disabled = true; }},
    {"starts later", [](auto& facts, auto&) { facts.job.starts_at = kDue + seconds(1); }},
    {"expired", [](auto& facts, auto&) { facts.job.expires_at = kDue - seconds(1); }},
    {"policy skip",
     [](auto& facts, auto&) { facts.job = {.max_delay = seconds(5), .skips_missed = true}; }},
    {"past window", [](auto& facts, auto&) { facts.job.max_delay = seconds(59); }},
    {"end of window", [](auto& facts, auto&) { facts.job.max_delay = seconds(60); }},
    {"too many runs",
     [](auto& facts, auto&) { facts.job = {.has_pool = true, .open_runs = kWaitingJobRunsLimit}; }},
    {"own run",
     [](auto& facts, auto&) { facts.job = {.concurrency = Concurrency::Replace, .open_runs = 1}; }},
    {"own turn",
     [](auto& facts, auto&) {
       facts.job.concurrency = Concurrency::Queue;
       facts.rivals.queued = {{1, "", true}};
     }},
    {"turn of rival",
     [](auto& facts, auto&) {
       facts.job.concurrency = Concurrency::Forbid;
       facts.rivals.queued = {{1, "other", true}};
     }},
    {"rival, queue", [](auto& facts, auto&) { add_rival(facts, Concurrency::Queue); }},
    {"rival, forbid", [](auto& facts, auto&) { add_rival(facts, Concurrency::Forbid); }},
    {"own run, forbid",
     [](auto& facts, auto&) {
       add_rival(facts, Concurrency::Forbid);
       facts.rivals.taken.everywhere->job_name.clear();
     }},
    {"rival, catch-up",
     [](auto& facts, auto& run) {
       add_rival(facts, Concurrency::Forbid);
       run.is_catching_up = true;
     }},
    {"pipeline canceled", [](auto&, auto& run) { run.withdrawal = Withdrawal::PipelineCanceled; }},
    {"behind", [](auto&, auto& run) { run.is_behind_earlier_run = true; }},
    {"behind, catch-up",
     [](auto&, auto& run) { run.is_behind_earlier_run = run.is_catching_up = true; }},
    {"own run, catch-up",
     [](auto& facts, auto& run) {
       facts.job = {.concurrency = Concurrency::Replace, .open_runs = 1};
       run.is_catching_up = true;
     }},
    {"limit", [](auto& facts, auto&) { facts.job.is_at_active_limit = true; }},
    {"limit, queue",
     [](auto& facts, auto&) {
       facts.job = {.concurrency = Concurrency::Queue, .is_at_active_limit = true};
     }},
    {"limit, catch-up",
     [](auto& facts, auto& run) { facts.job.is_at_active_limit = run.is_catching_up = true; }},
    {"unmet need", [](auto&, auto& run) { run.needs = NeedsState::Unmet; }},
    {"overdue need", [](auto&, auto& run) { run.needs = NeedsState::Overdue; }},
    {"pool pause", [](auto& facts, auto&) { facts.is_pool_paused = true; }},
};

// For a run that is a minute late.
Verdict ask(const std::vector<std::string>& situations, RunKind kind, bool waits_for_slot,
            ClusterVersion version = kMaxClusterVersion) {
  StartFacts facts{version};
  StartRequest run{kind, kDue, kDue + seconds(60)};
  if (waits_for_slot) run.waiting_since = kDue;
  for (const std::string& name : situations) kSituations.at(name)(facts, run);
  return may_start(facts, run);
}

// One letter for each column: Wait, Queue, Skip, Refuse, or a dot if the run starts.
std::string row_of(const std::string& situation, ClusterVersion version = kMaxClusterVersion) {
  std::string letters;
  for (const auto& [kind, waits] : kColumns) {
    if (letters.size() == 8) letters += ' ';
    const Verdict verdict = ask({situation}, kind, waits, version);
    letters += ".WQSR"[static_cast<int>(verdict.action)];
    EXPECT_EQ(verdict.cause.empty(), verdict.starts()) << situation;
    const bool is_delayed = letters.back() == 'W' || letters.back() == 'Q';
    EXPECT_FALSE(is_delayed && verdict.awaited.empty()) << situation;
  }
  return letters;
}

TEST(StartPolicy, has_these_cells_now_and_at_cluster_version_9) {
  const std::map<std::string, std::pair<std::string, std::string>> expected = {
      {"nothing", {"........ .....", ""}},
      {"takeover", {".S...... SSS.S", ""}},
      {"recalled time", {"SS...... .....", ""}},
      {"recalled run", {"SSS....S .....", ""}},
      {"doubt", {"SSS..S.S SSSSS", "........ ....."}},
      {"recovery pause", {"RWW..WWW WWWWW", ""}},
      {"canceled", {".......S .....", ""}},
      {"replaced", {"........ SS...", ""}},
      {"edited", {"........ SS...", ""}},
      {"pause", {"RW....WW W...W", ""}},
      {"skipping resume", {"RS...... S....", ""}},
      {"hold", {"SSSRR.WS SS..W", "SSSRR.WS SS..."}},
      {"ended hold", {"......W. ....W", "......W. ....."}},
      {"hold, awaited", {"SSSRR.WS SS..S", "SSSRR.WS SS..."}},
      {"parallel limit", {"......WW .....", ""}},
      {"disabled", {"SSSR...S SS...", ""}},
      {"starts later", {"SSSR...S .....", "SSS....S ....."}},
      {"expired", {"SSSR...S .....", "SSS....S ....."}},
      {"policy skip", {".S...... S....", "........ ....."}},
      {"past window", {".S...... S....", "........ ....."}},
      {"end of window", {"........ .....", ""}},
      {"too many runs", {"SSSR...S .....", "SSS....S ....."}},
      {"own run", {"...R.... .....", ""}},
      {"own turn", {"WWWRR.WW .....", "......WW ....."}},
      {"turn of rival", {"QQQ.R.WW .....", "......WW ....."}},
      {"rival, queue", {"QQQ.R.WW .....", ""}},
      {"rival, forbid", {"QQQ.R.WW .....", "SSS.R.WW ....."}},
      {"own run, forbid", {"SSSRR.WW .....", "SSS.R.WW ....."}},
      {"rival, catch-up", {"WWWRR.WW .....", "WSS.R.WW ....."}},
      {"pipeline canceled", {"..S....S .....", "........ ....."}},
      {"behind", {"..S..... .....", "........ ....."}},
      {"behind, catch-up", {"..W....W .....", "........ ....."}},
      {"own run, catch-up", {".WW..... .....", "........ ....."}},
      {"limit", {"SS..R.W. .....", "........ ....."}},
      {"limit, queue", {"QQ..R.W. .....", "........ ....."}},
      {"limit, catch-up", {"WW..R.W. .....", "........ ....."}},
      {"unmet need", {"QW....W. .....", "........ ....."}},
      {"overdue need", {"SS....S. .....", "........ ....."}},
      {"pool pause", {"........ WWWWW", "........ ....."}}};
  ASSERT_EQ(expected.size(), kSituations.size());
  for (const auto& [situation, rows] : expected) {
    const auto& [now, before] = rows;
    EXPECT_EQ(row_of(situation), now) << situation;
    EXPECT_EQ(row_of(situation, 9), before.empty() ? now : before) << situation;
  }
}

TEST(StartPolicy, a_launch_waits_before_it_is_skipped_but_a_run_with_a_place_in_a_pool_does_not) {
  EXPECT_EQ(ask({"pause", "hold"}, RunKind::Queued, false).action, Verdict::Action::Wait);
  EXPECT_EQ(ask({"pause", "hold"}, RunKind::Scheduled, true).reason, LedgerRow::HELD);
  EXPECT_EQ(ask({"recalled time", "pause"}, RunKind::Scheduled, false).action,
            Verdict::Action::Refuse);
}

TEST(StartPolicy, a_hold_stops_a_run_whose_id_comes_from_a_clock_that_was_ahead) {
  const StartFacts facts{.job = {.has_hold = true, .held_until = kDue + hours(1)}};
  const Instant ahead = kDue + hours(9);
  EXPECT_EQ(may_start(facts, {RunKind::Manual, ahead, kDue}).reason, LedgerRow::HELD);
  EXPECT_EQ(may_start(facts, {RunKind::Scheduled, kDue, kDue, ahead}).reason, LedgerRow::HELD);
}

TEST(StartPolicy, a_run_that_has_started_on_one_node_continues_on_the_others) {
  for (const char* situation :
       {"hold", "disabled", "past window", "policy skip", "skipping resume", "edited"}) {
    for (const RunKind kind : {RunKind::Scheduled, RunKind::Backfill}) {
      StartFacts facts;
      StartRequest run{kind, kDue, kDue + seconds(60), kDue, true};
      kSituations.at(situation)(facts, run);
      EXPECT_TRUE(may_start(facts, run).starts()) << situation;
    }
  }
}

// ---- The manual

// The second cell of the row whose first cell starts with `first`.
std::string manual_cell(const std::string& section, const std::string& first) {
  std::istringstream text(
      read_file(source_path("docs/reference/waiting-rules.md"), 1 << 20).value());
  bool is_in_section = false;
  for (std::string line; std::getline(text, line);) {
    if (line.starts_with("## ")) is_in_section = line == "## " + section;
    if (is_in_section && line.starts_with("| " + first)) return line.substr(line.find(" | ") + 3);
  }
  ADD_FAILURE() << section << " has no row " << first;
  return "";
}

struct Statement {
  std::string section;
  std::string row;
  std::string words;  // Of its second cell.
  std::string situation;
  std::string letters;  // As row_of() gives them, with ? where the words say nothing.
};

TEST(StartPolicy, does_what_the_manual_says_about_holds_pauses_and_waiting_runs) {
  const std::vector<Statement> statements = {
      {"A hold", "Scheduled and dependent runs, incl", "Skipped", "hold", "SSS????? SS???"},
      {"A hold", "New manual runs", "Refused", "hold", "???RR??? ?????"},
      {"A hold", "A backfill, including", "Waits for the release", "hold", "??????W? ????W"},
      {"A hold", "Runs in progress, their", "Continue", "hold", "?????.?? ??..?"},
      {"A paused scheduler", "Scheduled runs that are queued or wait for a slot, and backfills",
       "Wait for the resume", "pause", "?W????WW W???W"},
      {"A paused scheduler", "Runs in progress, their", "Continue", "pause", "??.??.?? ?.?.?"},
      {"A paused scheduler", "Runs in progress, their",
       "retries, dependent jobs and all queued runs wait", "recovery pause", "?WW??W?? ?W?W?"},
      {"A paused scheduler", "Manual runs and", "Work as usual", "pause", "???..??? ??.??"},
      {"Waiting runs", "The job is disabled", "Scheduled and dependent runs are skipped",
       "disabled", "???????? SS..."},
      {"Waiting runs", "The job is [held]", "Scheduled and dependent runs are skipped", "hold",
       "???????? SS..?"},
      {"Waiting runs", "The job is [held]", "Backfill runs keep waiting", "hold", "???????? ????W"},
      {"Waiting runs", "The job's [missed-run window]", "Scheduled runs are skipped", "past window",
       "???????? S...."},
      {"Waiting runs", "`expires_at` passes", "It still starts", "expired", "???????? ....."},
      {"Waiting runs", "The scheduler is paused", "Scheduled and backfill runs keep waiting",
       "pause", "???????? W...W"},
      {"Waiting runs", "The scheduler is paused", "`--missed=skip` skips the scheduled ones",
       "skipping resume", "???????? S...."},
      {"Waiting runs", "The pool is paused", "It keeps waiting", "pool pause", "???????? WWWWW"},
      {"Waiting runs", "A recovery", "unless it [may have started]", "doubt", "???????? SSSSS"},
      {"Waiting runs", "A recovery", "After the takeover by a standby, only retries do", "takeover",
       "???????? SSS.S"}};
  for (const Statement& statement : statements) {
    SCOPED_TRACE(statement.section + ": " + statement.row);
    EXPECT_NE(manual_cell(statement.section, statement.row).find(statement.words),
              std::string::npos);
    std::string letters = row_of(statement.situation);
    for (std::size_t i = 0; i < letters.size(); ++i) {
      if (statement.letters.at(i) == '?') letters[i] = '?';
    }
    EXPECT_EQ(letters, statement.letters);
  }
}

}  // namespace
}  // namespace dkron::state
