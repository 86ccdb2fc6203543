// Processors: what is done with the output of each finished attempt before it is recorded (spec
// processors), on the server that records it.
//
// A job names them with their settings. Each gets the original output, in the order of its setting
// `order` (100 when not given), then of the names. What is recorded is the note of the last one
// that does not `forward`, else the output. A processor that fails changes nothing of the record.
// One that does not exist adds a line to it.
//
// Each works in the lane of its destination, so that one that hangs holds up no other's runs. A
// destination that failed or took longer than kPatience still gets all outputs, but no result waits
// for it any more, and none has its note, until it works again.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "extensions/processor/retry_wait.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/net/lanes.h"

namespace dkron::processor {

using Settings = model::StringMap;

// Thread-safe.
class Processor {
 public:
  virtual ~Processor() = default;
  virtual std::string_view name() const = 0;
  // Who may keep process() waiting with these settings.
  virtual std::string destination(const Settings& settings) const = 0;
  // The settings that it reads, apart from those that every processor has.
  virtual std::vector<std::string_view> setting_names() const { return {}; }
  // True if its settings are not known, as for a plugin.
  virtual bool accepts_any_setting() const { return false; }
  // The values among these settings that it cannot use as written.
  virtual std::vector<std::string> warnings(const Settings& /*settings*/) const { return {}; }
  // If not, the result passes it by unchanged.
  virtual bool wants(const model::Execution&, const Settings&) const { return true; }
  // Blocks.
  // Answers the note that stands for the output when it is not forwarded.
  virtual Result<std::string> process(const model::Execution& execution,
                                      const Settings& settings) = 0;

  RetryWait& retry_wait() { return retry_wait_; }

 private:
  RetryWait retry_wait_;
};

// Output on standard output, or standard error after a failure; one block each.
std::unique_ptr<Processor> make_log_processor();
// One file for each attempt.
std::unique_ptr<Processor> make_files_processor();
// The machine's syslog, or another one.
std::unique_ptr<Processor> make_syslog_processor();
// Fluentd's forward protocol. The defaults of its settings come from `environment`: FLUENTBIT_HOST,
// FLUENTBIT_PORT, FLUENTBIT_TAG.
std::unique_ptr<Processor> make_fluent_processor(
    const std::map<std::string, std::string>& environment);

class Destinations;

class Processors {
 public:
  static constexpr Duration kPatience = seconds(1);

  explicit Processors(std::vector<std::unique_ptr<Processor>> processors,
                      Duration patience = kPatience);
  ~Processors();

  // One text for an unknown processor, and for each setting that is unknown or unusable.
  std::vector<std::string> warnings(const std::string& name, const Settings& settings) const;
  bool has(std::string_view name) const { return processors_.contains(name); }
  // All warnings as one error.
  Result<void> check(const std::string& name, const Settings& settings) const;
  // From any thread of `lanes` or inside of the call, several at a time, also behind the answer.
  using OnFailure = std::function<void(const std::string& processor, const Error& error)>;
  // Answers once with the note to record; nothing: the output itself. From a thread of `lanes` or
  // inside of the call, and not when `lanes` ends before. This object outlives `lanes`.
  using OnNote = std::function<void(std::optional<std::string> note)>;
  void process(const std::map<std::string, Settings>& wanted,
               std::shared_ptr<const model::Execution> execution, net::Lanes& lanes,
               OnFailure on_failure, OnNote done) const;
  // Deliveries that are waiting for another try fail at once.
  void stop() const;

 private:
  const std::unique_ptr<Destinations> destinations_;
  std::map<std::string, std::unique_ptr<Processor>, std::less<>> processors_;
};

// The value of a setting, "" when it is absent.
std::string_view setting(const Settings& settings, std::string_view name);
// Whether the output is recorded as it is, and not the note that stands for it.
bool is_forwarded(const Settings& settings);

// Parts of warnings: '`name` must be WANTED, not "value"', and ' (did you mean "word"?)' or "".
std::string must_be(const Settings& settings, std::string_view name, std::string_view wanted);
std::string suggestion(std::string_view word, std::span<const std::string_view> known);

}  // namespace dkron::processor
