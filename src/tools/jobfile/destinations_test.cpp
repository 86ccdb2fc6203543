#include "tools/jobfile/destinations.h"

#include "tools/jobfile/canonical.h"
#include "tools/jobfile/diff.h"
#include "tools/jobfile/test_support.h"

namespace dkron::jobfile {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// It has no jobs, and the destination "ops".
class ClusterWithDestination final : public ClusterView {
 public:
  Result<Stored<model::Job>> find_job(const std::string&) override { return {}; }
  Result<Stored<model::Calendar>> find_calendar(const std::string&) override { return {}; }
  Result<std::vector<model::Job>> list_set(const std::string&) override { return {}; }
  Result<Stored<store::Destination>> find_destination(const std::string& name) override {
    ++requests;
    if (!may_read) return Stored<store::Destination>{.is_unknown = true, .is_denied = true};
    return name == "ops" ? Stored<store::Destination>{ops.row} : Stored<store::Destination>();
  }
  Result<AddressComparison> compare_address(const alerts::DestinationRequest& request) override {
    if (!may_update) return AddressComparison{.refusal = "permission denied"};
    return AddressComparison{.differs = request.address->url() != ops.address->url()};
  }

  Plan plan(std::string_view files) {
    return make_plan(parse_valid(files), {.now = kTestNow}, executors, *this).value();
  }
  std::string diff(std::string_view files) {
    const Plan made = plan(files);
    EXPECT_THAT(made.errors, ElementsAre());
    return describe_plan(made, {executors, TimeZone::utc(), kTestNow});
  }

  alerts::DestinationRequest ops =
      parse_valid("{kind: destination, name: ops, url: 'https://ntfy.sh/old'}")
          .destinations.at(0)
          .request;
  bool may_read = true;
  bool may_update = true;
  int requests = 0;
  executor::Registry executors;
};

TEST(DestinationFiles, an_export_has_every_setting_but_no_address) {
  const Definitions read = parse_valid(
      "{kind: Destination, name: ops, url: 'https://example.com/private', jobs: ['*', '!a'], "
      "events: [owed], min_severity: error, remind_after: 4h, template: '{}', disabled: yes}");
  const store::Destination& row = read.destinations.at(0).request.row;
  for (const bool as_json : {false, true}) {
    const std::string text = write_job_file({{canonical_destination(row)}}, as_json);
    EXPECT_THAT(text, Not(HasSubstr("example.com")));
    EXPECT_EQ(parse_valid(text).destinations.at(0).request.row.SerializeAsString(),
              row.SerializeAsString());
  }
}

TEST(DestinationFiles, an_export_omits_defaults_but_keeps_an_empty_list_of_jobs) {
  const auto exported = [](const std::string& jobs) {
    const auto read = parse_valid("{kind: destination, name: a, format: slack, " + jobs + "}");
    return write_job_file({{canonical_destination(read.destinations.at(0).request.row)}}, false);
  };
  EXPECT_EQ(exported("jobs: ['*']"), "---\nkind: destination\nname: a\nformat: slack\n");
  EXPECT_THAT(exported("jobs: []"), HasSubstr("jobs: []\n"));
}

TEST(DestinationFiles, errors_name_the_line_and_do_not_quote_the_address) {
  const Definitions read = parse_definitions("a.yaml",
                                             "- {kind: destination}\n"
                                             "- {kind: destination, name: a, uri: private}\n"
                                             "- {kind: destination, name: b, url: private}\n",
                                             kTestNow);
  EXPECT_THAT(read.errors, ElementsAre("a.yaml:1: a destination needs a name",
                                       HasSubstr("a.yaml:2: destination a: unknown field \"uri\""),
                                       HasSubstr("a.yaml:3: destination b: url must be")));
  EXPECT_THAT(read.errors, testing::Each(Not(HasSubstr("private"))));
}

TEST(DestinationFiles, without_an_address_the_stored_address_and_format_stay) {
  ClusterWithDestination cluster;
  EXPECT_EQ(cluster.diff("{kind: destination, name: ops}"), "");
  EXPECT_EQ(cluster.diff("{kind: destination, name: ops, remind_after: 4h}"),
            "~ update destination ops (a.yaml)\n  + remind_after: \"4h\"\n");
  EXPECT_THAT(cluster.plan("{kind: destination, name: ops, format: slack}").errors,
              ElementsAre(HasSubstr("its format is ntfy")));
  EXPECT_THAT(cluster.plan("{kind: destination, name: ops, template: x}").errors,
              ElementsAre(HasSubstr("template requires the format webhook")));
}

TEST(DestinationFiles, a_new_destination_needs_an_address_but_validation_does_not) {
  ClusterWithDestination cluster;
  const std::string_view file = "{kind: destination, name: new}";
  EXPECT_THAT(cluster.plan(file).errors, ElementsAre(HasSubstr("`dkron notify add new URL`")));
  const Plan offline = make_offline_plan(parse_valid(file), kTestNow, cluster.executors);
  EXPECT_THAT(offline.errors, ElementsAre());
  EXPECT_THAT(offline.warnings, ElementsAre());
}

TEST(DestinationFiles, an_address_is_hidden_and_is_sent_only_if_it_differs) {
  ClusterWithDestination cluster;
  EXPECT_EQ(cluster.diff("{kind: destination, name: ops, url: 'https://ntfy.sh/old'}"), "");
  EXPECT_EQ(cluster.diff("{kind: destination, name: ops, url: 'https://ntfy.sh/new'}"),
            "~ update destination ops (a.yaml)\n  ~ address: (hidden)\n");
  EXPECT_EQ(cluster.diff("{kind: destination, name: b, url: 'https://ntfy.sh/new', key: k}"),
            "+ create destination b (a.yaml)\n  + format: \"ntfy\"\n  + address: (hidden)\n");
  const Plan plan =
      cluster.plan("{kind: destination, name: ops, url: 'https://ntfy.sh/old', disabled: true}");
  EXPECT_EQ(plan.count(Action::Update), 1U);
  EXPECT_THAT(destination_request_body(plan.destinations.at(0).after), Not(HasSubstr("url")));
}

TEST(DestinationFiles, a_step_says_why_it_was_not_compared) {
  ClusterWithDestination cluster;
  const std::string_view file = "{kind: destination, name: ops, url: 'https://ntfy.sh/old'}";
  cluster.may_update = false;
  EXPECT_THAT(cluster.plan(file).destinations.at(0).why_not_compared,
              HasSubstr("permission denied"));
  cluster.may_read = false;
  EXPECT_THAT(cluster.plan(file).destinations.at(0).why_not_compared,
              HasSubstr("/v1/destinations/ops"));
}

TEST(DestinationFiles, a_job_is_warned_about_a_destination_that_will_not_exist) {
  ClusterWithDestination cluster;
  cluster.plan("{name: a, schedule: '@daily'}");
  EXPECT_EQ(cluster.requests, 0);
  const Plan plan = cluster.plan(
      "[{name: a, schedule: '@daily', notify: [ops, new, typo]},"
      " {kind: destination, name: new, url: a@example.com}]");
  EXPECT_THAT(plan.errors, ElementsAre());
  EXPECT_THAT(plan.file_warnings, ElementsAre(HasSubstr("destination typo is neither")));
}

}  // namespace
}  // namespace dkron::jobfile
