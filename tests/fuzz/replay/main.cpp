// Runs a fuzz target without libFuzzer: on each seed file, and then on random mutations of them.
// The same SEED gives the same inputs.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "lib/base/file.h"
#include "lib/base/test_seed.h"
#include "targets.h"

namespace {

constexpr std::size_t kMaxSeedBytes = std::size_t{16} << 20;
constexpr std::size_t kMaxEditBytes = 16;

void run(FuzzTarget target, const std::string& input) {
  // The copy has no terminator and no spare capacity, so that ASan sees a read past its end.
  const std::vector<std::uint8_t> bytes(input.begin(), input.end());
  const std::uint8_t none = 0;
  target(bytes.empty() ? &none : bytes.data(), bytes.size());
}

void mutate(std::string* input, const std::string& other, std::mt19937_64& random) {
  const std::size_t at = random() % (input->size() + 1);
  const std::size_t length = 1 + random() % kMaxEditBytes;
  switch (random() % 5) {
    case 0: input->erase(at, length); break;
    case 1: input->resize(at); break;
    case 2: input->insert(at, other, random() % (other.size() + 1), length); break;
    case 3: input->insert(at, length, static_cast<char>(random())); break;
    default: input->replace(at, 1, 1, static_cast<char>(random())); break;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4 || !kFuzzTargets.contains(argv[1])) {
    std::fprintf(stderr, "usage: %s TARGET SEED_DIRECTORY MUTATIONS\n", argv[0]);
    return 2;
  }
  const FuzzTarget target = kFuzzTargets.at(argv[1]);
  std::vector<std::string> seeds;
  for (const auto& entry : std::filesystem::directory_iterator(argv[2]))
    seeds.push_back(dkron::read_file(entry.path(), kMaxSeedBytes).value());
  if (seeds.empty()) {
    std::fprintf(stderr, "%s has no seed files\n", argv[2]);
    return 1;
  }
  std::ranges::sort(seeds);
  std::mt19937_64 random(dkron::test_seed());
  run(target, "");
  for (const std::string& seed : seeds) run(target, seed);
  for (int left = std::stoi(argv[3]); left > 0; --left) {
    std::string input = seeds[random() % seeds.size()];
    for (auto edits = 1 + random() % 3; edits > 0; --edits)
      mutate(&input, seeds[random() % seeds.size()], random);
    run(target, input);
  }
  return 0;
}
