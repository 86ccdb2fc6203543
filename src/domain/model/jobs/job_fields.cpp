#include "domain/model/jobs/job_fields.h"

#include <algorithm>
#include <cstddef>

#include "lib/base/text/edit_distance.h"

namespace dkron::model {
namespace {

constexpr JobField kJobFields[] = {
#define DK_JOB_SETTING(key, field, kind, version, bits, ...)       \
  {.name = (key),                                                  \
   .member = #field,                                               \
   .type = FieldType::kind,                                        \
   .since = (version),                                             \
   .flags = (bits),                                                \
   .is_set = [](const Job& job) { return is_nonzero(job.field); }, \
   .description = __VA_ARGS__},
#define DK_JOB_STATUS(key, field, kind, version, bits, ...) \
  DK_JOB_SETTING(key, field, kind, version, (bits) | kComputed, __VA_ARGS__)
#include "domain/model/jobs/job_fields.inc"
};

}  // namespace

std::span<const JobField> job_fields() {
  return kJobFields;
}

const JobField* find_job_field(std::string_view name) {
  const JobField* found = std::ranges::find(kJobFields, name, &JobField::name);
  return found == std::end(kJobFields) ? nullptr : found;
}

std::string_view find_closest_field(std::string_view name) {
  std::size_t limit = name.size() <= 4 ? 2 : 3;
  std::string_view closest;
  for (const JobField& field : kJobFields) {
    // The distance is at least the difference of the lengths, and costs their product.
    if (name.size() >= field.name.size() + limit) continue;
    const std::size_t distance = edit_distance(name, field.name);
    if (distance >= limit || field.has(kComputed)) continue;
    limit = distance;
    closest = field.name;
  }
  return closest;
}

bool is_near_miss(std::string_view given, std::string_view name) {
  if (name.empty() || given.size() > name.size() + 2) return false;
  // Two edits turn one short word into another, unless they only swap letters.
  const bool allows_two = name.size() > 7 || std::ranges::is_permutation(given, name);
  return edit_distance(given, name) <= (allows_two ? 2U : 1U);
}

}  // namespace dkron::model
