#include "report.h"

#include <cstdio>
#include <cstdlib>

namespace dkron::sim {
namespace {

std::uint64_t seed_now = 0;
std::string flags_now;

}  // namespace

void name_simulation(std::uint64_t seed, std::string flags) {
  seed_now = seed;
  flags_now = std::move(flags);
}

void fail_simulation(const std::string& what) {
  std::fflush(stdout);
  std::fprintf(stderr, "%s%s\nsee it again: %s\n", failure_prefix(seed_now).c_str(), what.c_str(),
               repeat_command(seed_now, flags_now).c_str());
  // Nothing is worth an orderly end; objects in the middle of a step are not.
  std::_Exit(1);
}

std::string failure_prefix(std::uint64_t seed) {
  return "FAILED with seed " + std::to_string(seed) + ": ";
}

std::string repeat_command(std::uint64_t seed, const std::string& flags) {
  return "dkron_sim --seed=" + std::to_string(seed) + " " + flags;
}

}  // namespace dkron::sim
