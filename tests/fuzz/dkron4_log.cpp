// Any bytes as the raft.db of a Dkron 4 server: its jobs, or an error.
#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/assert.h"
#include "lib/base/file.h"
#include "tools/dkron4/data_directory.h"

namespace {

using namespace dkron;

// As every server has it; nothing but the log changes.
struct Directory {
  Path path = std::filesystem::temp_directory_path() / ("dkron-fuzz-" + std::to_string(::getpid()));
  Directory() { std::filesystem::create_directories(path / "raft" / "snapshots"); }
  ~Directory() { std::filesystem::remove_all(path); }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Directory kDirectory;
  const Path log = kDirectory.path / "raft" / "raft.db";
  const auto file = open_file(log, O_WRONLY | O_CREAT | O_TRUNC);
  DK_ASSERT(file && write_all(file->get(), {reinterpret_cast<const char*>(data), size}, log));
  if (const auto contents = dkron4::read_data_directory(kDirectory.path)) {
    for (const auto& [name, job] : contents->jobs) DK_ASSERT(name == job.name);
  }
  return 0;
}
