#include "lib/base/text/json_writer.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <vector>

namespace dkron {
namespace {

TEST(JsonWriter, writes_each_type_of_value) {
  auto json = JsonWriter::array();
  json.value("a").value(true).value(INT64_MIN).value(UINT64_MAX).value(nullptr);
  json.value(Instant()).value(Duration(seconds(90))).value(RawJson{"1.50"});
  json.value(std::optional<int>()).value(std::map<std::string, std::vector<int>>{{"<", {1, 2}}});
  EXPECT_EQ(json.take(), R"(["a",true,-9223372036854775808,18446744073709551615,null,)"
                         R"("0001-01-01T00:00:00Z","1m30s",1.50,null,{"\u003c":[1,2]}])");
}

TEST(JsonWriter, separates_nested_values_and_closes_what_is_open) {
  auto json = JsonWriter::object();
  json.key("a").begin_array().end().key("b").begin_array().begin_object().end().begin_object();
  EXPECT_EQ(json.field("c", "{").field("d", "[").take(), R"({"a":[],"b":[{},{"c":"{","d":"["}]})");
  EXPECT_EQ(json.value(1).take(), "1");
}

TEST(JsonWriter, leaves_out_unset_fields_but_not_an_optional_zero) {
  auto json = JsonWriter::object();
  json.field_if_set("a", 0).field_if_set("b", false).field_if_set("c", std::string());
  json.field_if_set("d", Instant()).field_if_set("e", std::optional<int>());
  EXPECT_EQ(json.field_if_set("f", std::optional(0)).take(), R"({"f":0})");
}

TEST(JsonWriter, puts_white_space_after_the_comma) {
  EXPECT_EQ(JsonWriter::array().space(" ").value(1).space(" ").value(2).end("\n").take(),
            "[ 1, 2\n]");
}

TEST(JsonWriter, replaces_each_invalid_byte_and_keeps_other_characters) {
  EXPECT_EQ(JsonWriter().value("\x01\x7f\u00e9\u2028\xed\xa0\x80z\xc3").take(),
            "\"\\u0001\x7f\u00e9\\u2028\ufffd\ufffd\ufffdz\ufffd\"");
}

}  // namespace
}  // namespace dkron
