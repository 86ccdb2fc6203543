#include "extensions/executor/shell/pipefail.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "domain/model/jobs/shell_pipes.h"
#include "extensions/executor/config_text.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::executor {

bool needs_pipefail(const Config& config) {
  const auto is_true = [&config](std::string_view key) {
    const std::string_view value = find_value(config, key);
    return !value.empty() && go::parse_bool(value).value_or(false);
  };
  return is_true("pipefail") && is_true("shell") && model::has_pipe(find_value(config, "command"));
}

std::string with_pipefail(std::string_view command) {
  return fmt::format(R"(set -- '{}' sh "$@"; {})", fmt::join(split_at(command, '\''), R"('\'')"),
                     kPipefailScript);
}

}  // namespace dkron::executor
