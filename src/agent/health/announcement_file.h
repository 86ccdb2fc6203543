// AnnouncementFile: keeps the findings that this server has sent from memory in its data directory,
// so that their clearing is also sent after a restart or a recovery. Main loop's thread.
#pragma once

#include <string>

#include "findings.pb.h"
#include "lib/base/file.h"
#include "lib/base/task_loop.h"

namespace dkron::agent {

class AnnouncementFile {
 public:
  AnnouncementFile(TaskLoop& loop, Workers& workers, const Path& data_directory)
      : loop_(loop), workers_(workers), path_(data_directory / "announced-findings") {}

  // It blocks. A missing or damaged file is empty.
  store::AnnouncedFindings load();
  // Writes on a worker if they have changed. To be called regularly, because the disk may be full.
  void save(const store::AnnouncedFindings& findings);

 private:
  TaskLoop& loop_;
  Workers& workers_;
  const Path path_;
  std::string saved_;
  bool is_saving_ = false;
};

}  // namespace dkron::agent
