// Repository: the folder continuous/ in a snapshot directory or S3 prefix.
//
// Names are relative to that folder. A file appears whole or not at all. Blocking; for one thread.
#pragma once

#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "core/archive/continuous/records.h"
#include "core/archive/s3_files.h"

namespace dkron::archive {

class Repository {
 public:
  // Downloads are staged in `scratch`, or in TMPDIR. `canceled` must outlive the repository.
  explicit Repository(std::string location, Path scratch = {},
                      const std::atomic<bool>* canceled = nullptr)
      : location_(std::move(location)), scratch_(std::move(scratch)), login_(canceled) {}
  // The simulator overrides the calls that it observes or makes fail.
  virtual ~Repository() = default;

  std::string path_of(const std::string& name) const;
  // The files and folders directly in a folder, which need not exist, whose names sort after
  // `from`.
  virtual Result<std::vector<std::string>> list(const std::string& folder, const std::string& from);
  // Errors name the file. NotFound if it does not exist.
  Result<void> read(const std::string& name, const OnRecord& on_record);
  virtual Result<void> put(const std::string& name, std::string bytes);
  virtual Result<void> put_file(const std::string& name, const Path& file);
  virtual Result<void> remove(const std::string& name);

 private:
  bool is_s3() const { return config::is_s3_url(location_); }
  Result<config::S3Location> connect(const std::string& name);
  Result<void> download(const std::string& name, const OnRecord& on_record);
  Result<void> with_name(const std::string& name, const Result<void>& result) const;

  std::string location_;
  Path scratch_;
  S3Login login_;
};

}  // namespace dkron::archive
