// UnitLoader: the systemd units of the given files, and those that are stored alongside a timer.
//
// Blocks. Used by one thread at a time.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "lib/base/file.h"
#include "tools/jobfile/convert/unit_syntax.h"

namespace dkron::jobfile {

class UnitLoader {
 public:
  UnitLoader(const std::vector<InputFile>& files, Conversion* conversion);

  const Units& units() const { return units_; }
  // The unit's settings, followed by those of its drop-ins. Empty if it is not found. An instance
  // such as a@b.service falls back to its template, a@.service.
  std::vector<UnitSetting> load(const std::string& name, const Path& timer_file);
  bool is_used(const std::string& name) const { return used_.contains(name); }

 private:
  bool is_new(const Path& path) { return paths_.insert(path.lexically_normal()).second; }
  void add_file(const Path& path);
  void add_drop_ins(const Path& unit_file);

  Conversion* conversion_;
  Units units_;
  std::set<Path> paths_;
  std::set<std::string> used_;
};

}  // namespace dkron::jobfile
