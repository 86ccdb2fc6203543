#include "storage/raft/log/segments.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <charconv>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "storage/raft/libraft.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/log/log_files.h"

namespace dkron::raft {
namespace {

constexpr std::size_t kSegmentLimitBytes = std::size_t{256} * 1024 * 1024;
constexpr std::size_t kOpenSegmentBytes = std::size_t{8} * 1024 * 1024;  // Or more, never less.

// A batch, which libraft writes at once (its documentation: disk format): two checksums, then what
// the first one is of, a count and for each entry term, type and length, and then the entries,
// which the second one is of. Everything is aligned to eight bytes.
constexpr std::size_t kAlignment = 8;
constexpr std::size_t kFormatBytes = 8;  // In front of the first one.
constexpr std::size_t kChecksumsBytes = 8;
constexpr std::size_t kCountBytes = 8;
constexpr std::size_t kEntryInfoBytes = 16;
constexpr std::size_t kTypeOffset = 8;
constexpr std::size_t kLengthOffset = 12;

constexpr std::size_t kIndexDigits = 16;
constexpr std::size_t kSegmentNameLength = 2 * kIndexDigits + 1;

using Crc = boost::crc_optimal<32, 0x04C11DB7, 0, 0, false, false>;

std::uint64_t read_number(std::string_view bytes, std::size_t offset, std::size_t size) {
  std::uint64_t value = 0;
  for (std::size_t i = size; i > 0; --i) {
    value = value << 8 | static_cast<unsigned char>(bytes[offset + i - 1]);
  }
  return value;
}

bool has_checksum(std::string_view bytes, std::uint64_t expected) {
  Crc crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return crc.checksum() == expected;
}

struct Batch {
  std::size_t length = 0;       // 0: none begins here that is whole.
  std::uint64_t count = 0;      // Of its entries.
  std::uint64_t committed = 0;  // The highest index that they tell as committed.
};

// At the beginning of `bytes`.
Batch read_batch(std::string_view bytes) {
  if (bytes.size() < kChecksumsBytes + kCountBytes) return {};
  const std::uint64_t count = read_number(bytes, kChecksumsBytes, kCountBytes);
  const std::size_t room = bytes.size() - kChecksumsBytes - kCountBytes;
  if (count == 0 || count > room / kEntryInfoBytes) return {};
  const std::string_view head =
      bytes.substr(kChecksumsBytes, kCountBytes + count * kEntryInfoBytes);
  if (!has_checksum(head, read_number(bytes, 0, 4))) return {};
  const std::string_view rest = bytes.substr(kChecksumsBytes + head.size());
  std::size_t size = 0;
  std::uint64_t committed = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string_view info = head.substr(kCountBytes + i * kEntryInfoBytes, kEntryInfoBytes);
    const std::size_t entry_bytes = read_number(info, kLengthOffset, 4);
    if (entry_bytes > rest.size() - size) return {};
    if (read_number(info, kTypeOffset, 1) == RAFT_COMMAND)
      committed = std::max(committed, standpoint_of(rest.substr(size, entry_bytes)).committed);
    size += entry_bytes;
  }
  if (!has_checksum(rest.substr(0, size), read_number(bytes, 4, 4))) return {};
  return {kChecksumsBytes + head.size() + size, count, committed};
}

std::uint64_t told_committed_in(std::string_view segment) {
  constexpr std::size_t kSkipBytes = 512 * kAlignment;
  std::uint64_t committed = 0;
  for (std::size_t offset = 0; offset < segment.size();) {
    // No batch has a count of zero.
    if (is_all_zero(segment.substr(offset, kSkipBytes + kChecksumsBytes + kCountBytes))) {
      offset += kSkipBytes;
      continue;
    }
    const Batch batch = read_batch(segment.substr(offset));
    committed = std::max(committed, batch.committed);
    offset += batch.length > 0 ? batch.length : kAlignment;
  }
  return committed;
}

// A closed segment, by its name "<first index>-<last index>".
struct Segment {
  std::string name;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

std::string segment_name(std::uint64_t first, std::uint64_t last) {
  char name[34];
  std::snprintf(name, sizeof name, "%016llu-%016llu", static_cast<unsigned long long>(first),
                static_cast<unsigned long long>(last));
  return name;
}

std::vector<Segment> closed_segments(const std::vector<std::string>& names) {
  std::vector<Segment> segments;
  for (const std::string& name : names) {
    Segment segment{name, 0, 0};
    if (name[0] < '0' || name[0] > '9' || name.size() != kSegmentNameLength) continue;
    std::from_chars(name.data(), name.data() + kIndexDigits, segment.first);
    std::from_chars(name.data() + kIndexDigits + 1, name.data() + name.size(), segment.last);
    segments.push_back(std::move(segment));
  }
  return segments;  // In order, since names are sorted.
}

// The part up to the first damaged batch becomes a segment of its own; gives its last index, or the
// one before the segment.
Result<std::uint64_t> keep_whole_part(const Path& directory, const Segment& segment,
                                      std::string_view bytes) {
  std::size_t offset = std::min(kFormatBytes, bytes.size());
  std::uint64_t next = segment.first;
  for (Batch batch = read_batch(bytes.substr(offset)); batch.length > 0;
       batch = read_batch(bytes.substr(offset))) {
    offset += batch.length;
    next += batch.count;
  }
  const bool is_whole = next == segment.last + 1;
  if (next == segment.first || is_whole) return next - 1;
  auto written = write_file_durably(directory / segment_name(segment.first, next - 1),
                                    bytes.substr(0, offset));
  if (!written) return fail(written.error());
  return next - 1;
}

}  // namespace

Result<std::uint64_t> told_committed(const Path& directory) {
  auto names = list_log_files(directory);
  if (!names) return fail(names.error());
  std::uint64_t committed = 0;
  for (const std::string& name : *names) {
    if (!name.starts_with(kOpenPrefix)) continue;
    auto segment = read_file(directory / name, kSegmentLimitBytes);
    if (!segment) return fail(segment.error());
    committed = std::max(committed, told_committed_in(*segment));
  }
  return committed;
}

Result<void> lengthen_open_segments(const Path& directory) {
  auto names = list_log_files(directory);
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    std::error_code error;
    if (!name.starts_with(kOpenPrefix)) continue;
    const std::uintmax_t size = std::filesystem::file_size(directory / name, error);
    // Behind its last whole header room for whatever that announces.
    if (!error && size > 0 && size < kOpenSegmentBytes)
      std::filesystem::resize_file(directory / name, 2 * kOpenSegmentBytes, error);
    if (error) return fail_errno((directory / name).string(), error.value());
  }
  return {};
}

Result<CutOff> cut_at_damage(const Path& directory) {
  auto names = list_log_files(directory);
  if (!names) return fail(names.error());
  CutOff cut;
  std::uint64_t next = 0;  // Index that has to follow; 0: any.
  for (const Segment& segment : closed_segments(*names)) {
    auto bytes = read_file(directory / segment.name, kSegmentLimitBytes);
    if (!bytes) return fail(bytes.error());
    const bool is_behind = cut.is_made || (next != 0 && segment.first != next);
    if (!is_behind) {
      const auto last = keep_whole_part(directory, segment, *bytes);
      if (!last) return fail(last.error());
      next = *last + 1;
      if (*last == segment.last) continue;
    }
    cut.is_made = true;
    cut.last_index = segment.last;
    cut.committed = std::max(cut.committed, told_committed_in(*bytes));
    std::error_code ignored;
    std::filesystem::remove(directory / segment.name, ignored);
  }
  for (const std::string& name : *names) {
    if (!cut.is_made || !name.starts_with(kOpenPrefix)) continue;
    auto bytes = read_file(directory / name, kSegmentLimitBytes);
    if (!bytes) return fail(bytes.error());
    cut.committed = std::max(cut.committed, told_committed_in(*bytes));
    std::error_code ignored;
    std::filesystem::remove(directory / name, ignored);
  }
  return cut;
}

}  // namespace dkron::raft
