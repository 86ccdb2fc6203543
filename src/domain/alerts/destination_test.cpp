#include "domain/alerts/destination.h"

#include <gmock/gmock.h>

#include "domain/alerts/destination_json.h"
#include "domain/alerts/silence.h"

namespace dkron::alerts {
namespace {

using testing::HasSubstr;

Destination destination_with(const std::string& fields) {
  const std::string json = R"({"url": "https://example.com/hook")" + fields + "}";
  return Destination::parse(parse_destination("ops", json).value().row).value();
}

std::string error_of(const std::string& json) {
  const auto request = parse_destination("ops", json);
  return request ? "" : request.error().message;
}

auth::Grant grant_with(const std::string& rules) {
  auth::Principal principal{.kind = auth::Principal::Kind::Token, .name = "team"};
  principal.policies = {std::make_shared<auth::Policy>(auth::parse_policy(rules).value())};
  return auth::Grant(std::make_shared<auth::Principal>(std::move(principal)));
}

TEST(Destination, refuses_a_placeholder) {
  EXPECT_THAT(error_of(R"({"format": "pagerduty", "key": "${PAGER_KEY}"})"),
              HasSubstr("key contains a placeholder"));
  EXPECT_THAT(error_of(R"({"url": "https://example.com/{{ hook }}"})"),
              HasSubstr("url contains a placeholder"));
  EXPECT_EQ(error_of(R"({"url": "https://example.com/$hook"})"), "");
}

TEST(Destination, gets_all_that_needs_attention_by_default_and_nothing_else) {
  const Destination all = destination_with("");
  EXPECT_EQ(all.describe(), "owed work, deadlines and cluster problems, for all jobs");
  EXPECT_TRUE(all.wants({"a"}, Event::Job, Severity::Warning));
  EXPECT_TRUE(all.wants({}, Event::Cluster, Severity::Warning));
  EXPECT_FALSE(all.wants({}, Event::Cluster, Severity::Info));
  EXPECT_FALSE(all.wants({"a"}, Event::Success));
}

TEST(Destination, for_some_jobs_it_gets_no_cluster_problems) {
  const Destination team = destination_with(R"(, "jobs": ["billing-*", "!billing-test"])");
  EXPECT_FALSE(team.wants({}, Event::Cluster));
  EXPECT_TRUE(team.wants({"billing-run"}, Event::Owed));
  EXPECT_FALSE(team.wants({"billing-test"}, Event::Owed));
  EXPECT_FALSE(team.wants({"web"}, Event::Owed));
  EXPECT_TRUE(team.wants({"web", {"ops"}}, Event::Owed));
}

TEST(Destination, a_quiet_job_reaches_only_those_that_it_names) {
  model::Job job;
  job.name = "a";
  job.notify_on = {"none"};
  EXPECT_FALSE(destination_with("").covers(audience_of(job)));
  job.notify = {"ops"};
  EXPECT_TRUE(destination_with("").covers(audience_of(job)));
}

TEST(Destination, bad_input_is_named_without_its_secrets) {
  EXPECT_THAT(error_of(R"({"url": "ftp://secret"})"), testing::Not(HasSubstr("secret")));
  EXPECT_THAT(error_of(R"({"format": "pagerduty", "url": "https://a/"})"), HasSubstr("key"));
  EXPECT_THAT(error_of(R"({"format": "ntfy", "url": "https://a"})"), HasSubstr("topic"));
  EXPECT_THAT(error_of(R"({"format": "slack", "template": "x"})"), HasSubstr("webhook"));
  EXPECT_THAT(error_of(R"({"format": "alertmanager", "events": ["late"]})"), HasSubstr("only"));
  EXPECT_THAT(error_of(R"({"jobs": ["!a"]})"), HasSubstr("only excludes"));
  EXPECT_THAT(error_of(R"({"event": []})"), HasSubstr("unknown field"));
  EXPECT_THAT(error_of(R"({"key": "k"})"), HasSubstr("requires url"));
}

TEST(Address, the_format_follows_from_a_known_url) {
  for (const auto& [url, format] : std::vector<std::pair<std::string, Format>>{
           {"https://hooks.slack.com/services/T/B/x", Format::Slack},
           {"https://discord.com/api/webhooks/1/x", Format::Discord},
           {"https://chat.example.com/hooks/" + std::string(26, 'a'), Format::Mattermost},
           {"https://prod-1.westus.logic.azure.com:443/workflows/x?sig=y", Format::Teams},
           {"https://ntfy.sh/topic", Format::Ntfy},
           {"https://events.eu.pagerduty.com/v2/enqueue", Format::PagerDuty},
           {"http://monitor:9093", Format::Alertmanager},
           {"ops@example.com, dev@example.com", Format::Email},
           {"https://example.com/?next=https://ntfy.sh/topic", Format::Webhook}})
    EXPECT_EQ(detect_format(url), format) << url;
}

TEST(Address, is_encrypted_for_its_own_destination) {
  const auto keys = secrets::Keyring::parse(std::string(43, 'A') + "=").value();
  auto request = parse_destination("ops", R"({"url": "https://u:pw@a/path?token=t"})").value();
  set_address(keys, *request.address, &request.row);
  EXPECT_EQ(request.row.target(), "https://a");
  EXPECT_THAT(request.row.SerializeAsString(), testing::Not(HasSubstr("token")));
  EXPECT_EQ(open_address(keys, request.row).value().url(), "https://u:pw@a/path?token=t");
  EXPECT_FALSE(open_address({}, request.row));
  request.row.set_name("other");
  EXPECT_FALSE(open_address(keys, request.row));
}

TEST(JobSelector, a_team_may_select_only_its_own_jobs) {
  const auto team = grant_with(R"({"job": {"{billing,tax}-*": {"capabilities": ["logs"]}}})");
  const auto is_allowed = [&team](const std::string& pattern) {
    return JobSelector::parse({pattern})->check_allowed(team, auth::Capability::Logs).has_value();
  };
  for (const char* own : {"billing-*", "tax-2?", "tax-run", "{tax,billing}-*-eu"})
    EXPECT_TRUE(is_allowed(own)) << own;
  for (const char* other : {"*", "billing*", "*-run", "{tax,web}-*", "web"})
    EXPECT_FALSE(is_allowed(other)) << other;
}

TEST(SilenceSet, mutes_its_selection_until_it_ends) {
  store::Silences stored;
  stored.add_list()->add_jobs("db-*");
  stored.mutable_list(0)->set_until_ns(Instant::from_unix(100).unix_nanos());
  const SilenceSet during(stored, Instant::from_unix(99));
  EXPECT_TRUE(during.mutes("db-dump"));
  EXPECT_FALSE(during.mutes("web") || during.mutes(""));
  EXPECT_FALSE(SilenceSet(stored, Instant::from_unix(100)).mutes("db-dump"));
}

}  // namespace
}  // namespace dkron::alerts
