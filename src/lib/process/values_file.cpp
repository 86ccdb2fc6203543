#include "lib/process/values_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "lib/process/masker.h"

namespace dkron::process {
namespace {

constexpr const char* kOpenValuesSuffix = ".output";
constexpr const char* kSavedValuesSuffix = ".values";
// The first byte of the saved file says what the rest is.
constexpr char kValuesMark = '+';
constexpr char kValuesErrorMark = '-';

// Another user cannot enter the data directory. Empty on failure.
Path create_values_file_for(const Identity& user) {
  std::string name = "/tmp/dkron-output-XXXXXX";
  const UniqueFd file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file.is_open()) return {};
  if (::fchown(file.get(), user.uid, user.gid) == 0) return name;
  ::unlink(name.c_str());
  return {};
}

// The process may have replaced the file with a pipe, or with a link to a file that it cannot read.
Result<std::string> read_written_values(const Path& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (!file.is_open() && errno == ENOENT) return std::string();
  struct stat status{};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink != 1)
    return invalid("it is not a readable, regular file");
  const auto size_bytes = static_cast<std::size_t>(status.st_size);
  if (size_bytes > ValuesFile::kLimitBytes) return invalid("the file is larger than 64 KiB");
  std::string text(size_bytes, '\0');
  if (::read(file.get(), text.data(), size_bytes) != status.st_size)
    return invalid("cannot read the whole file");
  return text;
}

}  // namespace

ValuesFile::ValuesFile(Prepared* prepared)
    : saved_path_(prepared->command.output_path.string() + kSavedValuesSuffix),
      mask_patterns_(prepared->command.mask_patterns) {
  Command& command = prepared->command;
  if (prepared->identity) path_ = create_values_file_for(*prepared->identity);
  if (path_.empty()) {
    std::error_code ignored;
    path_ = std::filesystem::absolute(command.output_path.string() + kOpenValuesSuffix, ignored);
    static_cast<void>(open_file(path_, O_WRONLY | O_CREAT | O_TRUNC));
  }
  command.environment.push_back("DKRON_OUTPUT=" + path_.string());
}

ValuesFile::~ValuesFile() {
  ::unlink(path_.c_str());
}

void ValuesFile::save() const {
  const auto text = read_written_values(path_);
  if (text && text->empty()) return;
  const std::string saved = text ? kValuesMark + mask_text(mask_patterns_, *text)
                                 : kValuesErrorMark + text.error().message;
  // A full disk still has room for an empty file, which reports the loss.
  if (!write_file(saved_path_, saved))
    static_cast<void>(open_file(saved_path_, O_WRONLY | O_CREAT));
}

Result<std::string> read_saved_values(const Path& output_path) {
  auto saved = read_file(output_path.string() + kSavedValuesSuffix, 2 * ValuesFile::kLimitBytes);
  if (!saved && saved.error().code == ErrorCode::NotFound) return std::string();
  if (!saved) return saved;
  if (saved->empty()) return invalid("the values were lost; the node's disk may be full");
  if (saved->front() != kValuesMark) return invalid(saved->substr(1));
  return saved->substr(1);
}

std::vector<Path> values_paths(const Path& output_path) {
  return {output_path.string() + kOpenValuesSuffix, output_path.string() + kSavedValuesSuffix};
}

}  // namespace dkron::process
