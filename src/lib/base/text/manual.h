// Links to the manual, which every server serves below /docs/. Pure functions.
//
// A section is named by its source file and heading, as in "docs/jobs.md#retries". Write the name
// as one string literal, so that tests/docs/links.py can check that the section exists.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/assert.h"

namespace dkron {

// The address of `section` relative to a server's root: the same name with ".html" for ".md".
inline std::string manual_path(std::string_view section) {
  const std::size_t suffix = section.find(".md");
  DK_ASSERT(section.starts_with("docs/") && suffix != std::string_view::npos);
  return std::string(section).replace(suffix, 3, ".html");
}

// `server` is a base URL such as "https://host:8080", and may have a path prefix.
inline std::string manual_url(std::string_view server, std::string_view section) {
  return std::string(server) + (server.ends_with('/') ? "" : "/") + manual_path(section);
}

// The section that says what to do about a finding.
inline std::string finding_section(std::string_view code) {
  return "docs/operations/troubleshooting.md#" + std::string(code);
}

}  // namespace dkron
