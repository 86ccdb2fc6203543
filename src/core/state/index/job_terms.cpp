#include "core/state/index/job_terms.h"

#include <functional>

#include "domain/model/jobs/job.h"
#include "domain/model/rows.h"
#include "store.pb.h"

namespace dkron::state {
namespace {

Terms all_terms_of(const store::JobDefinition& definition) {
  Terms terms;
  terms.reserve(8);
  const auto add = [&terms](TermKind kind, std::string_view key, std::string_view value) {
    terms.push_back(make_term(kind, key, value));
  };
  for (const auto& [key, value] : definition.metadata().entries())
    add(TermKind::Metadata, key, value);
  for (const auto& [key, value] : definition.tags().entries()) {
    add(TermKind::Tag, key, value);
    const auto filter = model::parse_tag_filter(value);
    if (filter && filter->value != value) add(TermKind::Tag, key, filter->value);
  }
  if (!definition.owner().empty()) add(TermKind::Owner, "", definition.owner());
  if (!definition.executor().empty()) add(TermKind::Executor, "", definition.executor());
  if (!definition.pool().empty()) add(TermKind::Pool, "", definition.pool());
  for (const std::string& parent : model::parents_of(definition)) add(TermKind::Parent, "", parent);
  return terms;
}

}  // namespace

Term make_term(TermKind kind, std::string_view key, std::string_view value) {
  const std::hash<std::string_view> hash;
  const std::size_t field = hash(key) + static_cast<std::size_t>(kind);
  Term term;
  term.bucket = static_cast<std::uint32_t>(field % kTermGroups * kBucketsPerGroup +
                                           (field / kTermGroups + hash(value)) % kBucketsPerGroup);
  if (key.size() + value.size() > kMaxTermBytes) return term;
  // The kind, the key's length in two bytes, the key, the value.
  term.text = {static_cast<char>(kind), static_cast<char>(key.size() >> 8),
               static_cast<char>(key.size())};
  term.text.append(key).append(value);
  return term;
}

Term overflow_term() {
  return Term{"", kTermGroups * kBucketsPerGroup};
}

std::shared_ptr<const Terms> terms_of(const store::JobDefinition& definition) {
  Terms terms = all_terms_of(definition);
  if (terms.size() > kMaxTermsPerJob) terms = Terms{overflow_term()};
  return std::make_shared<const Terms>(std::move(terms));
}

}  // namespace dkron::state
