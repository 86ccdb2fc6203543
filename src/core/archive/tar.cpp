#include "core/archive/tar.h"

#include <archive.h>
#include <archive_entry.h>

#include <utility>

namespace dkron::archive {
namespace {

// Fast rather than small: a snapshot holds a view of the store while it is written.
constexpr const char* kCompressionLevel = "1";

}  // namespace

Tar::Tar(int file, Instant time, std::string path)
    : time_(time), path_(std::move(path)), archive_(archive_write_new(), &archive_write_free) {
  archive_write_add_filter_gzip(archive_.get());
  archive_write_set_filter_option(archive_.get(), "gzip", "compression-level", kCompressionLevel);
  archive_write_set_format_pax_restricted(archive_.get());
  is_open_ = archive_write_open_fd(archive_.get(), file) == ARCHIVE_OK;
}

Result<void> Tar::begin(const char* name, std::uint64_t size_bytes) {
  const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                            &archive_entry_free);
  archive_entry_set_pathname(entry.get(), name);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size_bytes));
  archive_entry_set_filetype(entry.get(), AE_IFREG);
  archive_entry_set_perm(entry.get(), 0600);
  archive_entry_set_mtime(entry.get(), time_.unix_seconds(), 0);
  return checked(is_open_ && archive_write_header(archive_.get(), entry.get()) == ARCHIVE_OK);
}

Result<void> Tar::add(std::string_view bytes) {
  return checked(archive_write_data(archive_.get(), bytes.data(), bytes.size()) ==
                 static_cast<la_ssize_t>(bytes.size()));
}

Result<void> Tar::add_member(const char* name, std::string_view bytes) {
  if (auto begun = begin(name, bytes.size()); !begun) return begun;
  return add(bytes);
}

Result<void> Tar::close() {
  return checked(archive_write_close(archive_.get()) == ARCHIVE_OK);
}

Result<void> Tar::checked(bool is_written) const {
  if (is_written) return {};
  if (const int error = archive_errno(archive_.get()); error > 0) return fail_errno(path_, error);
  const char* text = archive_error_string(archive_.get());
  return fail(ErrorCode::Io, path_ + ": " + (text == nullptr ? "cannot be written" : text));
}

}  // namespace dkron::archive
