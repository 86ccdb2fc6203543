#include "extensions/notify/json_payload.h"

#include <gtest/gtest.h>

#include "extensions/notify/template.h"

namespace dkron::notify {
namespace {

std::string payload(std::string_view text, std::string output = "a \"b\"\nC:\\new") {
  Object object;
  object.members = {{"Output", std::move(output)}, {"Name", "j"}};
  return render_or_say_why(text, std::move(object), Escaping::Json);
}

TEST(JsonPayload, escapes_a_value_once_however_it_is_inserted) {
  for (const char* text :
       {R"({"t":"{{.Output}}"})", R"({"t":{{json .Output}}})", R"({"t":{{printf "%q" .Output}}})",
        R"({"t":"{{printf "%s" .Output}}"})", R"({"t":"{{index . "Output"}}"})",
        R"({{define "x"}}{{.}}{{end}}{"t":"{{template "x" .Output}}"})",
        R"({{$q := json .Output}}{"t":"{{slice $q 1 17}}"})"})
    EXPECT_EQ(payload(text), R"({"t":"a \"b\"\nC:\\new"})") << text;
  for (const char* text : {R"(["{{js .Output}}"])", R"(["{{.Output | js | printf "%s"}}"])"})
    EXPECT_EQ(payload(text), R"(["a \"b\"\u000AC:\\new"])") << text;
}

TEST(JsonPayload, keeps_the_escapes_of_the_template) {
  EXPECT_EQ(payload(R"({"t":"\"{{.Name}}\"\n{{printf "%s\\n" .Name}}\\","u":"{{.Output}}"})", "\t"),
            R"({"t":"\"j\"\nj\n\\","u":"\t"})");
}

TEST(JsonPayload, is_valid_for_any_bytes) {
  const std::string output = "it's\x1b\a\xff";
  EXPECT_EQ(payload(R"(["{{.Output}}"])", output), "[\"it's\\u001b\\u0007\xEF\xBF\xBD\"]");
  EXPECT_EQ(payload(R"([{{printf "%q" .Output}}])", output), payload(R"(["{{.Output}}"])", output));
  EXPECT_EQ(payload(R"(["{{js .Output}}"])", output), "[\"it's\\u001B\\u0007\xEF\xBF\xBD\"]");
  EXPECT_EQ(payload(R"(["{{json .Name}}"])"), R"(["\"j\""])");
}

TEST(JsonPayload, escapes_each_verb_of_printf_by_itself) {
  for (const char* text :
       {R"({{printf "{\"t\":\"%s\"}" .Output}})", R"({{printf `{"t":%q}` .Output}})",
        R"({"t":{{.Output | printf "\"%v\""}}})"})
    EXPECT_EQ(payload(text), R"({"t":"a \"b\"\nC:\\new"})") << text;
  EXPECT_EQ(payload(R"(["{{printf "%s %q" .Output .Name}}"])", "C:\\new"), R"(["C:\\new \"j\""])");
}

TEST(JsonPayload, encodes_json_in_a_form_field) {
  for (const char* text :
       {R"(a=b&payload={"t": "{{.Output}}"})", R"(a=b&payload={"t": {{json .Output}}})",
        R"(a=b&payload={{printf `{"t": %q}` .Output}})"})
    EXPECT_EQ(payload(text, "\"1+1\"\n5%"), R"(a=b&payload={"t": "\"1%2B1\"\n5%25"})") << text;
  EXPECT_EQ(payload(R"(p={"t":"{{urlquery .Output}} {{.Output}}"})", "&"), R"(p={"t":"%26 %26"})");
  EXPECT_EQ(payload("p={{.Output}}", R"({"a":"&"})"), R"(p={"a":"&"})");
}

TEST(JsonPayload, finds_errors_only_in_what_looks_like_json) {
  for (const char* text : {R"({"a":b})", R"([{"a":1})", R"({"a":1}})", R"(p={"a":"b"c"})"})
    EXPECT_TRUE(find_json_payload_error(text)) << text;
  for (const char* text : {"", "[j] failed", "{\"a\":1}\n{\"a\":2}\n", R"(p={"a":1}&q=2)", "a=b"})
    EXPECT_FALSE(find_json_payload_error(text)) << text;
}

TEST(JsonPayload, leaves_other_payloads_alone) {
  EXPECT_EQ(payload(R"({"result":{{.Output}}})", R"({"a":"\n"})"), R"({"result":{"a":"\n"}})");
  EXPECT_EQ(payload(R"([{{.Name}}] said "{{.Output}}")", "a\n"), "[j] said \"a\n\"");
  EXPECT_EQ(payload(R"(<m t="{{.Output}}"/>)", "a\\"), R"(<m t="a\"/>)");
}

}  // namespace
}  // namespace dkron::notify
