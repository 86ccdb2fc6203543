// NatsRelay: lets libnats 3.4 use TLS with a server that offers it without requiring it.
//
// That version ignores `tls_available` in the server's greeting. The relay accepts one connection
// on loopback, greets it with `tls_required` instead, and then copies bytes both ways on two
// threads of its own. TLS stays between the library and the server. For one thread at a time.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "extensions/executor/broker_url.h"
#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::executor {

class NatsRelay {
 public:
  // Blocks. Null if the server does not offer TLS, or cannot be reached within `limit`.
  static std::unique_ptr<NatsRelay> open(const BrokerUrl& url, milliseconds limit);

  NatsRelay(UniqueFd server, UniqueFd listener, std::string greeting);
  ~NatsRelay();

  std::string address() const;

 private:
  void run(const std::string& greeting);

  const UniqueFd server_;
  const UniqueFd listener_;
  std::thread thread_;
};

}  // namespace dkron::executor
