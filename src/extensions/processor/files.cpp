#include <algorithm>

#include "domain/model/credentials/processor_paths.h"
#include "extensions/processor/processor.h"
#include "lib/base/file.h"
#include "lib/base/try.h"

namespace dkron::processor {
namespace {

// Output can contain anything, so only the server's user and group may read it.
constexpr unsigned kLogDirectoryMode = 0750;
constexpr unsigned kLogFileMode = 0640;

// Node names come from other machines.
std::string file_name(const model::Execution& execution) {
  std::string name = execution.id() + ".log";
  std::replace_if(
      name.begin(), name.end(), [](unsigned char c) { return c == '/' || c < 0x20 || c == 0x7f; },
      '_');
  return name;
}

class FilesProcessor final : public Processor {
 public:
  std::string_view name() const override { return "files"; }

  std::vector<std::string_view> setting_names() const override { return {"log_dir"}; }

  std::string destination(const Settings& settings) const override {
    const std::string_view directory = setting(settings, "log_dir");
    return std::string(directory.empty() ? model::kLogDirectory : directory);
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    const std::string directory = destination(settings);
    DK_TRY(make_directories(directory, kLogDirectoryMode));
    std::string path = directory + "/" + file_name(execution);
    // An output that is forwarded is recorded, too: its copy is not worth the wait for the disk.
    const auto write = is_forwarded(settings) ? write_file : write_file_durably;
    DK_TRY(write(path, execution.output, kLogFileMode));
    return path;
  }
};

}  // namespace

std::unique_ptr<Processor> make_files_processor() {
  return std::make_unique<FilesProcessor>();
}

}  // namespace dkron::processor
