#include "tools/cli/output/printing.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

std::string visible_fields(const json::object& row) {
  return json::serialize(row);
}

constexpr Column kExampleColumns[] = {
    {"NAME", "name"},
    {"SITE", "tags/dc", text_or_dash, Column::Shown::IfDifferent},
    {"NOTE", "note", text_or_dash, Column::Shown::IfAny},
    {"SEEN", "name size", visible_fields, Column::Shown::OnRequest}};
constexpr Table kExampleTable{kOwnRows, kExampleColumns, "name", "items"};

Reply reply_with(const std::string& rows) {
  return {.data = json::object{{"items", json::parse(rows)}}};
}

std::string printed_as(const char* format, const Reply& reply) {
  config::Flags flags;
  flags.given["format"] = {format};
  return output_text(list_of(kExampleTable), flags, reply);
}

TEST(Printing, a_column_appears_when_it_has_something_to_show) {
  EXPECT_EQ(printed_as("table", reply_with("[]")), "NAME\n");
  EXPECT_EQ(printed_as("table", reply_with(R"([{"name":"a","tags":{"dc":"x"}},7,{"name":"b"}])")),
            "NAME\na\nb\n");
  EXPECT_EQ(printed_as("table", reply_with(R"([{"name":"a","tags":{"dc":"x"},"note":"n"},
                                               {"name":"b","tags":{"dc":"y"}}])")),
            "NAME  SITE  NOTE\na     x     n\nb     y     -\n");
}

TEST(Printing, a_format_sees_only_the_declared_fields) {
  Reply reply = reply_with(R"([{"name":"a","other":1}])");
  reply.extra_columns = {"SEEN"};
  EXPECT_EQ(printed_as("table", reply), "NAME  SEEN\na     {\"name\":\"a\"}\n");
}

TEST(Printing, names_come_once_each_and_cannot_forge_a_line) {
  Reply reply = reply_with(R"([{"name":"a"},{},{"name":"b\nc"},{"name":"a"}])");
  reply.text = "4 items";
  EXPECT_EQ(printed_as("name", reply), "a\nb\\nc\n");
}

TEST(Printing, data_has_no_text_and_keeps_the_bytes_of_a_body) {
  Reply reply = reply_with("[]");
  reply.text = "none";
  EXPECT_EQ(printed_as("table", reply), "NAME\nnone\n");
  EXPECT_EQ(printed_as("json", reply), "{\"items\":[]}\n");
  reply.body = R"({ "a": 1.50 })";
  EXPECT_EQ(printed_as("json", reply), *reply.body + "\n");
}

TEST(Printing, progress_goes_to_standard_error_if_data_is_requested) {
  Command command;
  command.run = [](const config::Flags&) -> Result<Reply> {
    print_line("working");
    return Reply{.data = json::array{1, 2}, .text = "done", .status = 3, .notes = {"a note"}};
  };
  config::Flags flags;
  flags.given["format"] = {"json"};
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const Result<int> status = run_and_print(command, flags);
  const std::string errors = testing::internal::GetCapturedStderr();
  EXPECT_EQ(testing::internal::GetCapturedStdout(), "[1,2]\n");
  EXPECT_EQ(errors, "working\na note\n");
  EXPECT_EQ(status.value_or(-1), 3);
}

}  // namespace
}  // namespace dkron::cli
