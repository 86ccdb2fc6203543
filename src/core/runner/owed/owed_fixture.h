// A leader whose job "a" is due every 10 seconds, and the work that it owes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/runner/pipeline_fixture.h"
#include "core/state/owed/owed_rows.h"

namespace dkron::runner::testing_support {

class OwedFixture : public PipelineFixture {
 protected:
  using PipelineFixture::PipelineFixture;

  void each(const std::string& fields = "") { latest("must_succeed: 'each' " + fields); }
  void latest(const std::string& fields = "") { save("a", fields, 10, "@every 10s"); }
  void pass_without_leader(std::int64_t second) {
    step_down();
    leader_.loop.pass(at(kStart + second) - leader_.clock.wall());
    fail_over();
  }
  void pass_second() { pass_until(leader_.clock.wall().unix_seconds() - kStart + 1); }
  void pass_on_hold(std::int64_t second) {
    hold("a");
    pass_until(second);
    release("a");
  }
  void toggle(const std::string& name) {
    apply<store::ToggleJobCommand>(state::Kind::ToggleJob,
                                   "name: '" + name + "' overdue <schedule_revision: " +
                                       std::to_string(bench_.definition(name).schedule_revision()) +
                                       ">");
  }

  static std::string nanos(std::int64_t second) {
    return std::to_string(at(kStart + second).unix_nanos());
  }
  std::string uid_text() const { return "uid: " + std::to_string(bench_.state("a").uid()) + " "; }
  std::vector<state::OwedEntry> entries() const {
    const std::string prefix = state::owed_rows_of(bench_.state("a").uid());
    return state::list_messages<state::OwedEntry>(bench_.store.reader(), prefix).value();
  }
  // "FIRST+COUNT CAUSE" for each entry.
  std::string owed() const {
    std::string text;
    for (const state::OwedEntry& entry : entries()) {
      text += (text.empty() ? "" : ", ") + std::to_string(entry.first() / 1'000'000'000 - kStart) +
              "+" + std::to_string(entry.count()) + " " + std::string(state::cause_name(entry));
    }
    return text;
  }
  void change_owed(const std::string& fields, std::int64_t first = 0, std::int64_t last = 9'999) {
    std::string text = uid_text() + "by: 'ann' " + fields;
    for (const std::string kind : {"TIMES", "MANUAL", "LATEST"})
      text += " ranges <kind: " + kind + " first: " + nanos(first) + " last: " + nanos(last) + ">";
    apply<store::ChangeOwedCommand>(state::Kind::ChangeOwed, text);
  }
  void finish_owed() {
    change_owed("action: FINISH");
    pass_second();
  }
  template <class Command>
  ErrorCode try_apply(state::Kind kind, const std::string& text) {
    Command command;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(uid_text() + text, &command));
    model::set_time(command.mutable_now(), leader_.clock.wall());
    const ErrorCode code = bench_.apply(kind, command).code;
    pass_second();
    return code;
  }
  ErrorCode mark(std::int64_t second, const std::string& fields = "") {
    return try_apply<store::MarkTimeCommand>(
        state::Kind::MarkTime, "by: 'ann' reason: 'x' time: " + nanos(second) + " " + fields);
  }
  ErrorCode backfill_time(std::int64_t second, const std::string& request = "") {
    const auto previous =
        bench_.row<store::Backfill>(store::keys::backfill(bench_.state("a").uid()));
    return try_apply<store::StartBackfillCommand>(
        state::Kind::StartBackfill,
        "name: 'a' previous_id: " + std::to_string(previous ? previous->id() : 0) +
            " request <parallel: 1 " + request + "> times <steps_ns: " + nanos(second) + ">");
  }
  const model::PipelineContext& last_context() const {
    return *leader_.nodes.dispatched.back().pipeline;
  }
};

}  // namespace dkron::runner::testing_support
