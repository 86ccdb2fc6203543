#include "agent/health/announcement_file.h"

#include "core/state/cluster/announced_findings.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"

namespace dkron::agent {

store::AnnouncedFindings AnnouncementFile::load() {
  constexpr std::size_t kLimitBytes =
      std::size_t{state::kAnnouncedFindingsLimit} * state::kFindingUpdateLimitBytes;
  saved_ = read_file(path_, kLimitBytes).value_or("");
  store::AnnouncedFindings findings;
  if (findings.ParseFromString(saved_)) return findings;
  log::warning("agent: Ignoring a damaged list of sent findings", {{"path", path_.string()}});
  return {};
}

void AnnouncementFile::save(const store::AnnouncedFindings& findings) {
  const std::string bytes = findings.SerializeAsString();
  if (is_saving_ || bytes == saved_) return;
  is_saving_ = run_on_worker(
      workers_, loop_, [path = path_, bytes] { return write_file_durably(path, bytes); },
      [this, bytes](const Result<void>& written) {
        is_saving_ = false;
        if (written) saved_ = bytes;
      });
}

}  // namespace dkron::agent
