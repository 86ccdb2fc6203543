#include "domain/model/jobs/shell_pipes.h"

#include <algorithm>
#include <cstddef>

namespace dkron::model {

bool has_pipe(std::string_view script) {
  if (!script.contains('|')) return false;
  char quote = 0;
  int parentheses = 0;
  for (std::size_t i = 0; i < script.size(); ++i) {
    const char c = script[i];
    const char before = i == 0 ? ' ' : script[i - 1];
    const bool is_or = quote == 0 && script.substr(i).starts_with("||");
    if (is_or || (c == '\\' && quote != '\'')) {
      ++i;
    } else if (quote == '"' && script.substr(i).starts_with("$(")) {
      const std::size_t end = std::min(script.find(')', i), script.size());
      const std::string_view inner = script.substr(i, end - i);
      if (inner.find(" | ") != inner.npos) return true;
      i = end;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == '#' && (before == ' ' || before == '\t' || before == '\n')) {
      i = std::min(script.find('\n', i), script.size());
    } else if (c == '(' || c == ')') {
      parentheses = std::max(0, parentheses + (c == '(' ? 1 : -1));
    } else if (c == '|' && before != '>') {
      const std::size_t end = script.find_first_of("();\n'\"", i);
      const bool is_pattern = parentheses == 0 && end != script.npos && script[end] == ')';
      if (!is_pattern) return true;
      i = end;
    }
  }
  return false;
}

}  // namespace dkron::model
