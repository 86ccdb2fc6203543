#include "notify/template.h"

#include <gtest/gtest.h>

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
            "E:exceeded maximum template depth");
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
  EXPECT_EQ(render(R"({{printf "%999999d%999999d%999999d" 1 1 1}})"),
            "E:printf: the output is too long");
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

}  // namespace
}  // namespace dkron::notify
