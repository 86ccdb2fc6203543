#include "domain/model/user_reason.h"

#include <cstddef>
#include <string>

#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"

namespace dkron::model {

Result<void> check_optional_reason(std::string_view reason) {
  constexpr std::size_t kLimitBytes = 500;
  if (reason.size() <= kLimitBytes && escape_control_characters(reason) == reason) return {};
  return invalid("the reason must be one line of at most 500 bytes");
}

Result<void> check_required_reason(std::string_view action, std::string_view reason) {
  if (!go::trim_space(reason).empty() && check_optional_reason(reason)) return {};
  return invalid(std::string(action) + " needs a reason: one line of at most 500 bytes");
}

}  // namespace dkron::model
