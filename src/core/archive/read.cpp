#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>

#include "core/archive/archive.h"
#include "core/archive/meta.h"
#include "core/archive/sha256.h"
#include "core/state/stored_versions.h"
#include "core/state/subject.h"
#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kBlockBytes = std::size_t{64} * 1024;
constexpr std::size_t kSumsLimitBytes = 1'024;
constexpr std::string_view kGzipMark = "\x1f\x8b";

// A row that cannot be decoded is reported by the caller, like any other such row.
Result<void> check_versions(const Row& row) {
  if (row.key != store::keys::kCluster) return {};
  store::ClusterState cluster;
  if (!cluster.ParseFromString(row.value)) return {};
  return state::check_stored_versions(cluster, "the snapshot");
}

class FileReader final : public Reader {
 public:
  FileReader() : archive_(archive_read_new(), &archive_read_free) {
    archive_read_support_filter_gzip(archive_.get());
    archive_read_support_format_tar(archive_.get());
  }

  Result<void> open(const Path& path) {
    // Its own text for a missing file or a directory is long and names internals.
    const auto file = open_file(path, 0);
    if (!file) return fail(file.error());
    if (std::filesystem::is_directory(path)) {
      return fail(
          ErrorCode::InvalidArgument,
          path.string() +
              " is a directory; `dkron snapshot build` makes a snapshot from a continuous backup");
    }
    std::string mark(kGzipMark.size(), '\0');
    const bool is_gzip = ::pread(file->get(), mark.data(), mark.size(), 0) > 0 && mark == kGzipMark;
    return begin(is_gzip, [&] {
      return archive_read_open_filename(archive_.get(), path.c_str(), kBlockBytes);
    });
  }
  Result<void> open(std::string_view bytes) {
    return begin(bytes.starts_with(kGzipMark), [&] {
      return archive_read_open_memory(archive_.get(), bytes.data(), bytes.size());
    });
  }

  const Meta& meta() const override { return meta_; }

  Result<bool> next(Row* row) override {
    if (state_left_ == 0) {
      if (auto ended = end(); !ended) return fail(ended.error());
      return false;
    }
    const auto header = take(store::kRowHeaderBytes);
    if (!header) return fail(header.error());
    const store::RowSize size = store::read_row_size(*header);
    if (size.key == 0 || size.key > kKeyLimitBytes || size.value > kValueLimitBytes) {
      return damaged("state.bin contains a row with an invalid size");
    }
    if (auto key = take(size.key); !key) {
      return fail(key.error());
    } else {
      row->key = *key;
    }
    if (row->key <= last_key_ || !state::is_archived(row->key)) {
      return damaged("state.bin contains unexpected rows");
    }
    last_key_ = row->key;
    if (auto value = take(size.value); !value) {
      return fail(value.error());
    } else {
      row->value = *value;
    }
    if (auto known = check_versions(*row); !known) return fail(known.error());
    return true;
  }

 private:
  static std::unexpected<Error> damaged(const std::string& what) {
    return fail(ErrorCode::Corrupt, "the snapshot is damaged: " + what);
  }
  std::unexpected<Error> unreadable() const {
    const char* text = archive_error_string(archive_.get());
    return damaged(text == nullptr ? "the file is truncated" : text);
  }

  Result<void> begin(bool is_gzip, const std::function<int()>& open_archive) {
    static constexpr const char* kForeign = "not a dkron snapshot";
    if (!is_gzip) return fail(ErrorCode::Corrupt, kForeign);
    archive_entry* entry = nullptr;
    if (open_archive() != ARCHIVE_OK ||
        archive_read_next_header(archive_.get(), &entry) != ARCHIVE_OK) {
      return fail(ErrorCode::Corrupt, std::string(kForeign) + ", or a damaged one");
    }
    const char* name = archive_entry_pathname(entry);
    if (name == nullptr || std::string_view(name) != "meta.json")
      return fail(ErrorCode::Corrupt, kForeign);
    auto text = read_member(entry, "meta.json", kMetaLimitBytes);
    if (!text) return fail(text.error());
    auto meta = parse_meta(*text);
    if (!meta && meta.error().code == ErrorCode::Corrupt) return damaged(meta.error().message);
    if (!meta) return fail(meta.error());
    meta_ = std::move(*meta);
    Sha256 sum;
    sum.add(*text);
    sums_ = sum.hex() + "  meta.json\n";
    auto size = open_member("state.bin", kStateLimitBytes);
    if (!size) return fail(size.error());
    state_left_ = *size;
    return {};
  }

  // The size of the next member, which must have this name.
  Result<std::uint64_t> open_member(const std::string& name, std::uint64_t limit) {
    archive_entry* entry = nullptr;
    const int found = archive_read_next_header(archive_.get(), &entry);
    if (found == ARCHIVE_EOF) return damaged(name + " is missing");
    if (found != ARCHIVE_OK) return unreadable();
    return check_member(entry, name, limit);
  }
  static Result<std::uint64_t> check_member(archive_entry* entry, const std::string& name,
                                            std::uint64_t limit) {
    const char* found = archive_entry_pathname(entry);
    if (found == nullptr || name != found) return damaged(name + " is missing");
    const auto size = archive_entry_size(entry);
    if (archive_entry_filetype(entry) != AE_IFREG || size < 0 ||
        static_cast<std::uint64_t>(size) > limit) {
      return damaged(name + " has an invalid type or size");
    }
    return static_cast<std::uint64_t>(size);
  }
  Result<std::string> read_member(archive_entry* entry, const std::string& name,
                                  std::size_t limit) {
    const auto size = check_member(entry, name, limit);
    if (!size) return fail(size.error());
    std::string text(static_cast<std::size_t>(*size), '\0');
    std::size_t filled = 0;
    while (filled < text.size()) {
      const auto got =
          archive_read_data(archive_.get(), text.data() + filled, text.size() - filled);
      if (got <= 0) return unreadable();
      filled += static_cast<std::size_t>(got);
    }
    return text;
  }

  // The next `size` bytes of state.bin; the view lives until the next call.
  Result<std::string_view> take(std::size_t size) {
    if (size > state_left_) return damaged("state.bin ends in the middle of a row");
    if (buffer_.size() - taken_ < size) {
      buffer_.erase(0, taken_);
      taken_ = 0;
    }
    while (buffer_.size() - taken_ < size) {
      std::array<char, kBlockBytes> block;
      const auto got = archive_read_data(archive_.get(), block.data(), block.size());
      if (got <= 0) return unreadable();
      const std::string_view bytes(block.data(), static_cast<std::size_t>(got));
      state_sum_.add(bytes);
      buffer_ += bytes;
    }
    const auto bytes = std::string_view(buffer_).substr(taken_, size);
    taken_ += size;
    state_left_ -= size;
    return bytes;
  }

  Result<void> end() {
    if (has_ended_) return {};
    archive_entry* entry = nullptr;
    const int found = archive_read_next_header(archive_.get(), &entry);
    if (found == ARCHIVE_EOF) return damaged("SHA256SUMS is missing");
    if (found != ARCHIVE_OK) return unreadable();
    const auto expected = read_member(entry, "SHA256SUMS", kSumsLimitBytes);
    if (!expected) return fail(expected.error());
    sums_ += state_sum_.hex() + "  state.bin\n";
    if (*expected != sums_) return damaged("checksum mismatch");
    const int behind = archive_read_next_header(archive_.get(), &entry);
    if (behind != ARCHIVE_EOF) return damaged("it contains unexpected data at the end");
    has_ended_ = true;
    return {};
  }

  const std::unique_ptr<::archive, decltype(&archive_read_free)> archive_;
  Meta meta_;
  std::string sums_;
  Sha256 state_sum_;
  std::uint64_t state_left_ = 0;  // Bytes of state.bin that next() has not given yet.
  std::string buffer_;
  std::size_t taken_ = 0;  // Of the buffer, from its beginning.
  std::string last_key_;
  bool has_ended_ = false;
};

template <class Source>
Result<std::unique_ptr<Reader>> open_source(const Source& source) {
  auto reader = std::make_unique<FileReader>();
  if (auto opened = reader->open(source); !opened) return fail(opened.error());
  return std::unique_ptr<Reader>(std::move(reader));
}

}  // namespace

Result<std::unique_ptr<Reader>> Reader::open(const Path& path) {
  return open_source(path);
}
Result<std::unique_ptr<Reader>> Reader::open_bytes(std::string_view bytes) {
  return open_source(bytes);
}

}  // namespace dkron::archive
