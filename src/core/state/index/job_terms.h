// Term: one fact of a job's definition that lists can be filtered by, such as "the owner is ops".
//
// A filter matches a job if the filter's term is among the job's terms. Terms are plain values that
// exist only in memory, so their encoding and hash may differ between builds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace dkron::store {
class JobDefinition;
}

namespace dkron::state {

enum class TermKind : char { Metadata, Tag, Owner, Executor, Parent, Pool };

// A field (a kind and a key) is hashed to a group, and a value to a bucket of that group.
constexpr std::uint32_t kTermGroups = 128;
constexpr std::uint32_t kBucketsPerGroup = 4096;
// A term with a longer key and value is indexed by its bucket only.
constexpr std::size_t kMaxTermBytes = 320;
// A job with more terms has the overflow term instead of all of them.
constexpr std::size_t kMaxTermsPerJob = 32;

struct Term {
  std::string text;  // Identifies the term exactly. Empty if it exceeds kMaxTermBytes.
  std::uint32_t bucket = 0;
};
using Terms = std::vector<Term>;

// `key` is empty for the kinds that are not maps.
Term make_term(TermKind kind, std::string_view key, std::string_view value);
// Marks a job that may match any filter. No other term shares its bucket.
Term overflow_term();

// The tag "web:1" also yields the term for "web".
std::shared_ptr<const Terms> terms_of(const store::JobDefinition& definition);

}  // namespace dkron::state
