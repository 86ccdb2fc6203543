// What a command declares about its output, and the value that it returns.
//
// The dispatcher gives every command the flag --format that fits its Output, and prints its Reply
// in that format (printing.h). Plain values.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/config/flags.h"
#include "lib/base/error.h"

namespace dkron::cli {

struct Table;  // See columns.h.

struct Output {
  enum class Kind {
    Summary,   // Text for people, or JSON or YAML.
    List,      // The same, and the text is a table. Also has the format `name`.
    Document,  // Only JSON or YAML.
    File,      // A job file or the like. The command declares --format, and prints the file itself.
    Exempt     // It has no --format.
  };
  Kind kind = Kind::Summary;
  std::vector<const Table*> tables{};  // All that it may print. A list begins with its own.
  std::string_view exemption{};        // Why it has no --format.
};

template <class... Tables>
Output list_of(const Table& list, const Tables&... others) {
  return {Output::Kind::List, {&list, &others...}};
}
template <class... Tables>
Output summary_with(const Tables&... tables) {
  return {Output::Kind::Summary, {&tables...}};
}
inline Output document_output() {
  return {Output::Kind::Document};
}
inline Output file_output() {
  return {Output::Kind::File};
}
inline Output no_data_because(std::string_view reason) {
  return {Output::Kind::Exempt, {}, reason};
}

// A command that asks a question or reports progress also prints while it runs. If the user has
// asked for data, those lines go to standard error.
struct Reply {
  boost::json::value data{};          // Required for success, unless there is a `body`.
  std::optional<std::string> body{};  // JSON that is printed as it is, instead of `data`.
  std::string text{};                 // Follows the table, if there is one.
  int status = 0;                     // The exit status.
  std::vector<std::string> notes{};   // Lines for standard error, after the output in any format.
  std::optional<Error> error{};       // The command fails with it after the output.

  const Table* table = nullptr;  // One that the command declares. A list defaults to its first.
  std::optional<boost::json::array> rows{};       // If the table's rows are not in `data`.
  std::vector<std::string_view> extra_columns{};  // The titles of those shown on request.
  bool omits_table = false;                       // It is empty, or has been printed already.
  bool is_verbatim = false;                       // `text` is neither escaped nor ended.
  bool is_only_copy = false;                      // It has a secret that cannot be shown again.
};

// Whether the text and the table are printed. If not, a command can skip what only they need.
inline bool shows_text(const config::Flags& flags) {
  return !flags.has("format") || flags.get("format", {}) == "table";
}

// The data for one object that a command has changed, such as a job that it has "deleted".
inline boost::json::object change_of(std::string_view kind, std::string_view name,
                                     std::string_view result) {
  return {{"kind", kind}, {"name", name}, {"result", result}};
}

}  // namespace dkron::cli
