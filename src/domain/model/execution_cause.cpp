#include "domain/model/execution_cause.h"

#include <algorithm>
#include <chrono>

#include "domain/model/unicode.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

constexpr std::size_t kSearchedLines = 20;
constexpr std::size_t kSearchedLineBytes = 4096;

void append_without_userinfo(std::string_view word, std::string_view mask, std::string* text) {
  for (std::size_t scheme = word.find("://"); scheme != word.npos; scheme = word.find("://")) {
    text->append(word.substr(0, scheme + 3));
    word.remove_prefix(scheme + 3);
    const std::size_t at = word.substr(0, word.find('/')).rfind('@');
    if (at == word.npos) continue;
    text->append(mask);
    word.remove_prefix(at);
  }
  text->append(word);
}

// A parameter without a name is all value.
void append_without_values(std::string_view query, std::string_view mask, std::string* text) {
  for (;;) {
    const std::string_view parameter = query.substr(0, query.find('&'));
    const std::size_t equals = parameter.find('=');
    const std::size_t value = equals == parameter.npos ? 0 : equals + 1;
    text->append(parameter.substr(0, value)).append(value < parameter.size() ? mask : "");
    if (parameter.size() == query.size()) return;
    text->push_back('&');
    query.remove_prefix(parameter.size() + 1);
  }
}

// Servers quote a request without its host, as in "Cannot GET /a?token=1", so a path is enough.
void append_masked_word(std::string_view word, std::string_view mask, std::string* text) {
  const std::size_t mark = word.find('?');
  if (mark == word.npos || word.find('/') > mark) return append_without_userinfo(word, mask, text);
  const std::size_t end = word.find_last_not_of("'),.:;\\]}") + 1;
  append_without_userinfo(word.substr(0, mark + 1), mask, text);
  append_without_values(word.substr(mark + 1, end - mark - 1), mask, text);
  text->append(word.substr(end));
}

// Without terminal colors, control characters, and the credentials in URLs.
std::string quotable(std::string_view line) {
  line = line.substr(0, kSearchedLineBytes);
  std::string text;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line.substr(i, 2) == "\x1b[") {
      i = std::min(line.find_first_not_of("0123456789;:?", i + 2), line.size());
    } else {
      text += static_cast<unsigned char>(line[i]) < ' ' ? ' ' : line[i];
    }
  }
  text = to_valid_utf8(mask_urls(go::trim_space(text)));
  if (text.size() <= kCauseQuoteLimitBytes) return text;
  text.resize(kCauseQuoteLimitBytes);
  return std::string(whole_characters(text)) + "...";
}

// Closing brackets, markup, the frames of a stack trace and the node's own notes explain nothing.
bool is_informative(std::string_view line) {
  return line.find_first_not_of(" {}[]()-=*^~.,;") != line.npos && !line.starts_with('<') &&
         !line.starts_with("at ") && !line.starts_with("node: a background process") &&
         !line.starts_with("Warning: the response body");
}

// The executor's error in the first line does not count.
std::string last_informative_line(std::string_view output) {
  for (std::size_t lines = 0; lines < kSearchedLines; ++lines) {
    const std::size_t start = output.find_last_of("\r\n");
    if (start == output.npos) break;
    if (std::string line = quotable(output.substr(start + 1)); is_informative(line)) return line;
    output = output.substr(0, start);
  }
  return {};
}

// The shell executor notes its limit, which a grace period does not extend.
Duration time_limit_of(const Execution& execution) {
  constexpr std::string_view kNote = "execution time exceeding defined timeout ";
  if (const std::size_t note = execution.output.rfind(kNote); note != std::string::npos) {
    const auto rest = std::string_view(execution.output).substr(note + kNote.size());
    if (const auto limit = parse_duration(rest.substr(0, rest.find(". ")))) return *limit;
  }
  if (execution.started_at.is_zero()) return Duration(0);
  const Duration length = execution.finished_at - execution.started_at;
  return length < milliseconds(950) ? Duration(std::chrono::floor<milliseconds>(length))
                                    : Duration(std::chrono::round<seconds>(length));
}

struct Cause {
  std::string kind{};
  std::string particulars{};
};

Cause failure_cause_of(const Execution& execution) {
  const std::string_view error = error_line_of(execution.output);
  std::string status;
  bool is_error_redundant = false;
  if (execution.http_status != 0) {
    status = http_status_text(execution.http_status);
    is_error_redundant = error.starts_with("received response code");
    // What follows a colon explains the status, as the address of a redirect does.
    if (const std::size_t colon = error.find(": "); is_error_redundant && colon != error.npos)
      return {status, ": " + quotable(error.substr(colon + 2))};
  } else if (const std::int32_t code = execution.exit_code.value_or(0); code != 0) {
    status = "exit code " + std::to_string(code);
    is_error_redundant = error == "exit status " + std::to_string(code);
  }
  const std::string quote =
      is_error_redundant ? last_informative_line(execution.output) : quotable(error);
  if (status.empty()) return {quote};
  return {status, quote.empty() ? "" : ": " + quote};
}

Cause cause_of(const Execution& execution) {
  if (execution.finished_at.is_zero()) return {};
  if (execution.success)
    return {is_http_error(execution.http_status) ? http_status_text(execution.http_status) : ""};
  if (!execution.canceled_by.empty()) return {"canceled by " + quotable(execution.canceled_by)};
  if (execution.lost) return {"lost on the node " + execution.node_name, "; it may have run"};
  if (execution.timed_out) {
    const Duration limit = time_limit_of(execution);
    return {"timed out", limit > Duration(0) ? " after " + format_duration(limit) : ""};
  }
  if (execution.output.ends_with(" bytes). Job was killed")) return {"exceeded its memory limit"};
  return failure_cause_of(execution);
}

}  // namespace

std::string http_status_text(std::uint32_t status) {
  return "HTTP " + std::to_string(status);
}

std::string_view error_line_of(std::string_view output) {
  const std::string_view line = output.substr(0, output.find_first_of("\r\n"));
  const std::size_t url_end = line.find("\": ");
  const bool has_url = url_end != line.npos && line.find(" \"http") < url_end;
  return has_url ? line.substr(url_end + 3) : line;
}

std::string mask_urls(std::string_view text, std::string_view mask) {
  std::string masked;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find_first_of(" \t\r\n\"<>`"));
    append_masked_word(word, mask, &masked);
    masked.append(text.substr(word.size(), 1));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return masked;
}

std::string describe_cause(const Execution& execution) {
  const Cause cause = cause_of(execution);
  return cause.kind + cause.particulars;
}

std::string describe_cause_briefly(const Execution& execution) {
  return cause_of(execution).kind;
}

bool found_no_node(const Execution& execution) {
  return execution.found_no_node ||
         (execution.node_name.empty() && execution.output.starts_with("no target nodes"));
}

}  // namespace dkron::model
