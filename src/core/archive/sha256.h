// SHA-256 over bytes that come in parts, as sha256sum prints it. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace dkron::archive {

class Sha256 {
 public:
  Sha256();
  ~Sha256();
  Sha256(const Sha256&) = delete;
  Sha256& operator=(const Sha256&) = delete;

  void add(std::string_view bytes);
  std::string hex();  // Once, at the end.

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace dkron::archive
