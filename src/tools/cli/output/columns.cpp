#include "tools/cli/output/columns.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/table.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

std::string format_field(const json::value& row, std::string_view path,
                         Column::FieldFormat format) {
  DK_ASSERT(!path.contains(' '));
  const std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return format(row.get_object(), path);
  json::error_code missing;
  const json::value* holder =
      row.find_pointer(std::string("/").append(path.substr(0, slash)), missing);
  const std::string_view name = path.substr(slash + 1);
  if (holder == nullptr || !holder->is_object()) return format(json::object(), name);
  return format(holder->get_object(), name);
}

std::string format_cell(const Column& column, const json::value& row) {
  if (const auto* format = std::get_if<Column::FieldFormat>(&column.format))
    return format_field(row, column.fields, *format);
  json::object declared;
  for (const std::string_view path : split_at(column.fields, ' ')) {
    const std::string_view key = path.substr(0, path.find('/'));
    if (const json::value* value = row.get_object().if_contains(key)) declared.emplace(key, *value);
  }
  return std::get<Column::RowFormat>(column.format)(declared);
}

bool are_worth_showing(const std::vector<std::string>& cells, Column::Shown shown) {
  if (shown != Column::Shown::IfAny && shown != Column::Shown::IfDifferent) return true;
  std::set<std::string_view> values(cells.begin(), cells.end());
  values.erase("-");
  return values.size() > (shown == Column::Shown::IfAny ? 0U : 1U);
}

}  // namespace

const json::array& rows_in(const Table& table, const json::value& data) {
  static const json::array kNoRows;
  if (table.rows_field.empty()) return data.is_array() ? data.get_array() : kNoRows;
  return data.is_object() ? array_in(data.get_object(), table.rows_field) : kNoRows;
}

std::string table_text(const Table& table, const json::array& rows,
                       std::span<const std::string_view> extra_columns) {
  std::vector<std::string> head;
  std::vector<std::vector<std::string>> lines;
  for (const Column& column : table.columns) {
    if (column.shown == Column::Shown::OnRequest &&
        !std::ranges::contains(extra_columns, column.title))
      continue;
    std::vector<std::string> cells;
    for (const json::value& row : rows) {
      if (row.is_object()) cells.push_back(format_cell(column, row));
    }
    if (!are_worth_showing(cells, column.shown)) continue;
    head.emplace_back(column.title);
    lines.resize(cells.size());
    for (std::size_t i = 0; i < cells.size(); ++i) lines[i].push_back(std::move(cells[i]));
  }
  return format_table(head, lines);
}

std::string names_text(const Table& table, const json::array& rows) {
  DK_ASSERT(!table.name_field.empty());
  std::set<std::string> printed;
  std::string text;
  for (const json::value& row : rows) {
    const std::string name = row.is_object() ? format_field(row, table.name_field, text_of) : "";
    if (!name.empty() && printed.insert(name).second)
      text.append(escape_control_characters(name)).append("\n");
  }
  return text;
}

std::string yes_or_no(const json::object& object, std::string_view name) {
  return is_true(object, name) ? "yes" : "no";
}

std::string length_of(const json::object& object, std::string_view name) {
  return std::to_string(array_in(object, name).size());
}

std::string exact_time_of(const json::object& object, std::string_view name) {
  return prints_to_terminal() ? time_of(object, name) : text_or_dash(object, name);
}

std::string duration_of(const json::object& object, std::string_view name) {
  const std::string text = text_of(object, name);
  const auto length = parse_duration(text);
  return length ? shown_duration(*length, text) : text;
}

}  // namespace dkron::cli
