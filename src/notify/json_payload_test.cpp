#include "notify/json_payload.h"

#include <gtest/gtest.h>

#include "notify/template.h"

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

TEST(JsonPayload, leaves_other_payloads_alone) {
  EXPECT_EQ(payload(R"({"result":{{.Output}}})", R"({"a":"\n"})"), R"({"result":{"a":"\n"}})");
  EXPECT_EQ(payload(R"([{{.Name}}] said "{{.Output}}")", "a\n"), "[j] said \"a\n\"");
  EXPECT_EQ(payload(R"(<m t="{{.Output}}"/>)", "a\\"), R"(<m t="a\"/>)");
}

}  // namespace
}  // namespace dkron::notify
