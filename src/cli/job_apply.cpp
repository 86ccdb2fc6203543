// `dkron job apply`: every job of every file is tried, and each has its line.
#include <boost/json.hpp>

#include "cli/job_support.h"
#include "cli/job_upload.h"

namespace dkron::cli {
namespace {

void apply_file(const std::string& file, JobUpload* upload) {
  const auto text = read_input(file);
  const auto value = text ? parse_definitions(*text) : Result<json::value>(fail(text.error()));
  if (!value) return upload->report_failure(file, value.error().message);
  if (!value->is_array()) return upload->send(*value, file);
  for (const json::value& job : value->get_array()) {
    if (upload->is_reached()) upload->send(job, file);
  }
}

}  // namespace

Result<int> apply_jobs(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected a JSON file, or - for standard input");
  JobUpload upload(client_of(flags));
  for (const std::string& file : flags.positional) {
    if (upload.is_reached()) apply_file(file, &upload);
  }
  return upload.finish();
}

}  // namespace dkron::cli
