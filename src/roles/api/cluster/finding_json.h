// A finding as /health/ready, /v1/cluster/health and /v1/attention show it.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "coordination/cluster/health/finding.h"
#include "domain/auth/authorize.h"
#include "lib/base/text/manual.h"

namespace dkron::api {

inline std::string title_of(const cluster::Finding& finding) {
  const cluster::FindingKind* kind = cluster::find_kind(finding.code);
  return kind != nullptr ? std::string(kind->title) : finding.code;
}

// Without the names of its jobs.
inline boost::json::object finding_json(const cluster::Finding& finding) {
  return {{"code", finding.code},
          {"severity", severity_name(finding.severity)},
          {"title", title_of(finding)},
          {"node", finding.node},
          {"cause", finding.cause},
          {"next_step", finding.next_step},
          {"manual", manual_path(finding_section(finding.code))}};
}

inline boost::json::object finding_json(const cluster::Finding& finding,
                                        const auth::Principal& caller) {
  boost::json::object row = finding_json(finding);
  boost::json::array jobs;
  for (const std::string& job : finding.jobs) {
    if (auth::may(caller, auth::Capability::Read, job)) jobs.emplace_back(job);
  }
  if (!jobs.empty()) row["jobs"] = std::move(jobs);
  return row;
}

}  // namespace dkron::api
