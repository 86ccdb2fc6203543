// Table: the columns in which a command shows a list of JSON objects.
//
// A column names the fields that it reads, and its format sees no others. commands_test.cpp holds
// these names against the OpenAPI document. A field is written in one of these ways:
//   name, Tags/dc, runs/0/id   a field of the table's schema, or a path into one
//   @NodeLoad/load             a field of another schema; the command adds that object to the row
//                              under the key "@NodeLoad"
//   +activity                  a value that the command computes, and adds under that key
// Pure functions.
#pragma once

#include <boost/json/fwd.hpp>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "tools/cli/api_command.h"

namespace dkron::cli {

struct Column {
  // For a column of one field. Gets the object that holds the field, and the field's name.
  using FieldFormat = std::string (*)(const json::object&, std::string_view);
  // Gets a row that has only the column's fields.
  using RowFormat = std::string (*)(const json::object&);
  enum class Shown {
    Always,
    IfAny,        // Some cell is not "-".
    IfDifferent,  // The cells other than "-" are not all the same.
    OnRequest     // The command names it in `extra_columns`.
  };

  std::string_view title;
  std::string_view fields;  // Separated by spaces.
  std::variant<FieldFormat, RowFormat> format = text_of;
  Shown shown = Shown::Always;
};

// The schema of a table whose rows the command makes itself.
inline constexpr std::string_view kOwnRows;

struct Table {
  std::string_view schema;  // Its name in openapi.json, and those that extend it; or kOwnRows.
  std::span<const Column> columns;
  std::string_view name_field{};  // What `-o name` prints: the value that other commands take.
  std::string_view rows_field{};  // If the schema is not that of a row: its field with the rows.
};

// The rows in a response: the response itself, or its `rows_field`. Empty if that is no list.
const json::array& rows_in(const Table& table, const json::value& data);

// Both skip what is not an object.
std::string table_text(const Table& table, const json::array& rows,
                       std::span<const std::string_view> extra_columns = {});
// Each name once, on its own line.
std::string names_text(const Table& table, const json::array& rows);

// Formats, in addition to text_of(), text_or_dash(), pairs_or_dash() and time_of().
std::string yes_or_no(const json::object& object, std::string_view name);
std::string length_of(const json::object& object, std::string_view name);  // Of a list.
// A terminal gets the usual form, and a program the field's own text. "-" when absent.
std::string exact_time_of(const json::object& object, std::string_view name);
// The same for a duration, but empty when absent.
std::string duration_of(const json::object& object, std::string_view name);

}  // namespace dkron::cli
