#include "roles/api/pipelines/mark_request.h"

#include "domain/model/user_reason.h"
#include "domain/model/values.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

Result<model::Values> read_marked_values(const JsonFields& fields) {
  constexpr const char* kRule = "values must be an object of strings";
  model::Values values;
  if (!fields.contains("values")) return values;
  if (!fields.at("values").is(codec::ValueKind::Map)) return invalid(kRule);
  for (const auto [name, value] : fields.at("values")) {
    if (!value.is(codec::ValueKind::String)) return invalid(kRule);
    values[name.text()] = value.text();
  }
  if (const auto valid = model::validate_values(values); !valid)
    return invalid("values: " + valid.error().message);
  return values;
}

}  // namespace

Result<state::ResumeRequest> read_mark(const auth::Principal& caller, const JsonFields& fields,
                                       const std::string& step) {
  DK_ASSIGN(const std::string reason, string_field(fields, "reason"));
  DK_TRY(model::check_required_reason("a mark", reason));
  DK_ASSIGN(const auto values, read_marked_values(fields));
  // Values change what later steps do. Whoever may write the job could have it produce any.
  if (!values.empty() && !auth::may(caller, auth::Capability::Write, step))
    return auth::deny(caller, auth::Capability::Write, step);
  state::ResumeRequest mark;
  mark.set_marked_step(step);
  mark.set_mark_reason(reason);
  mark.mutable_marked_values()->insert(values.begin(), values.end());
  return mark;
}

}  // namespace dkron::api
