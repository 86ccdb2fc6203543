#include "core/archive/continuous/repository.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "core/archive/part_file.h"
#include "lib/base/error_detail.h"
#include "lib/base/scratch.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

Result<void> place_file(const Path& path, const std::function<Result<void>(int)>& fill) {
  DK_TRY(make_directories(path.parent_path()));
  const Path part = new_part_path(path.parent_path());
  DK_ASSIGN(const auto file, open_file(part, O_CREAT | O_EXCL | O_WRONLY));
  auto done = fill(file.get());
  if (done && (::fsync(file.get()) != 0 || ::rename(part.c_str(), path.c_str()) != 0))
    done = fail_errno(path.string(), errno);
  if (done) return fsync_directory(path.parent_path());
  ::unlink(part.c_str());
  return done;
}

}  // namespace

std::string Repository::path_of(const std::string& name) const {
  return location_ + (location_.ends_with('/') ? "" : "/") + "continuous/" + name;
}

Result<config::S3Location> Repository::connect(const std::string& name) {
  DK_ASSIGN(auto object, config::parse_s3_url(path_of(name)));
  DK_TRY(login_.refresh(object.bucket));
  return object;
}

Result<void> Repository::with_name(const std::string& name, const Result<void>& result) const {
  if (result || result.error().message.contains(name)) return result;
  return fail(result.error().code, path_of(name) + ": " + result.error().message);
}

Result<std::vector<std::string>> Repository::list(const std::string& folder,
                                                  const std::string& from) {
  if (is_s3()) {
    DK_ASSIGN(const auto prefix, connect(folder));
    return list_names(login_.client(), prefix, from);
  }
  std::vector<std::string> names;
  std::error_code error;
  std::filesystem::directory_iterator entry(path_of(folder), error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error))
    names.push_back(entry->path().filename());
  if (error && error.value() != ENOENT) return fail_errno(path_of(folder), error.value());
  std::erase_if(names, [&from](const std::string& name) { return name <= from; });
  return names;
}

Result<void> Repository::read(const std::string& name, const OnRecord& on_record) {
  return with_name(
      name, is_s3() ? download(name, on_record) : read_records(path_of(name), name, on_record));
}

Result<void> Repository::download(const std::string& name, const OnRecord& on_record) {
  DK_ASSIGN(const auto object, connect(name));
  if (!scratch_.empty()) DK_TRY(make_directories(scratch_));
  DK_ASSIGN(const auto scratch, Scratch::make(scratch_));
  const Path file = scratch->path() / "download";
  auto fetched = download_file(login_.client(), object, file);
  if (fetched) return read_records(file, name, on_record);
  if (fetched.error().detail != ErrorDetail::NoSuchObject) return fetched;
  return fail(ErrorCode::NotFound, "the file is missing");
}

Result<void> Repository::put(const std::string& name, std::string bytes) {
  const Path path = path_of(name);
  if (!is_s3()) return place_file(path, [&](int fd) { return write_all(fd, bytes, path); });
  DK_ASSIGN(const auto object, connect(name));
  return with_name(
      name,
      login_.client().send({"PUT", object.key, {}, std::move(bytes)}).transform([](const auto&) {
      }));
}

Result<void> Repository::put_file(const std::string& name, const Path& file) {
  if (is_s3()) {
    DK_ASSIGN(const auto object, connect(name));
    return upload_file(login_.client(), file, object);
  }
  const Path path = path_of(name);
  remove_abandoned(path.parent_path());
  DK_ASSIGN(const auto source, open_file(file, O_RDONLY));
  return place_file(path, [&](int fd) -> Result<void> {
    std::string part(std::size_t{1} << 20, '\0');
    while (const ssize_t count = ::read(source.get(), part.data(), part.size())) {
      if (count < 0) return fail_errno(file.string(), errno);
      DK_TRY(write_all(fd, {part.data(), static_cast<std::size_t>(count)}, path));
    }
    return {};
  });
}

Result<void> Repository::remove(const std::string& name) {
  if (is_s3()) {
    DK_ASSIGN(const auto object, connect(name));
    return with_name(name,
                     login_.client().send({"DELETE", object.key}).transform([](const auto&) {}));
  }
  const Path path = path_of(name);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return fail_errno(path.string(), errno);
  ::rmdir(path.parent_path().c_str());  // Succeeds only after the last file.
  return {};
}

}  // namespace dkron::archive
