#include "core/state/cluster/announced_findings.h"

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

store::AnnounceFindingsCommand announcing(const std::string& key, bool is_cleared,
                                          const std::string& text = "text") {
  store::AnnounceFindingsCommand command;
  FindingUpdate& update = *command.add_updates();
  update.mutable_finding()->set_key(key);
  update.set_is_cleared(is_cleared);
  update.set_text(text);
  return command;
}

TEST(AnnouncedFindings, only_a_change_with_a_text_is_sent) {
  testing_support::Bench bench;
  const auto sent_by = [&bench](const store::AnnounceFindingsCommand& command) {
    EXPECT_EQ(bench.apply(Kind::AnnounceFindings, command).code, ErrorCode::Ok);
    std::string events;
    for (const Alert& alert : bench.changes_of<Alert>()) events += to_string(alert.news);
    return events;
  };
  EXPECT_EQ(sent_by(announcing("b", false)), "finding");
  EXPECT_EQ(sent_by(announcing("a", false, "")), "");
  EXPECT_EQ(sent_by(announcing("b", false)), "");
  EXPECT_EQ(sent_by(announcing("a", true)), "finding_cleared");
  EXPECT_EQ(sent_by(announcing("a", true)), "");
}

TEST(AnnouncedFindings, a_refused_command_sends_nothing) {
  testing_support::Bench bench;
  auto command = announcing("a", false);
  command.MergeFrom(announcing("b", false, std::string(kFindingUpdateLimitBytes, 'x')));
  testing_support::refused(bench, Kind::AnnounceFindings, command);
}

}  // namespace
}  // namespace dkron::state
