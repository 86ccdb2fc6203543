#include <unistd.h>

#include "extensions/processor/processor.h"
#include "lib/base/file.h"

namespace dkron::processor {
namespace {

class LogProcessor final : public Processor {
 public:
  std::string_view name() const override { return "log"; }
  std::string destination(const Settings&) const override { return {}; }

  // One write, so that blocks do not mix.
  Result<std::string> process(const model::Execution& execution, const Settings&) override {
    std::string block = "----- BEGIN OUTPUT job=" + execution.job_name +
                        " execution=" + execution.id() + " -----\n";
    block += execution.output;
    block += "\n----- END OUTPUT -----\n";
    const int target = execution.success ? STDOUT_FILENO : STDERR_FILENO;
    if (auto written = write_all(target, block, "the log"); !written) return fail(written.error());
    return "Output in dkron log";
  }
};

}  // namespace

std::unique_ptr<Processor> make_log_processor() {
  return std::make_unique<LogProcessor>();
}

}  // namespace dkron::processor
