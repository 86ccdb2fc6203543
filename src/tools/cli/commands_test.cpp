// What holds for every command's declaration.
#include "tools/cli/commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "lib/base/file.h"
#include "lib/base/test_source_path.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/conventions/operands.h"
#include "tools/cli/conventions/spellings.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/output/printing.h"

namespace dkron::cli {
namespace {

class OpenApiSchemas {
 public:
  // Null if the schema does not have the field. A path passes through lists and maps.
  const json::object* find(std::string_view schema, std::string_view path) const {
    const json::object* at = named(schema);
    for (const std::string& part : split_nonempty(path, '/')) {
      if (std::ranges::all_of(part, go::is_digit)) continue;
      if (const json::object* items = codec::find_object(at, "items")) at = resolved(items);
      const json::object* field = codec::find_object(codec::find_object(at, "properties"), part);
      at = resolved(field != nullptr ? field : codec::find_object(at, "additionalProperties"));
    }
    return at;
  }

  bool has(const Table& table, std::string_view field) const {
    if (field.starts_with('+')) return true;
    if (!field.starts_with('@')) {
      const std::string path = std::string(table.rows_field).append("/").append(field);
      return std::ranges::any_of(split_nonempty(table.schema, ' '),
                                 [&](const auto& name) { return find(name, path) != nullptr; });
    }
    const std::size_t slash = field.find('/');
    return find(field.substr(1, slash - 1), field.substr(slash)) != nullptr;
  }

 private:
  const json::object* named(std::string_view name) const {
    return codec::find_object(document_.at_pointer("/components/schemas").if_object(), name);
  }

  const json::object* resolved(const json::object* schema) const {
    const std::string_view reference = codec::find_text(schema, "$ref");
    return reference.empty() ? schema : named(reference.substr(reference.rfind('/') + 1));
  }

  json::value document_ =
      json::parse(read_file(source_path("src/roles/api/openapi.json"), 1U << 24U).value());
};

class Commands : public testing::Test {
 protected:
  Commands() {
    build_command_tree({}, &root_);
    collect({});
  }

  // The dispatcher's error for these words, or "ok".
  std::string check(std::vector<std::string> words) const {
    const Found found = find_command(root_, &words);
    const config::Flags flags = read_flags(found, words).value();
    for (const auto& checked :
         {check_extra_operands(found, flags), check_required_operands(found, flags),
          check_format(*found.command, flags)}) {
      if (!checked) return checked.error().message;
    }
    return "ok";
  }

  Command root_;
  std::vector<Found> all_;  // Those that run.

 private:
  void collect(const std::vector<std::string>& path) {
    std::vector<std::string> words = path;
    const Found found = find_command(root_, &words);
    if (found.command->run) all_.push_back(found);
    for (const Command& sub : found.command->commands) {
      words = path;
      words.push_back(sub.name);
      collect(words);
    }
  }
};

TEST_F(Commands, every_declared_field_is_in_the_openapi_document) {
  const OpenApiSchemas schemas;
  std::set<const Table*> checked;
  for (const Found& found : all_) {
    for (const Table* table : found.command->output.tables) {
      if (table->schema == kOwnRows || !checked.insert(table).second) continue;
      std::vector<std::string> fields = split_nonempty(table->name_field, ' ');
      for (const Column& column : table->columns) {
        for (const std::string_view field : split_at(column.fields, ' '))
          fields.emplace_back(field);
      }
      for (const std::string& field : fields)
        EXPECT_TRUE(schemas.has(*table, field))
            << found.path << ": " << table->schema << " lacks " << field;
    }
  }
  EXPECT_GT(checked.size(), 20U);
  for (const char* field : {"nmae", "missed_runs/nothing", "@Nothing/name", "@Pool/nothing"})
    EXPECT_FALSE(schemas.has({"Job", {}}, field)) << field;
}

TEST_F(Commands, every_command_has_json_or_says_why_not) {
  for (const Found& found : all_) {
    SCOPED_TRACE(found.path);
    const Output& output = found.command->output;
    const bool is_exempt = output.kind == Output::Kind::Exempt;
    EXPECT_EQ(output.exemption.empty(), !is_exempt);
    EXPECT_EQ(std::ranges::count(found.options(), "format", &config::Option::name),
              is_exempt ? 0 : 1);
    if (is_exempt) continue;
    EXPECT_EQ(short_flags_of(found)["-o"], "--format");
    EXPECT_THAT(formats_of(*found.command), testing::Contains("json"));
  }
}

TEST_F(Commands, every_list_has_names) {
  for (const Found& found : all_) {
    SCOPED_TRACE(found.path);
    const Command& command = *found.command;
    const bool is_list = command.name == "list" || command.summary.starts_with("List") ||
                         std::ranges::count(aliases_of(found.path), "ls") > 0;
    if (!is_list && command.output.kind != Output::Kind::List) continue;
    ASSERT_THAT(formats_of(command), testing::Contains("name"));
    EXPECT_NE(command.output.tables.front()->name_field, "");
  }
}

TEST_F(Commands, a_column_of_several_fields_has_a_format_for_rows) {
  for (const Found& found : all_) {
    for (const Table* table : found.command->output.tables) {
      for (const Column& column : table->columns) {
        EXPECT_TRUE(split_at(column.fields, ' ').size() == 1 ||
                    std::holds_alternative<Column::RowFormat>(column.format))
            << found.path << ": " << column.title;
      }
    }
  }
}

TEST_F(Commands, a_required_operand_has_an_error) {
  for (const Found& found : all_) {
    const Operands& operands = found.command->operands;
    // Its default comes from the environment or the context.
    if (found.words() == "recover plan") continue;
    EXPECT_TRUE(operands.usage.empty() || operands.usage.starts_with('[') ||
                !operands.if_missing.empty())
        << found.path;
  }
}

TEST_F(Commands, the_dispatcher_checks_operands) {
  EXPECT_EQ(check({"job", "get"}), "expected exactly one job name");
  EXPECT_EQ(check({"job", "get", ""}), "expected exactly one job name");
  EXPECT_THAT(check({"job", "get", "a", "b"}), testing::StartsWith("unexpected argument \"b\""));
  EXPECT_EQ(check({"job", "replay", "a"}), "expected a job name and a run");
  EXPECT_EQ(check({"job", "delete", "--all=false"}), "expected at least one job name");
  EXPECT_EQ(check({"job", "delete", "--all"}), "ok");
  EXPECT_EQ(check({"job", "delete", "a", ""}), "a job name must not be empty");
  EXPECT_EQ(check({"job", "create", "a", "--", "echo", ""}), "ok");
  EXPECT_EQ(check({"pipeline", "resume", "--from=a"}), "ok");
  EXPECT_THAT(
      check({"secret", "set", "a", "hidden"}),
      testing::AllOf(testing::StartsWith("expected"), testing::Not(testing::HasSubstr("hidden"))));
}

TEST_F(Commands, the_dispatcher_checks_the_format) {
  EXPECT_EQ(check({"job", "list", "-oname"}), "ok");
  EXPECT_EQ(check({"job", "run", "a", "-o", "json"}), "ok");
  EXPECT_EQ(check({"job", "run", "a", "-o", "name"}), "--format must be table, json or yaml");
  EXPECT_EQ(check({"job", "get", "a", "-o", "table"}), "--format must be json or yaml");
}

}  // namespace
}  // namespace dkron::cli
