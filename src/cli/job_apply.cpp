// `dkron job apply`: every job of every file is tried, and each has its line.
#include "cli/job_support.h"
#include "cli/job_upload.h"

namespace dkron::cli {

Result<int> apply_jobs(const Flags& flags) {
  if (flags.positional.empty())
    return usage_error("expected a JSON or YAML file, or - for standard input");
  JobUpload upload(client_of(flags), {});
  for (const std::string& file : flags.positional) {
    const auto bytes = read_input(file);
    const auto added = bytes ? upload.add_file(file, *bytes) : fail(bytes.error());
    if (!added) upload.report_failure(file, added.error().message);
  }
  return upload.send_all();
}

}  // namespace dkron::cli
