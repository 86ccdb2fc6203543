// The seed of every randomised unit test. It is fixed, so that a test passes or fails the same way
// for everyone. `SEED=n` in the environment overrides it, which is how `./dev soak` varies it.
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>

namespace dkron {

// Prints the seed on the first call, so that a failure can be repeated.
inline std::uint64_t test_seed() {
  static const std::uint64_t seed = [] {
    const char* given = std::getenv("SEED");
    const bool is_given = given != nullptr && *given != '\0';
    const unsigned long long value = is_given ? std::strtoull(given, nullptr, 10) : 1;
    std::printf("SEED=%llu\n", value);
    return value;
  }();
  return seed;
}

}  // namespace dkron
