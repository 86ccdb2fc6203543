#include "tools/dkron4/bolt_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <optional>

namespace dkron::dkron4 {
namespace {

static_assert(std::endian::native == std::endian::little);  // As the file, on all our machines.

constexpr std::uint32_t kMagic = 0xED0CDAED;
constexpr std::uint32_t kVersion = 2;
constexpr std::uint16_t kBranchPage = 1;
constexpr std::uint16_t kLeafPage = 2;
constexpr std::uint32_t kIsBucket = 1;

constexpr std::size_t kHeaderBytes = 16;
constexpr std::size_t kItemBytes = 16;
constexpr std::size_t kBucketBytes = 16;  // Page of its root, sequence.
constexpr std::uint64_t kMinPageBytes = 512;
constexpr std::uint64_t kMaxPageBytes = std::uint64_t{64} * 1024;

// Zero behind the end: what is read there is refused by its meaning.
template <class Number>
Number number_at(std::string_view bytes, std::size_t offset) {
  Number number = 0;
  if (offset <= bytes.size() && bytes.size() - offset >= sizeof(number))
    std::memcpy(&number, bytes.data() + offset, sizeof(number));
  return number;
}

std::optional<std::string_view> part(std::string_view bytes, std::size_t offset, std::size_t size) {
  if (offset > bytes.size() || size > bytes.size() - offset) return std::nullopt;
  return bytes.substr(offset, size);
}

// FNV-1a, 64 bits.
std::uint64_t checksum(std::string_view bytes) {
  std::uint64_t sum = 14695981039346656037ULL;
  for (const char c : bytes) sum = (sum ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  return sum;
}

// Behind the header of page 0 or 1.
struct Meta {
  static constexpr std::size_t kCheckedBytes = 56;

  explicit Meta(std::string_view bytes)
      : page_bytes(number_at<std::uint32_t>(bytes, 8)),
        root(number_at<std::uint64_t>(bytes, 16)),
        transaction(number_at<std::uint64_t>(bytes, 48)),
        is_whole(
            bytes.size() >= kCheckedBytes + 8 && number_at<std::uint32_t>(bytes, 0) == kMagic &&
            number_at<std::uint32_t>(bytes, 4) == kVersion && std::has_single_bit(page_bytes) &&
            page_bytes >= kMinPageBytes && page_bytes <= kMaxPageBytes &&
            number_at<std::uint64_t>(bytes, kCheckedBytes) ==
                checksum(bytes.substr(0, kCheckedBytes))) {}

  std::uint32_t page_bytes;
  std::uint64_t root;
  std::uint64_t transaction;
  bool is_whole;
};

}  // namespace

struct BoltFile::Item {
  bool is_bucket = false;
  std::string_view key;
  std::string_view value;
};

struct BoltFile::Walk {
  std::function<Result<void>(const Item&)> on_item;
  std::uint64_t pages_left;  // A tree that meets itself ends here.
};

std::unexpected<Error> BoltFile::damaged(const std::string& what) const {
  return fail(ErrorCode::Corrupt, path_.string() + " is damaged: " + what);
}

Result<BoltFile> BoltFile::open(const Path& path) {
  auto file = open_file(path, O_RDONLY);
  if (!file) return fail(file.error());
  if (::flock(file->get(), LOCK_SH | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return fail_errno("locking " + path.string(), errno);
    return fail(ErrorCode::Conflict, path.string() + " is in use: stop the Dkron 4 server first");
  }
  struct stat status = {};
  if (::fstat(file->get(), &status) != 0) return fail_errno(path.string(), errno);
  BoltFile bolt(path, std::move(*file), static_cast<std::uint64_t>(status.st_size));
  if (auto read = bolt.read_meta(); !read) return fail(read.error());
  return bolt;
}

Result<std::string> BoltFile::read(std::uint64_t offset, std::uint64_t bytes) const {
  if (offset > size_bytes_ || bytes > size_bytes_ - offset)
    return damaged("it ends before byte " + std::to_string(offset + bytes));
  std::string text(bytes, '\0');
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t got = ::pread(file_.get(), text.data() + done, text.size() - done,
                                static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail_errno(path_.string(), errno);
    if (got == 0) return damaged("it was truncated while being read");
    done += static_cast<std::size_t>(got);
  }
  return text;
}

// The page size stands in the pages themselves, so the second one is looked for at each.
Result<void> BoltFile::read_meta() {
  std::optional<Meta> newest;
  std::uint64_t offset = 0;
  while (offset <= kMaxPageBytes &&
         offset + kHeaderBytes + Meta::kCheckedBytes + 8 <= size_bytes_) {
    const auto bytes = read(offset + kHeaderBytes, Meta::kCheckedBytes + 8);
    if (!bytes) return fail(bytes.error());
    const Meta meta(*bytes);
    if (meta.is_whole && (!newest || meta.transaction > newest->transaction)) newest = meta;
    offset = offset == 0 ? kMinPageBytes : offset * 2;
  }
  if (!newest)
    return fail(ErrorCode::Corrupt, path_.string() + " is not a BoltDB file, or is damaged");
  page_bytes_ = newest->page_bytes;
  root_ = newest->root;
  return {};
}

Result<std::string> BoltFile::read_page(std::uint64_t id) const {
  if (id >= size_bytes_ / page_bytes_)
    return damaged("page " + std::to_string(id) + " is beyond the end of the file");
  const auto header = read(id * page_bytes_, kHeaderBytes);
  if (!header) return fail(header.error());
  const std::uint64_t more = number_at<std::uint32_t>(*header, 12);
  return read(id * page_bytes_, (1 + more) * page_bytes_);
}

Result<void> BoltFile::walk_page(std::uint64_t id, Walk& walk) const {
  if (walk.pages_left-- == 0) return damaged("its page references form a cycle");
  const auto page = read_page(id);
  if (!page) return fail(page.error());
  if (number_at<std::uint64_t>(*page, 0) != id)
    return damaged("page " + std::to_string(id) + " has the wrong page ID");
  return walk_items(*page, walk);
}

Result<void> BoltFile::walk_items(std::string_view page, Walk& walk) const {
  const auto kind = number_at<std::uint16_t>(page, 8);
  const auto count = number_at<std::uint16_t>(page, 10);
  if (kind != kBranchPage && kind != kLeafPage) return damaged("a page has an unknown type");
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = kHeaderBytes + i * kItemBytes;
    if (kind == kBranchPage) {
      if (auto walked = walk_page(number_at<std::uint64_t>(page, at + 8), walk); !walked)
        return fail(walked.error());
      continue;
    }
    const std::size_t key_at = at + number_at<std::uint32_t>(page, at + 4);
    const std::size_t key_bytes = number_at<std::uint32_t>(page, at + 8);
    const auto key = part(page, key_at, key_bytes);
    const auto value = part(page, key_at + key_bytes, number_at<std::uint32_t>(page, at + 12));
    if (!key || !value) return damaged("an entry extends beyond its page");
    const bool is_bucket = (number_at<std::uint32_t>(page, at) & kIsBucket) != 0;
    if (auto taken = walk.on_item({is_bucket, *key, *value}); !taken) return fail(taken.error());
  }
  return {};
}

Result<void> BoltFile::read_bucket(std::string_view name, const OnPair& on_pair) const {
  std::string bucket;
  const std::uint64_t pages = size_bytes_ / page_bytes_;
  Walk names{[&](const Item& item) -> Result<void> {
               if (item.is_bucket && item.key == name) bucket = item.value;
               return {};
             },
             pages};
  if (auto walked = walk_page(root_, names); !walked) return fail(walked.error());
  if (bucket.empty()) return {};
  if (bucket.size() < kBucketBytes) return damaged("a bucket has no root page");
  Walk pairs{[&](const Item& item) -> Result<void> {
               return item.is_bucket ? Result<void>() : on_pair(item.key, item.value);
             },
             pages};
  const auto root = number_at<std::uint64_t>(bucket, 0);
  // A small bucket has its only page behind its head.
  if (root == 0) return walk_items(std::string_view(bucket).substr(kBucketBytes), pairs);
  return walk_page(root, pairs);
}

}  // namespace dkron::dkron4
