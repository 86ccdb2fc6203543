// The processors of Dkron Pro, whose servers and credentials are entries of files. Thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/config/processor_files.h"
#include "extensions/notify/notifications.h"
#include "extensions/processor/processor.h"

namespace dkron::processor {

class Entries {
 public:
  explicit Entries(config::ProcessorFiles files) : files_(std::move(files)) {}
  void set(config::ProcessorFiles files);
  // The entry that the job's setting `key` names in the processor's file.
  Result<config::ProcessorEntry> find(std::string_view processor, const Settings& settings,
                                      std::string_view key) const;

 private:
  mutable std::mutex mutex_;
  config::ProcessorFiles files_;
};
using EntriesPtr = std::shared_ptr<const Entries>;

// A processor that tells people of failures, and of successes only if the job asks for that.
class AlertProcessor : public Processor {
 public:
  bool wants(const model::Execution& execution, const Settings& settings) const override;
  std::vector<std::string> warnings(const Settings& settings) const override;
  // The message for a failure, a digest or an overflow, for a caller that does the retrying.
  virtual Result<notify::Notification> compose(const notify::Report& report,
                                               const Settings& settings) const = 0;
  // Tells apart the audiences of one destination().
  virtual std::string_view audience(const Settings& settings) const = 0;
};

// `node_name` is that of this server.
std::unique_ptr<Processor> make_elasticsearch_processor(EntriesPtr entries, std::string node_name);
std::unique_ptr<AlertProcessor> make_email_processor(EntriesPtr entries, std::string node_name);
std::unique_ptr<AlertProcessor> make_slack_processor(EntriesPtr entries);

// Different for every attempt of every job, and the same when a result is processed again.
std::string attempt_key(const model::Execution& execution);

}  // namespace dkron::processor
