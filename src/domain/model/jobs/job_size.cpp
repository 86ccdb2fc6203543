#include "domain/model/jobs/job_size.h"

#include <type_traits>

#include "domain/model/rows.h"

namespace dkron::model {
namespace {

struct SizeEstimate {
  static constexpr std::size_t kEntryBytes = 6;  // The tags and lengths of an entry of a map.
  std::size_t limit_bytes = 0;
  std::size_t size_bytes = 0;

  void add(const std::string& text) { size_bytes += text.size(); }
  void add(const Need& need) { add(need.job); }
  void add(const JobSecrets& secrets) {
    add(secrets.env);
    add(secrets.config);
  }
  void add(const DeclaredInput& input) {
    add(input.default_value);
    add(input.options);
  }
  template <class Value>
  void add(const Value& value) {
    if constexpr (requires { value.has_value(); }) {
      if (value) add(*value);
    } else if constexpr (requires { value.second; }) {
      add(value.first);
      add(value.second);
    } else if constexpr (requires { value.begin(); }) {
      for (const auto& entry : value) {
        size_bytes += kEntryBytes;
        if (size_bytes > limit_bytes) return;
        add(entry);
      }
    } else {
      static_assert(std::is_trivially_copyable_v<Value>, "a type that can grow must be counted");
    }
  }
};

}  // namespace

bool is_roughly_within(const Job& job, std::size_t limit_bytes) {
  SizeEstimate estimate{limit_bytes};
#define DK_JOB_SETTING(key, field, ...) estimate.add(job.field);
#define DK_JOB_STATUS(...)
#include "domain/model/jobs/job_fields.inc"
  return estimate.size_bytes <= limit_bytes;
}

Result<void> check_size(const Job& job) {
  if (to_definition(job).ByteSizeLong() <= kJobLimitBytes) return {};
  return fail(ErrorCode::InvalidArgument, "the job is larger than 256 KiB");
}

}  // namespace dkron::model
