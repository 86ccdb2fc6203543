#include <algorithm>
#include <system_error>

#include "extensions/processor/processor.h"
#include "lib/base/file.h"

namespace dkron::processor {
namespace {

constexpr std::string_view kUsualDirectory = "/var/log/dkron";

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
    return std::string(directory.empty() ? kUsualDirectory : directory);
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    const std::string directory = destination(settings);
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    if (error) return fail(ErrorCode::Io, directory + ": " + error.message());
    std::string path = directory + "/" + file_name(execution);
    // An output that is forwarded is recorded, too: its copy is not worth the wait for the disk.
    const auto write = is_forwarded(settings) ? write_file : write_file_durably;
    if (auto written = write(path, execution.output, 0644); !written) return fail(written.error());
    return path;
  }
};

}  // namespace

std::unique_ptr<Processor> make_files_processor() {
  return std::make_unique<FilesProcessor>();
}

}  // namespace dkron::processor
