#include "extensions/notify/template.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace dkron::notify {
namespace {

Value data() {
  Object metadata;
  metadata.members = {{"team", "db"}, {"on", Value(std::int64_t{3})}};
  Object object;
  object.is_structure = true;
  object.members = {{"JobName", "job1"},
                    {"Success", "true"},
                    {"Output", "a \"b\"\n<c>"},
                    {"StartTime", Instant::from_unix(1'766'226'491, 120'000'000)},
                    {"End", Instant::from_unix(1'766'226'552, 620'000'000)},
                    {"Zero", Instant()},
                    {"Names", List{"x", "y", "z"}},
                    {"Metadata", std::move(metadata)},
                    {"Count", Value(std::int64_t{7})}};
  return object;
}

std::string render(std::string_view text) {
  const auto parsed = Template::parse(text);
  if (!parsed) return "P:" + parsed.error().message;
  const auto rendered = parsed->render(data());
  return rendered ? *rendered : "E:" + rendered.error().message;
}

TEST(Template, shows_values_as_go_does) {
  EXPECT_EQ(render("{{.JobName}} finished with status {{ .Success }}!"),
            "job1 finished with status true!");
  EXPECT_EQ(render("{{.StartTime}}|{{.Zero}}"),
            "2025-12-20 10:28:11.12 +0000 UTC|0001-01-01 00:00:00 +0000 UTC");
  EXPECT_EQ(render("{{.Names}} {{.Metadata}} {{.Metadata.none}}"),
            "[x y z] map[on:3 team:db] <no value>");
  EXPECT_EQ(render("{{.Output}}"), "a \"b\"\n<c>");
}

TEST(Template, formats_times_by_a_layout) {
  EXPECT_EQ(render(R"({{.StartTime.Format "15:04:05"}})"), "10:28:11");
  EXPECT_EQ(render(R"({{.StartTime.Format "Mon, 2 Jan 2006 3:04 PM MST"}})"),
            "Sat, 20 Dec 2025 10:28 AM UTC");
  EXPECT_EQ(render(R"({{.StartTime.Format "2006-01-02T15:04:05.000Z07:00"}})"),
            "2025-12-20T10:28:11.120Z");
  EXPECT_EQ(render("{{.StartTime.Unix}} {{.StartTime.Year}} {{.StartTime.Month}}"),
            "1766226491 2025 December");
  EXPECT_EQ(render("{{.StartTime.YearDay}}"), "354");
}

TEST(Template, tells_how_long_something_took) {
  EXPECT_EQ(render("{{.End.Sub .StartTime}}"), "1m1.5s");
  EXPECT_EQ(render("{{(.End.Sub .StartTime).Seconds}} {{(.End.Sub .StartTime).Round 1000000000}}"),
            "61.5 1m2s");
  EXPECT_EQ(render("{{if .End.After .StartTime}}later{{end}}"), "later");
}

TEST(Template, decides) {
  EXPECT_EQ(render(R"({{if eq .Success "true"}}ok{{else}}bad{{end}})"), "ok");
  EXPECT_EQ(render(R"({{if eq .Success "x"}}1{{else if gt .Count 5}}2{{else}}3{{end}})"), "2");
  EXPECT_EQ(render(R"({{if and .JobName (not .Names)}}1{{end}}{{if or "" .Count}}2{{end}})"), "2");
  EXPECT_EQ(render("{{with .Metadata}}{{.team}}{{end}}{{with .Metadata.none}}x{{else}}-{{end}}"),
            "db-");
}

TEST(Template, repeats) {
  EXPECT_EQ(render("{{range .Names}}<{{.}}>{{end}}"), "<x><y><z>");
  EXPECT_EQ(render("{{range $i, $n := .Names}}{{$i}}{{$n}}{{$.Count}} {{end}}"), "0x7 1y7 2z7 ");
  EXPECT_EQ(render(R"({{range .Names}}{{if eq . "y"}}{{continue}}{{end}}{{.}}{{end}})"), "xz");
  EXPECT_EQ(render(R"({{range .Names}}{{if eq . "y"}}{{break}}{{end}}{{.}}{{end}})"), "x");
  EXPECT_EQ(render("{{range .Metadata.none}}x{{else}}none{{end}}"), "none");
}

TEST(Template, has_variables_and_templates_of_its_own) {
  EXPECT_EQ(render("{{$x := 1}}{{$x}}{{$x = 2}}{{$x}}{{if true}}{{$x := 3}}{{$x}}{{end}}{{$x}}"),
            "1232");
  EXPECT_EQ(
      render(
          R"({{define "t"}}[{{.}}]{{end}}{{template "t" .JobName}}{{block "b" .Count}}{{.}}{{end}})"),
      "[job1]7");
  EXPECT_EQ(render(R"({{define "t"}}{{template "t"}}{{end}}{{template "t"}})"),
            "E:exceeded maximum template depth (64)");
}

TEST(Template, trims_and_leaves_comments_out) {
  EXPECT_EQ(render("a \n {{- /* b */ -}} \n c {{- 3 }} {{ -4 -}} d"), "ac3 -4d");
}

TEST(Template, calls_functions_and_pipes) {
  EXPECT_EQ(render(R"({{printf "%05d|%q|%-4s|%v%%" .Count .JobName "a" true}})"),
            "00007|\"job1\"|a   |true%");
  EXPECT_EQ(render(R"({{.Output | js}} {{html "<&>"}} {{urlquery "a b&c"}})"),
            R"(a \"b\"\u000A\u003Cc\u003E &lt;&amp;&gt; a+b%26c)");
  EXPECT_EQ(render("{{json .Output}}{{json .Metadata}}"),
            R"("a \"b\"\n\u003cc\u003e"{"on":3,"team":"db"})");
  EXPECT_EQ(
      render(R"({{len .Names}}{{index .Names 1}}{{index .Metadata "team"}}{{slice .JobName 1 3}})"),
      "3ydbob");
  EXPECT_EQ(render(R"({{print 1 2 "a" 3}}|{{println "a" 1}})"), "1 2a3|a 1\n");
}

TEST(Template, printf_is_that_of_go) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({{printf "%+08.3f|%8.2e|%g|%v|%.3g" 3.14159 1234.5 1e6 100000.0 1234.5}})",
       "+003.142|1.23e+03|1e+06|100000|1.23e+03"},
      {R"({{printf "%#x|%#08x|%o|%b|%+d|% d|%05d|%-5d|%.4d" 255 255 8 5 7 7 -7 7 7}})",
       "0xff|0x000000ff|10|101|+7| 7|-0007|7    |0007"},
      {R"({{printf "%10.2s|%-10s|%05s|%x|% X" "\u00e4bc" "ab" "ab" "ab" "ab"}})",
       "        \u00e4b|ab        |000ab|6162|61 62"},
      {R"({{printf "%*d|%-*d|%[2]d %[1]d" 5 42 4 7}})", "   42|7   |42 5"},
      {R"({{printf "%c|%q|%U|%T" 228 65 8364 1.5}})", "\u00e4|'A'|U+20AC|float64"},
      {R"({{printf "%s|%d|%q" (.End.Sub .StartTime) (.End.Sub .StartTime) .Names}})",
       R"(1m1.5s|61500000000|["x" "y" "z"])"},
      {R"({{printf "%d|%y|%s|%" "a" 1 .Metadata.none}})",
       "%!d(string=a)|%!y(int=1)|%!s(<nil>)|%!(NOVERB)"},
      {R"({{printf "%d"}}{{printf "%d" 1 2 "x"}})", "%!d(MISSING)1%!(EXTRA int=2, string=x)"},
  };
  for (const auto& [text, wanted] : cases) EXPECT_EQ(render(text), wanted) << text;
}

TEST(Template, printf_cuts_no_text_and_has_an_end) {
  const std::string longest(100'000, 'x');
  EXPECT_EQ(render("{{printf \"%s\" \"" + longest + "\"}}"), longest);
  EXPECT_EQ(render("{{printf \"%600d\" 1}}"), std::string(599, ' ') + "1");
  EXPECT_EQ(render(R"({{printf "%999999d%999999d%999999d%999999d%999999d" 1 1 1 1 1}})"),
            "E:printf: the output exceeds the limit of 4 MiB");
}

TEST(Template, js_leaves_nothing_that_breaks_a_script) {
  EXPECT_EQ(render(R"({{js "\x00\b\x1b\r\n\u2028\u00e4'/"}})"),
            "\\u0000\\u0008\\u001B\\u000D\\u000A\\u2028\u00e4\\'/");
}

TEST(Template, says_what_is_wrong) {
  for (const char* text :
       {"{{", "{{.A", "{{end}}", "{{if .A}}", "{{else}}", "{{nofunc 1}}", "{{}}", "{{\"a}}",
        "{{if}}{{end}}", "{{(1}}", "{{1 | }}", "{{template}}", "{{%}}"}) {
    EXPECT_TRUE(render(text).starts_with("P:template: notification:1: ")) << text << render(text);
  }
  for (const char* text : {"{{.Nothing}}", "{{$x}}", "{{index .Names 9}}", "{{eq 1 \"a\"}}",
                           "{{.StartTime.Nothing}}", "{{template \"none\"}}", "{{.JobName 1}}"}) {
    EXPECT_TRUE(render(text).starts_with("E:")) << text << " " << render(text);
  }
  EXPECT_EQ(render_or_say_why("{{.Nothing}}", data()),
            "Failed to execute template:can't evaluate field Nothing");
}

TEST(Template, calculates_with_times_as_go_does) {
  const std::pair<const char*, const char*> cases[] = {
      {"{{.StartTime.Add 7200000000000}}", "2025-12-20 12:28:11.12 +0000 UTC"},
      {"{{(.StartTime.Add -3.6e+12).Hour}} {{(.StartTime.Add 60_000_000_000).Minute}}", "9 29"},
      {R"({{(.StartTime.Add (.End.Sub .StartTime)).Equal .End}} {{(.End.Add "2h").Hour}})",
       "true 12"},
      {R"({{(.StartTime.AddDate 0 2 11).Format "2006-01-02 15"}})", "2026-03-03 10"},
      {"{{.StartTime.Truncate 3600e9}}", "2025-12-20 10:00:00 +0000 UTC"},
      {"{{(.End.Round 1e9).Second}} {{(.StartTime.Sub .End).Round 1e9}}", "13 -1m2s"},
      {"{{(.StartTime.Sub .End).Abs}} {{.StartTime.Compare .End}}", "1m1.5s -1"},
      {R"({{printf "%02d %s" .End.Month .End.Month}} {{.End.Weekday.String}})",
       "12 December Saturday"},
      {R"({{eq .End.Weekday 6}} {{eq .End.Weekday "Saturday"}})", "true true"},
      {"{{gt (.End.Sub .StartTime) 60000000000}} {{.End.UnixMicro}}", "true 1766226552620000"},
      {R"({{.End.Format "Month _2006 __2 Z07"}})", "Month _2025 354 Z"},
  };
  for (const auto& [text, wanted] : cases) EXPECT_EQ(render(text), wanted) << text;
}

TEST(Template, shows_local_times_in_the_zone_of_the_process) {
  ::setenv("TZ", "America/St_Johns", 1);
  ::tzset();
  EXPECT_EQ(render("{{.StartTime.Local}}|{{.StartTime.Local.UTC.Hour}}|{{json .End.Local}}"),
            "2025-12-20 06:58:11.12 -0330 NST|10|\"2025-12-20T06:59:12.62-03:30\"");
  EXPECT_EQ(render(R"({{(.StartTime.Local.AddDate 0 6 0).Format "15:04 MST -07:00:00"}})"),
            "06:58 NDT -02:30:00");
  ::unsetenv("TZ");
  ::tzset();
}

std::string repeated(std::string_view text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

TEST(Template, a_chain_of_else_if_is_not_nesting) {
  EXPECT_EQ(render("{{if 0}}" + repeated("{{else if 0}}", 50'000) + "{{else}}last{{end}}"), "last");
  EXPECT_EQ(render("{{range .Metadata.none}}{{else with .Count}}{{.}}{{end}}"), "7");
}

TEST(Template, names_the_limit_that_it_exceeds) {
  const std::pair<std::string, const char*> cases[] = {
      {repeated("{{if 1}}", 100'000), "blocks are nested more than 64 deep"},
      {repeated("{{block \"a\" 1}}", 50'000), "blocks are nested more than 64 deep"},
      {"{{" + repeated("(", 100'000) + "}}", "parentheses are nested more than 64 deep"},
      {repeated("x", 1'100'000), "1 MiB"},
      {"{{define \"t\"}}" + repeated("{{if 1}}", 60) + "{{template \"t\"}}" +
           repeated("{{end}}", 61) + "{{template \"t\"}}",
       "256 deep"},
      {repeated("{{range $.Names}}", 40) + repeated("{{end}}", 40), "a million steps"},
      {"{{$x := \"ab\"}}" + repeated("{{$x = print $x $x}}", 60), "4 MiB"},
      {"{{\"\\\\\"" + repeated("|js", 60) + "}}", "4 MiB"},
      {repeated("{{$x := printf \"%999999d\" 1}}", 1000), "64 MiB"},
      {repeated("{{printf \"%999999d\" 1}}", 5), "4 MiB"},
      {"{{printf \"%999999v\" .}}", "4 MiB"},
      {"{{printf \"" + repeated("%.0[1]s", 2000) + "\" .Output}}", "1000 verbs"},
  };
  for (const auto& [text, limit] : cases) {
    const std::string result = render(text).substr(0, 200);
    EXPECT_NE(result.find(limit), result.npos) << text.substr(0, 60) << ": " << result;
  }
}

}  // namespace
}  // namespace dkron::notify
