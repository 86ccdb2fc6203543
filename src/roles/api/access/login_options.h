// What the routes under /v1/auth/ need; filled in by agent/.
#pragma once

#include <string>

#include "lib/base/time.h"

namespace dkron::oidc {
class CodeFlow;
}

namespace dkron::api {

struct LoginOptions {
  oidc::CodeFlow* code_flow = nullptr;  // Null: single sign-on is off.
  std::string redirect_url{};
  Duration session_ttl = hours(8);
  bool has_https = false;
};

}  // namespace dkron::api
