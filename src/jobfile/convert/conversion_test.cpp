#include "jobfile/convert/conversion.h"

#include "base/base64.h"
#include "jobfile/convert/unit_syntax.h"
#include "jobfile/test_support.h"
#include "jobfile/tree.h"

namespace dkron::jobfile {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

class Convert : public testing::Test {
 protected:
  model::Job job(std::size_t index) const {
    return parse_valid(write_job_file(conversion.entries(), false)).jobs.at(index).job;
  }
  std::string setting(std::size_t index, const std::string& key) const {
    return job(index).executor_config.value()[key];
  }

  executor::Registry executors;
  Conversion conversion{{}, executors, kTestNow};
};

TEST_F(Convert, a_user_crontab_with_variables_and_input) {
  convert_crontab(
      {"tab",
       "\xef\xbb\xbf# nightly\r\nMAILTO=ops@example.com, root\r\nCRON_TZ = 'Asia/Tokyo'\r\n"
       "A=\"x, y\"\r\n30 2 * * MON-fri\tcd /srv && nice ./Back_up.sh +\\%F%one%two\r\n"
       "MAILTO=\"\"\r\nSHELL=/bin/bash\r\n@hourly B=1 back_up 'it'\r\n"
       "@reboot x\r\n61 * * * * x\r\n0 0 * * *\r\n0 0 0 * * * x\r\n"},
      &conversion);
  EXPECT_EQ(to_yaml(canonical_job(job(0))), R"(name: back_up
schedule: "0 30 2 * * mon-fri"
timezone: Asia/Tokyo
dst_policy: run_once_after_gap
tags:
  role: dkron:1
executor: shell
executor_config:
  command: cd /srv && nice ./Back_up.sh +%F
  env: '{"A":"x, y"}'
  payload: )" + encode_base64("one\ntwo\n") + R"(
  shell: "true"
owner_email: ops@example.com
notify_on:
  - failure
)");
  EXPECT_EQ(job(1).name, "back_up-2");
  EXPECT_EQ(job(1).owner_email, "");
  EXPECT_EQ(setting(1, "command"), R"(exec /bin/bash -c 'B=1 back_up '\''it'\''')");
  EXPECT_THAT(conversion.warnings(), Contains(HasSubstr("tab:2: MAILTO: \"root\"")));
  EXPECT_THAT(conversion.errors(),
              ElementsAre(HasSubstr("tab:9: not converted: @reboot"), HasSubstr("tab:10"),
                          HasSubstr("tab:11"), HasSubstr("not six")));
}

TEST_F(Convert, a_system_crontab_is_recognized_by_its_path_or_by_root) {
  convert_crontab({"/etc/cron.d/a", "@daily www-data a\n@daily /bin/b c\n"}, &conversion);
  convert_crontab({"-", "0 0 * * * root b\n"}, &conversion);
  EXPECT_EQ(setting(0, "su") + setting(1, "su"), "www-dataroot");
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("is not a user")));
}

TEST_F(Convert, both_day_fields_combine_as_in_cron) {
  convert_crontab({"tab", "0 0 13 * 5 a\n0 0 1-31 * 5 b\n0 0 1-7 * */7 c\n0 0 */2 * 1 d\n"},
                  &conversion);
  EXPECT_EQ(job(0).schedule, "0 0 0 13 * fri");
  EXPECT_EQ(job(1).schedule, "0 0 0 * * *");
  EXPECT_EQ(job(2).schedule, "0 0 0 * * sun#1");
  EXPECT_EQ(job(3).schedule, "0 0 0 1-31/2 * *");
  EXPECT_THAT(job(3).only_on, ElementsAre("every-mon"));
}

TEST_F(Convert, the_output_of_systemctl_cat) {
  convert_systemd({{"-", R"(# /etc/systemd/system/dump@db.timer
[Timer]
OnCalendar=hourly
OnBootSec=5min
Persistent=yes
RandomizedDelaySec=1h 30min
# /etc/systemd/system/dump@db.timer.d/override.conf
[Timer]
OnCalendar=
OnCalendar=Fri *-*~7/1 2:00 UTC
OnUnitActiveSec=90
# /etc/systemd/system/dump@.service
[Service]
User=pg
Environment="A=x y" B=1
ExecStart=/bin/dump \
; a comment
  %i
ExecStartPre=-/bin/prepare
PrivateTmp=yes
RuntimeMaxSec=2min
TimeoutStartSec=5
)"}},
                  &conversion);
  EXPECT_THAT(conversion.errors(), ElementsAre());
  EXPECT_THAT(conversion.warnings(), Contains("-:4: OnBootSec= is not converted"));
  EXPECT_THAT(conversion.warnings(), Contains("-:20: PrivateTmp= is not converted"));
  EXPECT_EQ(job(0).schedule, "0 0 2 * * friL");
  EXPECT_EQ(setting(0, "timeout"), "2m");
  EXPECT_EQ(job(0).jitter, minutes(90));
  EXPECT_EQ(job(0).missed().window, kCatchUpWindow);
  EXPECT_EQ(job(1).schedule, "@every 1m30s");
  EXPECT_EQ(job(1).concurrency_key, "dump-db");
  EXPECT_EQ(setting(0, "command"), "{ /bin/prepare || true; } && /bin/dump db");
  EXPECT_EQ(setting(0, "env"), R"({"A":"x y","B":"1"})");
}

TEST_F(Convert, units_without_a_counterpart_are_errors) {
  convert_systemd({{"/none/a.timer", "[Timer]\nOnCalendar=daily\n"},
                   {"b.service", "[Service]\nExecStart=/bin/b\n"},
                   {"c.timer", "# To do\n"}},
                  &conversion);
  EXPECT_THAT(conversion.errors(),
              ElementsAre(HasSubstr("c.timer: not converted: the file has no settings"),
                          HasSubstr("a.service was not found"), HasSubstr("starts b.service")));
}

TEST(UnitSyntax, command_lines_keep_their_meaning_in_a_shell) {
  EXPECT_EQ(to_shell_command(R"(a "b c" > * $X x${Y}z $$Z '' \; ; :d $X \x41\n)").value(),
            "a 'b c' '>' '*' $X x\"${Y}\"z '$Z' '' ';' && d '$X' 'A\n'");
  for (const char* bad : {"a 'b", "+a", "; a", "a \\x4"})
    EXPECT_FALSE(to_shell_command(bad)) << bad;
  for (const char* bad : {"", "nan", "-1s", "1 fortnight", "200y"})
    EXPECT_FALSE(parse_time_span(bad)) << bad;
}

TEST(OnCalendar, refuses_what_it_cannot_express) {
  for (const char* bad : {"", "Sun..Mon", "*:*:0.5", "25:00", "*-*-5..1", "daily Mars/Base", "@17",
                          "1:2 3:4", "*-*~29", "0/0:0"})
    EXPECT_FALSE(parse_on_calendar(bad)) << bad;
}

TEST_F(Convert, a_list_of_cron_jobs_with_their_policies) {
  convert_cron_jobs({"k.yaml", R"(kind: CronJobList
items:
- metadata: {name: db.dump, namespace: prod, labels: {app: db}}
  spec:
    schedule: "*/5 * * * *"
    timeZone: Europe/Paris
    concurrencyPolicy: Replace
    suspend: true
    startingDeadlineSeconds: 120
    jobTemplate:
      spec:
        backoffLimit: 2
        activeDeadlineSeconds: 600
        podFailurePolicy: {}
        template:
          spec:
            restartPolicy: OnFailure
            hostNetwork: yes
            containers: [{name: a, image: "1"}]
            volumes: [{secret: {defaultMode: 0440}}]
- metadata: {name: b}
---
kind: Service
)"},
                    &conversion);
  const model::Job made = job(0);
  EXPECT_EQ(made.name + "|" + made.schedule + "|" + made.concurrency,
            "db-dump|0 */5 * * * *|replace");
  EXPECT_TRUE(made.disabled);
  EXPECT_EQ(made.retries, 2U);
  EXPECT_EQ(made.max_run_time, minutes(10));
  EXPECT_EQ(made.missed().window, minutes(2));
  const auto pod = codec::read_documents(codec::Format::Json, setting(0, "template"));
  EXPECT_EQ(to_compact_json(pod.value().roots.at(0)),
            R"({"spec":{"hostNetwork":true,"containers":[{"name":"a","image":"1"}],)"
            R"("volumes":[{"secret":{"defaultMode":288}}]}})");
  EXPECT_THAT(conversion.warnings(), Contains(HasSubstr("k.yaml:14: \"podFailurePolicy\"")));
  EXPECT_THAT(conversion.warnings(), Contains(HasSubstr("k.yaml:23: the kind \"Service\"")));
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("k.yaml:21")));
}

}  // namespace
}  // namespace dkron::jobfile
