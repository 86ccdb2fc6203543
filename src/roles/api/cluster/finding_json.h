// A finding as /health/ready, /v1/cluster/health and /v1/attention show it.
#pragma once

#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "domain/auth/authorize.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/manual.h"

namespace dkron::api {

inline std::string title_of(const cluster::Finding& finding) {
  const cluster::FindingKind* kind = cluster::find_kind(finding.code);
  return kind != nullptr ? std::string(kind->title) : finding.code;
}

// Without the names of its jobs. The JSON object is left open for further fields.
inline JsonWriter finding_json(const cluster::Finding& finding) {
  auto json = JsonWriter::object();
  json.field("code", finding.code).field("severity", severity_name(finding.severity));
  json.field("title", title_of(finding)).field("node", finding.node).field("cause", finding.cause);
  json.field("next_step", finding.next_step);
  json.field("manual", manual_path(finding_section(finding.code)));
  return json;
}

inline JsonWriter finding_json(const cluster::Finding& finding, const auth::Principal& caller) {
  std::vector<std::string_view> jobs;
  for (const std::string& job : finding.jobs) {
    if (auth::may(caller, auth::Capability::Read, job)) jobs.emplace_back(job);
  }
  JsonWriter json = finding_json(finding);
  json.field_if_set("jobs", jobs);
  return json;
}

}  // namespace dkron::api
