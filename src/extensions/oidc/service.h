// Service: single sign-on and JWT bearer tokens, as the settings ask for them.
//
// It owns the thread that talks to identity providers, which starts with the first request to one.
// Main loop's thread.
#pragma once

#include <memory>

#include "domain/auth/authenticator.h"
#include "domain/config/login_settings.h"
#include "lib/base/task_loop.h"

namespace dkron::oidc {

class CodeFlow;

class Service {
 public:
  // Makes `authenticator` accept JWTs if an issuer is configured.
  Service(TaskLoop& loop, const config::Login& settings, auth::Authenticator& authenticator);
  ~Service();

  CodeFlow* code_flow() const;  // Null without oidc-issuer.

 private:
  struct Parts;
  std::shared_ptr<Parts> parts_;
};

}  // namespace dkron::oidc
