#include "tools/cli/setup/kit_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

#include "coordination/trust/setup.h"
#include "lib/base/try.h"
#include "tools/cli/setup/node_files.h"

namespace dkron::cli {

Result<store::RecoveryKit> read_kit_file(const std::string& file) {
  DK_ASSIGN(std::string text, read_input(file));
  auto kit = trust::parse_kit(std::move(text));
  if (!kit) return fail(ErrorCode::Corrupt, file + ": " + kit.error().message);
  return kit;
}

Result<void> write_kit_file(const Path& file, const std::string& text) {
  if (is_present(file) && read_file(file, text.size()).value_or("") != text) {
    return fail(ErrorCode::Conflict, file.string() +
                                         " already exists. Choose another name, "
                                         "because older snapshots may need an older kit");
  }
  // In a shared directory, another user could prepare a file with a predictable name.
  std::string draft = file.string() + ".XXXXXX";
  const UniqueFd output(::mkostemp(draft.data(), O_CLOEXEC));
  if (!output.is_open()) return fail_errno("cannot write " + file.string(), errno);
  auto written = write_all(output.get(), text, file);
  if (written && (::fsync(output.get()) != 0 || ::rename(draft.c_str(), file.c_str()) != 0))
    written = fail_errno("cannot write " + file.string(), errno);
  if (written) return fsync_directory(file.has_parent_path() ? file.parent_path() : Path("."));
  ::unlink(draft.c_str());
  return written;
}

}  // namespace dkron::cli
