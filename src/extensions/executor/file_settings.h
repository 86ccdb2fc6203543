// The files of a node that a job's settings name, by Setting::files. A plugin describes no
// settings, so each of its values may be a path. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::executor {

struct NamedFile {
  std::string setting;
  std::string path;
  bool is_mount = false;
};

// `config` includes the settings that come from secrets.
std::vector<NamedFile> named_files(const Descriptor& descriptor, const Config& config);

// Only a job that can name a file, whatever the values of its secrets are, keeps the mark of a
// confined caller. So no other job needs newer servers or nodes.
void drop_needless_confinement(const Registry& registry, model::Job* job);

}  // namespace dkron::executor
