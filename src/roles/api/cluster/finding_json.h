// A finding as /health/ready and /v1/cluster/health show it, without the names of its jobs.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "lib/base/text/manual.h"

namespace dkron::api {

inline boost::json::object finding_json(const cluster::Finding& finding) {
  const cluster::FindingKind* kind = cluster::find_kind(finding.code);
  return {{"code", finding.code},
          {"severity", severity_name(finding.severity)},
          {"title", kind != nullptr ? std::string(kind->title) : finding.code},
          {"node", finding.node},
          {"cause", finding.cause},
          {"next_step", finding.next_step},
          {"manual", manual_path(finding_section(finding.code))}};
}

}  // namespace dkron::api
