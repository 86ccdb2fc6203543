#include "tools/cli/output/printing.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>

#include <algorithm>
#include <cstdio>

#include "lib/base/assert.h"
#include "lib/base/file.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/tree.h"

namespace dkron::cli {
namespace {

std::string as_printable_lines(const std::string& text) {
  return escape_control_characters_in_lines(text.ends_with('\n') ? text : text + "\n");
}

bool prints_by_itself(const Output& output) {
  return output.kind == Output::Kind::File || output.kind == Output::Kind::Exempt;
}

// Unless a secret is lost, the status stays, or a script would repeat what the command has changed.
Result<void> check_text_written(const Output& output, const Reply& reply) {
  if (prints_by_itself(output) || (std::fflush(stdout) == 0 && std::ferror(stdout) == 0)) return {};
  struct stat file{};
  const bool is_unwanted =
      ::fstat(STDOUT_FILENO, &file) != 0 || S_ISFIFO(file.st_mode) || S_ISSOCK(file.st_mode);
  if (is_unwanted) return {};  // It was closed, or its reader has had enough.
  if (reply.is_only_copy)
    return fail(ErrorCode::Io, "cannot write to standard output, so the new secret is lost");
  std::fputs("warning: cannot write to standard output\n", stderr);
  return {};
}

std::string data_text(const Flags& flags, const Reply& reply) {
  if (reply.body) return as_printable_lines(formatted(flags, *reply.body));
  if (!reply.data.is_null())
    return as_printable_lines(formatted(flags, json::serialize(reply.data)));
  DK_ASSERT(reply.status != 0 || reply.error);
  return "";
}

const Table* table_of(const Output& output, const Reply& reply) {
  DK_ASSERT(reply.table == nullptr || std::ranges::contains(output.tables, reply.table));
  if (reply.table != nullptr || output.kind != Output::Kind::List) return reply.table;
  return output.tables.front();
}

// The descriptor is redirected, so that this also holds for child processes such as an editor.
Result<Reply> run_on_standard_error(const Command& command, const Flags& flags) {
  prints_to_terminal();  // It keeps the answer of its first call.
  std::fflush(stdout);
  const UniqueFd original(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  if (!original.is_open() || ::dup2(STDERR_FILENO, STDOUT_FILENO) < 0) return command.run(flags);
  Result<Reply> reply = command.run(flags);
  std::fflush(stdout);
  std::clearerr(stdout);
  ::dup2(original.get(), STDOUT_FILENO);
  return reply;
}

}  // namespace

std::vector<std::string_view> formats_of(const Command& command) {
  if (!command.run) return {};
  switch (command.output.kind) {
    case Output::Kind::Summary: return {"table", "json", "yaml"};
    case Output::Kind::List: return {"table", "json", "yaml", "name"};
    case Output::Kind::Document:
    case Output::Kind::File: return {"json", "yaml"};
    case Output::Kind::Exempt: break;
  }
  return {};
}

std::optional<Option> format_option_of(const Command& command) {
  if (!command.run || prints_by_itself(command.output)) return std::nullopt;
  if (command.output.kind == Output::Kind::Document) return kDocumentFormat;
  return Option{"format", Type::String, "table",
                command.output.kind == Output::Kind::List
                    ? "Output format: table, json, yaml or name"
                    : "Output format: table, json or yaml"};
}

Result<void> check_format(const Command& command, const Flags& flags) {
  if (!flags.has("format") || std::ranges::contains(formats_of(command), flags.get("format", {})))
    return {};
  switch (command.output.kind) {
    case Output::Kind::List:
      return usage_error("--format must be table, json or yaml, or name for only the names");
    case Output::Kind::Document: return usage_error("--format must be json or yaml");
    case Output::Kind::File: return usage_error("--format must be yaml or json");
    default: return usage_error("--format must be table, json or yaml");
  }
}

std::string formatted(const Flags& flags, const std::string& json_text) {
  if (flags.get("format", {}) != "yaml") return json_text;
  // Text that is not JSON is printed as it is.
  return jobfile::json_to_yaml(json_text).value_or(json_text);
}

std::string output_text(const Output& output, const Flags& flags, const Reply& reply) {
  if (prints_by_itself(output)) return "";
  const Table* table = table_of(output, reply);
  const auto rows = [&]() -> const json::array& {
    return reply.rows ? *reply.rows : rows_in(*table, reply.data);
  };
  if (flags.get("format", {}) == "name") {
    DK_ASSERT(table != nullptr);
    return names_text(*table, rows());
  }
  if (output.kind == Output::Kind::Document || !shows_text(flags)) return data_text(flags, reply);
  std::string text;
  if (table != nullptr && !reply.omits_table)
    text = table_text(*table, rows(), reply.extra_columns);
  if (reply.is_verbatim || reply.text.empty()) return text + reply.text;
  return text + as_printable_lines(reply.text);
}

Result<int> run_and_print(const Command& command, const Flags& flags) {
  DK_ASSERT(command.run);
  const bool keeps_output = prints_by_itself(command.output) || shows_text(flags);
  DK_ASSIGN(const Reply reply,
            keeps_output ? command.run(flags) : run_on_standard_error(command, flags));
  print(output_text(command.output, flags, reply));
  if (!keeps_output && !reply.error && (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) &&
      errno != EPIPE)
    return fail_errno("cannot write to standard output", errno);
  if (keeps_output && !reply.error) DK_TRY(check_text_written(command.output, reply));
  if (!reply.notes.empty() || reply.error) std::fflush(stdout);
  for (const std::string& note : reply.notes) std::fputs(as_printable_lines(note).c_str(), stderr);
  if (reply.error) return fail(*reply.error);
  return reply.status;
}

}  // namespace dkron::cli
