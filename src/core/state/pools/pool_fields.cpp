#include "core/state/pools/pool_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <charconv>

#include "core/state/pools/pools.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::state {
namespace {

// Null if the limit is absent or unlimited.
const boost::json::value* find_pool_limit(const boost::json::object& fields,
                                          std::string_view name) {
  return codec::find_text(&fields, name) == kUnlimited ? nullptr : fields.if_contains(name);
}

}  // namespace

Result<store::Pool> parse_pool(const std::string& name, std::string_view json) {
  static constexpr std::string_view kKnown[] = {"name",     "max_running", "max_starts_per_second",
                                                "max_wait", "jobs",        "running",
                                                "waiting",  "changed_at",  "changed_by",
                                                "pause"};
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(json, error);
  if (error || !document.is_object()) return invalid("the body must be a JSON object");
  const boost::json::object& fields = document.get_object();
  for (const auto& field : fields) {
    if (!std::ranges::contains(kKnown, std::string_view(field.key()))) {
      return invalid("unknown field \"" + std::string(field.key()) +
                     "\"; the limits are max_running, max_starts_per_second and max_wait");
    }
  }
  if (fields.contains("name") && codec::find_text(&fields, "name") != name)
    return invalid("name in path and body differ");
  store::Pool pool;
  pool.set_name(name);
  if (const auto* value = find_pool_limit(fields, "max_running"))
    pool.set_max_running(value->to_number<std::uint32_t>(error));
  if (error)
    return invalid(R"(max_running must be a whole number between 1 and 1000000, or "unlimited")");
  if (const auto* value = find_pool_limit(fields, "max_starts_per_second"))
    pool.set_max_starts_per_second(value->to_number<double>(error));
  if (error) return invalid(R"(max_starts_per_second must be a number, or "unlimited")");
  if (fields.contains("max_wait")) {
    const auto wait = parse_duration(codec::find_text(&fields, "max_wait"));
    if (!wait || *wait <= Duration(0))
      return invalid(R"(max_wait must be a duration between 1s and 168h, such as "30m")");
    pool.set_max_wait_ns(wait->count());
  }
  DK_TRY(validate_pool(pool));
  return pool;
}

Result<void> check_removed_limits(const std::string& name, std::string_view json,
                                  const store::Pool* stored, bool has_waiting_runs) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(json, error);
  DK_ASSERT(!error && document.is_object());
  const store::Pool& before = stored != nullptr ? *stored : store::Pool::default_instance();
  for (const auto& [field, is_limited] :
       {std::pair{"max_running", before.max_running() != 0},
        std::pair{"max_starts_per_second", before.max_starts_per_second() != 0}}) {
    const boost::json::value* value = document.get_object().if_contains(field);
    const std::string removal = fmt::format("set {} to \"{}\"", field, kUnlimited);
    if (value == nullptr && is_limited && has_waiting_runs) {
      return fail(ErrorCode::Conflict,
                  fmt::format("without {}, the runs that wait in pool {} would all start; send "
                              "the limit again, or {}",
                              field, name, removal));
    }
    const bool is_zero = value != nullptr && value->is_number() && value->to_number<double>() == 0;
    if (is_zero && (is_limited || stored == nullptr))
      return invalid(zero_limit_text(name, field, removal));
  }
  return {};
}

std::string zero_limit_text(const std::string& pool, std::string_view limit,
                            std::string_view removal) {
  return fmt::format(
      "{} cannot be 0. To stop runs from starting, run `dkron pool pause {}`. To remove the "
      "limit, {}",
      limit, pool, removal);
}

// Boost.JSON would write the rate 10 as 1E1.
std::string start_rate_text(const store::Pool& pool) {
  std::array<char, 32> text{};
  const auto written = std::to_chars(text.begin(), text.end(), pool.max_starts_per_second(),
                                     std::chars_format::general, 15);
  return {text.data(), written.ptr};
}

}  // namespace dkron::state
