// Conversion: collects the jobs made from other schedulers' files, and what could not be converted.
//
// An error means that an entry gave no job. A warning means that its job lacks something or behaves
// differently. Both start with a file and line. Used by one thread at a time.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "extensions/executor/registry.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/convert/times.h"
#include "tools/jobfile/definitions.h"

namespace dkron::jobfile {

inline constexpr std::size_t kConvertedFileLimitBytes = std::size_t{4} * 1024 * 1024;
inline constexpr std::size_t kConvertedJobsLimit = 10'000;
// Of the jobs as JSON, including those that are refused, and of the messages.
inline constexpr std::size_t kConvertedTotalLimitBytes = std::size_t{16} * 1024 * 1024;
// The window of missed runs where the source catches up without a limit.
inline constexpr Duration kCatchUpWindow = hours(24 * 366);

struct InputFile {
  std::string name;
  std::string bytes;
};

struct ConvertOptions {
  model::StringMap tags{{"role", "dkron:1"}};
  std::string timezone{};  // For entries that name none.
  // Crontabs only.
  std::optional<bool> has_user_field{};  // Not set: the file's path and content decide.
  std::string user{};                    // For crontabs without that field.
  // systemd only: each template timer gives a job for each of these.
  std::vector<std::string> instances{};
};

class Conversion {
 public:
  Conversion(ConvertOptions options, const executor::Registry& executors, Instant now)
      : options_(std::move(options)), executors_(executors), now_(now) {}

  const ConvertOptions& options() const { return options_; }

  // The file's text as UTF-8 with line feeds. Nullopt after an error, which is recorded.
  std::optional<std::string> decode(const InputFile& file);
  // Makes the job's name valid and unique, and adds its tags. `times` gives its schedule, if set.
  // If the job has `schedules`, it gives only their time zone and calendars.
  // A job that a server would refuse becomes an error.
  void add_job(const Source& source, model::Job job, const std::optional<Times>& times);
  void add_error(const Source& source, std::string_view why);
  void add_warning(const Source& source, std::string_view text);

  // A limit was reached, which is the last error. Further jobs and messages are dropped.
  bool is_full() const { return is_full_; }

  // Calendars, then jobs.
  std::vector<FileEntry> entries() const;
  std::size_t job_count() const { return jobs_.size(); }
  const std::vector<std::string>& errors() const { return errors_; }
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  bool take_room(const Source& source, std::size_t bytes);
  void stop(const Source& source, std::string_view limit);
  std::string unused_name(std::string_view wanted);
  void set_times(const Times& times, model::Job* job);
  std::string add_weekday_calendar(const Values& weekdays);
  std::string add_year_calendar(const Values& years);

  ConvertOptions options_;
  const executor::Registry& executors_;
  Instant now_;
  std::map<std::string, codec::Node> calendars_;
  std::vector<FileEntry> jobs_;
  std::set<std::string> names_;
  std::set<std::string> files_without_zone_;
  std::map<std::string, int> name_uses_;
  std::vector<std::string> errors_;
  std::vector<std::string> warnings_;
  std::size_t total_bytes_ = 0;
  bool is_full_ = false;
};

void convert_crontab(const InputFile& file, Conversion* conversion);
void convert_cron_jobs(const InputFile& file, Conversion* conversion);
// Each timer's service, and the drop-ins of both, come from `files` or from the timer's directory.
void convert_systemd(const std::vector<InputFile>& files, Conversion* conversion);

// Lowercase letters, digits, `_` and `-`; never empty.
std::string to_job_name(std::string_view text);
// One word for /bin/sh.
std::string shell_quote(std::string_view word);
// The value of the executor setting `env`.
std::string env_setting(const model::StringMap& variables);

}  // namespace dkron::jobfile
