#include "extensions/executor/kubernetes/job_status.h"

#include <re2/re2.h>

#include <boost/json.hpp>

#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kJobMessageLimitBytes = 1024;

}  // namespace

JobStatus read_job_status(std::string_view job_json) {
  const auto job = codec::parse_object(job_json);
  const boost::json::object* status = codec::find_object(job ? &*job : nullptr, "status");
  const auto find_condition = [status](std::string_view type) {
    const boost::json::object* condition = codec::find_item(status, "conditions", "type", type);
    return codec::find_text(condition, "status") == "True" ? condition : nullptr;
  };
  const boost::json::object* failed = find_condition("Failed");
  if (failed == nullptr) failed = find_condition("FailureTarget");  // While its pods are stopping.
  if (failed == nullptr) return {find_condition("Complete") != nullptr, std::nullopt};
  return {false, std::string("the Job failed: ")
                     .append(codec::find_text(failed, "message").substr(0, kJobMessageLimitBytes))};
}

std::string pod_refusals_path(const std::string& job_name) {
  return "/events?fieldSelector=" +
         net::encode_query("reason=FailedCreate,involvedObject.kind=Job,involvedObject.name=" +
                           job_name);
}

PodRefusal read_pod_refusal(std::string_view events_json) {
  static const RE2 kRejected("is forbidden|is invalid|denied the request");
  static const RE2 kMayPass("exceeded quota|status unknown for quota|not yet ready");
  const auto list = codec::parse_object(events_json);
  const boost::json::array* events = codec::find_array(list ? &*list : nullptr, "items");
  PodRefusal refusal;
  if (events == nullptr) return refusal;
  for (const boost::json::value& event : *events) {
    refusal.message =
        codec::find_text(event.if_object(), "message").substr(0, kJobMessageLimitBytes);
    refusal.is_permanent = RE2::PartialMatch(refusal.message, kRejected) &&
                           !RE2::PartialMatch(refusal.message, kMayPass);
    if (refusal.is_permanent) break;
  }
  return refusal;
}

}  // namespace dkron::executor
