#include "tools/jobfile/convert/conversion.h"

#include <cstdio>

#include "lib/base/text/base64.h"
#include "tools/jobfile/convert/unit_syntax.h"
#include "tools/jobfile/test_support.h"
#include "tools/jobfile/tree.h"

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
  // Without the one that each job gets because the registry is empty.
  std::vector<std::string> warnings() const {
    std::vector<std::string> all = conversion.warnings();
    std::erase_if(
        all, [](const std::string& text) { return text.find("is not available") != text.npos; });
    return all;
  }
  void convert_service(const std::string& settings) {
    convert_systemd({{"-", "# /a.timer\n[Timer]\nOnCalendar=daily\n# /a.service\n[Service]\n" +
                               settings + "User=app\n"}},
                    &conversion);
  }
  // The command's output, followed by its exit code. `input` is a format for printf.
  std::string run(std::size_t index, const std::string& input = "") const {
    const std::string line = "cd /; export GLOB='*'; printf " + shell_quote(input) +
                             " | /bin/sh -c " + shell_quote(setting(index, "command")) +
                             " 2>/dev/null; printf %s $?";
    // NOLINTNEXTLINE(cert-env33-c): the shell's reading of the command is what is tested.
    std::FILE* pipe = ::popen(line.c_str(), "r");
    if (pipe == nullptr) return "no shell";
    std::string output(1024, '\0');
    output.resize(std::fread(output.data(), 1, output.size(), pipe));
    ::pclose(pipe);
    return output;
  }

  executor::Registry executors;
  Conversion conversion{{.timezone = "UTC"}, executors, kTestNow};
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
  env: '{"A":"x, y","SHELL":"/bin/sh"}'
  payload: )" + encode_base64("one\ntwo\n") + R"(
  shell: "true"
owner_email: ops@example.com
metadata:
  dkron_converted: "true"
notify_on:
  - failure
)");  // The label is for the warning about the empty registry.
  EXPECT_EQ(job(1).name, "back_up-2");
  EXPECT_EQ(job(1).owner_email, "");
  EXPECT_EQ(setting(1, "command"), R"(exec /bin/bash -c 'B=1 back_up '\''it'\''')");
  EXPECT_THAT(warnings(), Contains(HasSubstr("tab:2: MAILTO: \"root\"")));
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

TEST_F(Convert, a_guess_about_the_user_field_is_reported) {
  convert_crontab({"quiet", "HOME=/\n@daily /bin/a b\n@daily cd /srv && b\n@daily c -v\n"},
                  &conversion);
  convert_crontab({"piped", "HOME=/\n0 1 * * * www-data /bin/x\n"}, &conversion);
  convert_crontab({"mixed", "HOME=/\n@daily root x\n@daily docker ps\n"}, &conversion);
  convert_crontab({"path", "HOME=/\n@daily root x\n@daily /bin/y\n"}, &conversion);
  convert_crontab({"system", "HOME=/\n@daily root x\n@daily www-data /bin/y\n"}, &conversion);
  EXPECT_THAT(warnings(),
              ElementsAre(HasSubstr("piped:2: assuming that the file has a user field"),
                          HasSubstr("mixed:2: assuming that the file has no"),
                          HasSubstr("path:2: assuming that the file has no"),
                          HasSubstr("\"root\" is a user; if that is wrong, use --system=false")));
  EXPECT_EQ(setting(4, "command"), "docker ps");
  EXPECT_EQ(setting(7, "su"), "www-data");
  EXPECT_THAT(
      conversion.errors(),
      ElementsAre(HasSubstr("mixed:2: not converted: \"root\" is a user"), HasSubstr("path:2")));
}

TEST_F(Convert, a_path_outside_etc_only_suggests_a_user_field) {
  convert_crontab({"/app/etc/crontab", "HOME=/\n@hourly python3 /a.py\n@daily nice /b\n"},
                  &conversion);
  convert_crontab({"/app/cron.d/a", "HOME=/\n@daily app backup\n"}, &conversion);
  convert_crontab({"/etc/crontab", "HOME=/\n@daily app backup\n@daily nice /b\n"}, &conversion);
  EXPECT_EQ(setting(0, "su") + setting(1, "su") + setting(2, "su"), "app");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("has no user field"), HasSubstr("has a user field"),
                                      HasSubstr("/etc/crontab:3: \"nice\" is read as the user")));
}

TEST_F(Convert, a_sixth_time_field_is_named) {
  for (const std::string field :
       {"MON-FRI", "1-5", "*", "?", "*/2", "sun,sat", "6L", "2#1", "2027"}) {
    convert_crontab({"tab", "0 30 9 * * " + field + " /a\n"}, &conversion);
    EXPECT_THAT(conversion.errors().back(), HasSubstr('"' + field + "\" is a sixth time field"));
  }
  convert_crontab({"tab", "0 9 * * * 7z a\n0 9 * * * /1\n0 9 * * * monit -v\n"}, &conversion);
  EXPECT_EQ(conversion.job_count(), 3U);
}

TEST_F(Convert, a_percent_sign_is_reported_and_never_leaves_a_broken_command) {
  convert_crontab({"tab", R"tab(HOME=/
@daily /bin/echo "90% full"
@daily /bin/echo "$(echo "a%b")" `echo 5\%`
@daily /bin/cat%in
@daily /bin/echo "it's" '(' \( # don't
@daily /bin/echo "open
@daily /bin/echo a \
@daily /bin/echo a &&
)tab"},
                  &conversion);
  EXPECT_EQ(run(0) + run(1) + run(3), "90% full\n0a%b 5%\n0it's ( (\n0");
  EXPECT_THAT(warnings(),
              ElementsAre(HasSubstr("tab:2: in cron, % ends the command, here inside quotes"),
                          HasSubstr("tab:3"), HasSubstr("tab:4: % ends the command")));
  EXPECT_THAT(conversion.errors(),
              ElementsAre(HasSubstr("tab:6"), HasSubstr("tab:7"), HasSubstr("tab:8")));
}

TEST_F(Convert, a_quote_in_a_comment_opens_nothing) {
  convert_crontab({"tab", "@daily /bin/echo a # don't\n@daily /bin/echo b;# don't\n"}, &conversion);
  ASSERT_EQ(conversion.errors().size(), 0U);
  EXPECT_EQ(run(0) + run(1), "a\n0b\n0");
}

TEST_F(Convert, says_once_per_file_which_time_zone_applies) {
  Conversion plain{{}, executors, kTestNow};
  convert_crontab({"tab", "@daily /a\n@daily /b\n"}, &plain);
  convert_crontab({"zoned", "CRON_TZ=UTC\n@daily /a\n"}, &plain);
  EXPECT_THAT(plain.warnings(), Contains(HasSubstr("no time zone is named")).Times(1));
}

TEST_F(Convert, a_service_keeps_the_defaults_of_systemd) {
  convert_service("WorkingDirectory=-/none\nExecStart=pwd\n");
  convert_service("WorkingDirectory=-/usr\nType=oneshot\nTimeoutSec=7\nExecStart=pwd\n");
  convert_service("KillMode=process\nTimeoutStopSec=infinity\nExecStart=pwd\n");
  convert_systemd({{"-",
                    "# /a.timer\n[Timer]\nOnCalendar=daily\nDeferReactivation=yes\n"
                    "# /etc/systemd/user/a.service\n[Service]\nExecStart=pwd\n"}},
                  &conversion);
  EXPECT_EQ(run(0) + run(1), "/\n0/usr\n0");
  EXPECT_EQ(setting(0, "cwd") + setting(2, "cwd"), "//");
  EXPECT_EQ(setting(0, "kill_grace") + setting(1, "kill_grace") + setting(2, "kill_grace"),
            "90s7s24h");
  EXPECT_EQ(setting(0, "kill_children") + setting(2, "kill_children"), "true");
  EXPECT_EQ(job(0).concurrency + " " + job(3).concurrency, "queue forbid");
  EXPECT_THAT(setting(3, "command"), testing::StartsWith("cd ~ "));
  EXPECT_THAT(warnings(), Contains(HasSubstr("without User=")).Times(1));
}

TEST_F(Convert, a_service_that_needs_systemd_is_an_error) {
  for (const char* lines :
       {"RootDirectory=/jail\nExecStart=a\n", "WorkingDirectory=src\nExecStart=a\n",
        "StateDirectory=a\nExecStart=a ${STATE_DIRECTORY}\n"})
    convert_service(lines);
  EXPECT_EQ(conversion.job_count(), 0U);
  EXPECT_EQ(conversion.errors().size(), 3U);
}

TEST_F(Convert, a_template_needs_an_instance) {
  const std::vector<InputFile> files{
      {"/none/feed@.timer", "[Timer]\nOnCalendar=daily\nUnit=feed@%i.service\n"},
      {"/none/feed@.service", "[Unit]\nDescription=On %H\n[Service]\nExecStart=get %i %I\n"}};
  convert_systemd(files, &conversion);
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("name it with --instance")));
  EXPECT_EQ(conversion.job_count(), 0U);
  Conversion named{{.instances = {"a-b", "c"}}, executors, kTestNow};
  convert_systemd(files, &named);
  EXPECT_THAT(named.errors(), ElementsAre());
  EXPECT_THAT(write_job_file(named.entries(), false),
              testing::AllOf(HasSubstr("get a-b a/b"), HasSubstr("name: feed-c"),
                             testing::Not(HasSubstr("%"))));
}

std::string cron_job(const std::string& spec, const std::string& pod) {
  return "kind: CronJob\nmetadata: {name: a}\nspec: {schedule: '@daily', " + spec +
         "jobTemplate: {spec: {template: {spec: {" + pod + "}}}}}\n";
}

TEST_F(Convert, forbid_starts_a_blocked_time_late_and_all_containers_are_kept) {
  const std::string pod =
      "initContainers: [{name: i, image: x}], containers: [{name: a, image: x}, {name: b, image: "
      "x}]";
  convert_cron_jobs({"k", cron_job("concurrencyPolicy: Forbid, ", pod)}, &conversion);
  convert_cron_jobs(
      {"k", cron_job("concurrencyPolicy: Forbid, startingDeadlineSeconds: 60, ", pod)},
      &conversion);
  EXPECT_EQ(job(0).concurrency + " " + job(1).concurrency, "queue forbid");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("Kubernetes starts it late")));
  EXPECT_THAT(setting(0, "template"), testing::AllOf(HasSubstr("\"i\""), HasSubstr("\"b\"")));
}

TEST_F(Convert, a_helm_template_is_recognized) {
  for (const std::string& text :
       {std::string("{{- if $enabled }}\nkind: CronJob\n{{- end }}\n"),
        std::string("kind: CronJob\nmetadata:\n  name: {{ include \"app.name\" . }}\n"),
        cron_job("", "containers: [{name: a, image: x, args: ['{{ .Values.mode }}']}]")})
    convert_cron_jobs({"k", text}, &conversion);
  EXPECT_THAT(conversion.errors(), Contains(HasSubstr("is a Helm template")).Times(3));
  convert_cron_jobs({"k", cron_job("", "containers: [{name: a, image: x, args: ['{{.ID}}']}]")},
                    &conversion);
  EXPECT_EQ(conversion.job_count(), 1U);
}

TEST_F(Convert, a_pod_that_kubernetes_would_refuse_is_an_error) {
  for (const std::string fields :
       {"", "image: '{{ .Values.image }}'", "image: 'app:${TAG}'", "image: x, args: [5]",
        "image: x, command: ls", "image: x, env: [{name: A, value: true}]"})
    convert_cron_jobs({"k", cron_job("", "containers: [{name: a, " + fields + "}]")}, &conversion);
  EXPECT_EQ(conversion.job_count(), 0U);
  EXPECT_EQ(conversion.errors().size(), 6U);
}

TEST_F(Convert, a_carriage_return_ends_a_line_only_in_a_file_without_line_feeds) {
  convert_crontab({"tab", "HOME=/\r\n@daily /bin/rm /tmp/a\rb\n"}, &conversion);
  convert_crontab({"mac", "HOME=/\r@daily /a\r@daily /b\r"}, &conversion);
  EXPECT_EQ(setting(0, "command"), "/bin/rm /tmp/a\rb");
  EXPECT_EQ(setting(2, "command"), "/b");
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("tab:2: a carriage return")));
}

TEST_F(Convert, two_backslashes_give_a_warning) {
  convert_crontab({"tab", "HOME=/\n@daily /a \\%\n@daily /a \\\\b\n"}, &conversion);
  EXPECT_THAT(warnings(), ElementsAre(HasSubstr("tab:3: \\\\ is kept")));
}

TEST_F(Convert, stops_at_the_limit_of_the_total_size) {
  // The file's name is repeated in the comment of each job, and is the cheapest way to fill it.
  std::string text;
  for (int i = 0; i < 10'000; ++i) text += "@daily /a\n";
  convert_crontab({std::string(200'000, 'x'), text}, &conversion);
  EXPECT_LT(conversion.job_count(), 84U);
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("limited to 16 MiB")));
}

TEST_F(Convert, success_codes_apply_to_each_main_command_only) {
  convert_service(
      "SuccessExitStatus=1 3\nExecStart=false ; echo b\nExecStart=sh -c 'exit "
      "3'\nExecStartPost=echo c\n");
  convert_service("SuccessExitStatus=1\nExecStartPre=false\nExecStart=echo b\n");
  convert_service("SuccessExitStatus=1\nExecStart=sh -c 'exit 7'\nExecStart=echo b\n");
  convert_service("SuccessExitStatus=1\nExecStart=false\n");
  EXPECT_EQ(run(0), "b\nc\n0");
  EXPECT_EQ(run(1), "1");
  EXPECT_EQ(setting(1, "success_codes"), "");
  EXPECT_EQ(run(2), "7");
  EXPECT_EQ(setting(3, "success_codes"), "0,1");
}

TEST_F(Convert, an_environment_file_is_read_without_being_evaluated) {
  convert_service(
      "EnvironmentFile=-/none/a\nEnvironmentFile=/dev/stdin\nExecStart=printf [%%s] ${PW} ${B} "
      "${C} ${D}\n");
  convert_service("EnvironmentFile=/none/a\nExecStart=echo ran\n");
  convert_service("EnvironmentFile=/none/*\nExecStart=echo ran\n");
  EXPECT_EQ(run(0, "PW=a$b&c\n\n#PW=no\n; PW=no\nPW\n B = \" x `y` \"\r\nC='$(z)'\nD=p = q"),
            "[a$b&c][ x `y` ][$(z)][p = q]0");
  EXPECT_THAT(run(1), testing::AnyOf("1", "2"));
  EXPECT_THAT(warnings(), Contains(HasSubstr("backslash escapes")));
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("wildcards")));
}

TEST_F(Convert, a_bare_variable_is_split_as_systemd_does) {
  convert_service("ExecStart=printf [%%s] $GLOB $A\nEnvironment=\"A='x  y' *\"\n");
  EXPECT_EQ(run(0), "[*][x  y][*]0");
  EXPECT_THAT(warnings(), ElementsAre());
  convert_service("EnvironmentFile=/a\nExecStart=a $A\n");
  EXPECT_THAT(warnings(), Contains(HasSubstr("$A is split at every blank")));
  EXPECT_FALSE(to_shell_commands("a $A ; a $A", {{"A", std::string(200'000, 'x')}}));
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
  EXPECT_THAT(warnings(), Contains("-:4: OnBootSec= is not converted"));
  EXPECT_THAT(warnings(), Contains("-:20: PrivateTmp= is not converted"));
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
  EXPECT_THAT(
      to_shell_commands(R"(a "b c" > * $X x${Y}z $$Z '' \; ; :d $X \x41\n)", {}).value().commands,
      ElementsAre("a 'b c' '>' '*' $X x\"${Y}\"z '$Z' '' ';'", "d '$X' 'A\n'"));
  for (const char* bad : {"a 'b", "+a", "; a", "a \\x4"})
    EXPECT_FALSE(to_shell_commands(bad, {})) << bad;
  for (const char* bad : {"", "nan", "-1s", "1 fortnight", "200y"})
    EXPECT_FALSE(parse_time_span(bad)) << bad;
}

TEST(OnCalendar, refuses_what_it_cannot_express) {
  for (const char* bad : {"", "Sun..Mon", "*:*:0.5", "25:00", "*-*-5..1", "daily Mars/Base", "@17",
                          "1:2 3:4", "*-*~29", "0/0:0"})
    EXPECT_FALSE(parse_on_calendar(bad)) << bad;
}

TEST_F(Convert, a_timer_whose_years_are_over_gets_a_warning) {
  convert_systemd({{"-",
                    "# /a.timer\n[Timer]\nOnCalendar=2020-01-01\n# /a.service\n[Service]\n"
                    "ExecStart=/bin/true\n"}},
                  &conversion);
  EXPECT_THAT(warnings(), testing::Contains(testing::HasSubstr("never runs")));
}

TEST_F(Convert, a_cron_job_with_a_misspelled_kind_is_an_error) {
  convert_cron_jobs({"k.yaml", "kind: Cronjob\nspec: {jobTemplate: {spec: {}}}\n"}, &conversion);
  EXPECT_THAT(conversion.errors(), testing::ElementsAre(testing::HasSubstr("mean CronJob")));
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
  EXPECT_THAT(warnings(), Contains(HasSubstr("k.yaml:14: \"podFailurePolicy\"")));
  EXPECT_THAT(warnings(), Contains(HasSubstr("k.yaml:23: the kind \"Service\"")));
  EXPECT_THAT(conversion.errors(), ElementsAre(HasSubstr("k.yaml:21")));
}

}  // namespace
}  // namespace dkron::jobfile
