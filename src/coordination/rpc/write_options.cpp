#include "coordination/rpc/write_options.h"

#include <algorithm>
#include <charconv>

#include "coordination/rpc/metadata.h"

namespace dkron::rpc {
namespace {

constexpr std::string_view kExists = "exists";
constexpr std::string_view kAbsent = "absent";

std::string join(const std::vector<std::uint64_t>& numbers) {
  std::string text;
  for (const std::uint64_t number : numbers)
    text += (text.empty() ? "" : ",") + std::to_string(number);
  return text;
}

// What is no number counts as 0, which is no revision.
std::vector<std::uint64_t> split(std::string_view text) {
  std::vector<std::uint64_t> numbers;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(','), text.size());
    std::from_chars(text.data(), text.data() + end, numbers.emplace_back(0));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return numbers;
}

}  // namespace

void add_repeatable(const state::Repeatable& repeatable, MetadataEntries* metadata) {
  if (repeatable.request_id == 0) return;
  metadata->emplace_back(kRepeatableKey, join({repeatable.request_id, repeatable.fingerprint}));
}

void add_write_options(const state::WriteOptions& options, MetadataEntries* metadata) {
  using Kind = state::Condition::Kind;
  switch (options.only_if.kind) {
    case Kind::None: break;
    case Kind::Exists: metadata->emplace_back(kOnlyIfKey, kExists); break;
    case Kind::Absent: metadata->emplace_back(kOnlyIfKey, kAbsent); break;
    case Kind::Revision: metadata->emplace_back(kOnlyIfKey, join(options.only_if.revisions)); break;
  }
  add_repeatable(options.repeatable, metadata);
  if (!options.by.empty()) metadata->emplace_back(kByKey, options.by);
  if (!options.proof.empty()) metadata->emplace_back(kProofKey, options.proof);
}

state::Repeatable read_repeatable(std::string_view text) {
  const auto numbers = split(text);
  return numbers.size() == 2 ? state::Repeatable{numbers[0], numbers[1]} : state::Repeatable();
}

state::WriteOptions read_write_options(std::string_view only_if, std::string_view repeatable,
                                       std::string by, std::string proof) {
  using Kind = state::Condition::Kind;
  state::WriteOptions options;
  if (only_if == kExists) {
    options.only_if.kind = Kind::Exists;
  } else if (only_if == kAbsent) {
    options.only_if.kind = Kind::Absent;
  } else if (!only_if.empty()) {
    options.only_if = {Kind::Revision, split(only_if)};
  }
  options.repeatable = read_repeatable(repeatable);
  options.by = std::move(by);
  options.proof = std::move(proof);
  return options;
}

}  // namespace dkron::rpc
