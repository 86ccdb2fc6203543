#include "roles/node/journal.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <iterator>
#include <mutex>
#include <optional>
#include <thread>

#include "lib/base/checksum.h"
#include "lib/base/clock.h"
#include "lib/base/format_version.h"
#include "lib/base/log.h"
#include "roles/node/journal_format.h"

namespace dkron::node {
namespace {

constexpr std::size_t kFrameHead = 12;
constexpr std::size_t kFileLimitBytes = std::size_t{1024} * 1024 * 1024;
// How much is hashed to find an intact record behind a damaged one; beyond it the file counts as
// corrupt.
constexpr std::size_t kSearchLimitBytes = std::size_t{64} * 1024 * 1024;
// More writes than this in one window make the journal busy: it then pauses before each write, so
// that more records share a write, a sync and a wakeup of its thread. A burst of runs needs only
// two writes to start, and so is not delayed. The pause ends once kFullBatch starts wait.
constexpr std::size_t kBusyWrites = 4;
constexpr std::size_t kFullBatch = 128;
constexpr Duration kBusyWindow = milliseconds(20);
constexpr Duration kBusyPause = milliseconds(2);

template <class Number>
void write_little_endian(char* out, Number value) {
  for (std::size_t i = 0; i < sizeof value; ++i) out[i] = static_cast<char>(value >> (8 * i));
}

template <class Number>
Number read_little_endian(std::string_view bytes) {
  Number value = 0;
  for (std::size_t i = 0; i < sizeof value; ++i) {
    value |= static_cast<Number>(static_cast<unsigned char>(bytes[i])) << (8 * i);
  }
  return value;
}

// The frame at the start of `bytes`; nothing when it is not whole and intact.
std::optional<journal::Record> read_frame(std::string_view bytes, std::size_t* size_bytes) {
  if (bytes.size() < kFrameHead) return std::nullopt;
  const auto length = read_little_endian<std::uint32_t>(bytes);
  if (length > Journal::kRecordLimitBytes || bytes.size() - kFrameHead < length)
    return std::nullopt;
  *size_bytes = kFrameHead + length;
  const std::string_view payload = bytes.substr(kFrameHead, length);
  if (checksum64(payload) != read_little_endian<std::uint64_t>(bytes.substr(4)))
    return std::nullopt;
  journal::Record record;
  if (!record.ParseFromArray(payload.data(), static_cast<int>(length))) return std::nullopt;
  return record;
}

// Tells damage from a torn tail: only behind the former do intact records follow.
bool has_intact_frame(std::string_view bytes) {
  std::size_t hashed_bytes = 0;
  for (std::size_t i = 1; i + kFrameHead <= bytes.size(); ++i) {
    std::size_t size_bytes = 0;
    if (read_frame(bytes.substr(i), &size_bytes)) return true;
    hashed_bytes += size_bytes;
    if (hashed_bytes > kSearchLimitBytes) return true;
  }
  return false;
}

// Reads only the header: the records of a newer format might look damaged or torn.
Result<void> check_format(std::string_view bytes, const Path& path) {
  std::size_t size_bytes = 0;
  const auto first = read_frame(bytes, &size_bytes);
  if (!first || first->header().format() <= kJournalFormat) return {};
  return newer_version("the run journal " + path.string(), "format version",
                       first->header().format(), kJournalFormat);
}

// A rewrite, if any, and the appends that follow it.
struct Item {
  std::string bytes;
  std::size_t records = 0;
  bool durable = false;
  std::function<std::vector<journal::Record>()> replacement;
  std::vector<Journal::Written> written;
};

}  // namespace

void append_frame(std::string* out, const journal::Record& record) {
  const std::size_t size = record.ByteSizeLong();
  const std::size_t start = out->size();
  out->resize(start + kFrameHead + size);
  char* frame = out->data() + start;
  record.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(frame + kFrameHead));
  write_little_endian(frame, static_cast<std::uint32_t>(size));
  write_little_endian(frame + 4, checksum64({frame + kFrameHead, size}));
}

Result<std::vector<journal::Record>> parse_frames(std::string_view bytes,
                                                  std::size_t* valid_bytes) {
  std::vector<journal::Record> records;
  *valid_bytes = 0;
  while (*valid_bytes < bytes.size()) {
    const std::string_view rest = bytes.substr(*valid_bytes);
    std::size_t size_bytes = 0;
    auto record = read_frame(rest, &size_bytes);
    if (!record) {
      if (!has_intact_frame(rest)) break;
      return fail(ErrorCode::Corrupt,
                  "a record of the run journal is damaged at byte " + std::to_string(*valid_bytes));
    }
    records.push_back(std::move(*record));
    *valid_bytes += size_bytes;
  }
  return records;
}

namespace {

std::string frames(const std::vector<journal::Record>& records) {
  std::string bytes;
  for (const journal::Record& record : records) append_frame(&bytes, record);
  return bytes;
}

std::size_t count_records(const std::vector<Item>& items) {
  std::size_t count = 0;
  for (const Item& item : items) count += item.records;
  return count;
}

struct FileJournal final : Journal {
  ~FileJournal() override;
  void append(const journal::Record& record, bool durable, Written written) override;
  void rewrite(std::function<std::vector<journal::Record>()> make) override;
  bool is_bloated() const override;
  std::uint64_t size_bytes() const override { return file_bytes; }

  Path path;
  Post post;
  OnStall on_stall;
  UniqueFd fd;           // Not open: what stands under `path` is to be opened.
  bool is_torn = false;  // Something may stand behind the last whole record.
  std::atomic<std::uint64_t> file_bytes{0};
  std::atomic<std::uint64_t> rewritten_bytes{0};
  std::atomic<bool> is_rewrite_queued{false};
  bool is_stalled = false;
  std::vector<Item> items;  // To be written, in order. Of the thread.
  Duration window_end{0};   // Of the thread.
  std::size_t window_writes = 0;

  std::mutex mutex;
  // Shared with posted wakeups, which may outlive the journal.
  const std::shared_ptr<std::condition_variable> wake = std::make_shared<std::condition_variable>();
  std::vector<Item> queue;
  std::size_t queued_starts = 0;
  bool stopping = false;
  bool is_waiting_for_items = false;
  std::thread thread;

  void run();
  bool take_items();
  void answer(const Result<void>& result);
  void stall(const Error& error);
  void go_on();
  Result<void> write_items();
  Result<void> write(const std::string& bytes, bool durable);
  Result<void> prepare_file();
  bool is_in_place() const;
  Result<void> replace(const std::string& bytes);
};

void FileJournal::run() {
  ::pthread_setname_np(::pthread_self(), "journal");
  for (bool is_last = false; !is_last;) {
    is_last = take_items();
    if (items.empty()) continue;
    if (const auto result = write_items(); result) {
      go_on();
      answer(result);
    } else if (!is_last) {
      stall(result.error());
    } else {
      log::error("journal: Lost records that could not be written before shutdown",
                 {{"error", result.error()}, {"records", count_records(items)}});
      answer(result);
    }
  }
}

// Waits for something to write, or for the next try; true when nothing comes any more.
bool FileJournal::take_items() {
  std::unique_lock lock(mutex);
  if (is_stalled) {
    wake->wait_for(lock, kRetryPause, [this] { return stopping; });
  } else {
    if (window_writes > kBusyWrites)
      wake->wait_for(lock, kBusyPause, [this] { return stopping || queued_starts >= kFullBatch; });
    is_waiting_for_items = queue.empty();
    wake->wait(lock, [this] { return stopping || !queue.empty(); });
    is_waiting_for_items = false;
  }
  if (const Duration now = system_clock().steady(); now >= window_end) {
    window_end = now + kBusyWindow;
    window_writes = 0;
  }
  ++window_writes;
  queued_starts = 0;
  std::move(queue.begin(), queue.end(), std::back_inserter(items));
  queue.clear();
  return stopping;
}

void FileJournal::answer(const Result<void>& result) {
  auto callbacks = std::make_shared<std::vector<Written>>();
  callbacks->swap(items.front().written);
  for (Item& item : items) std::ranges::move(item.written, std::back_inserter(*callbacks));
  items.clear();
  if (callbacks->empty()) return;
  // Moved: what they hold is of the owner's thread.
  post([callbacks = std::move(callbacks), result] {
    for (const Written& written : *callbacks) written(result);
  });
}

void FileJournal::stall(const Error& error) {
  if (std::exchange(is_stalled, true)) return;
  log::error("journal: Cannot write; new runs wait until writing succeeds", {{"error", error}});
  if (on_stall) post([on_stall = on_stall] { on_stall(true); });
}

void FileJournal::go_on() {
  if (!std::exchange(is_stalled, false)) return;
  log::info("journal: Writing succeeded again", {{"records", count_records(items)}});
  if (on_stall) post([on_stall = on_stall] { on_stall(false); });
}

// All items, or an Error: then each of them is still to be written.
Result<void> FileJournal::write_items() {
  for (auto item = items.begin(); item != items.end(); ++item) {
    if (!item->replacement) continue;
    const auto replaced = replace(frames(std::exchange(item->replacement, nullptr)()));
    is_rewrite_queued = false;
    if (!replaced) {
      log::warning("journal: Could not compact the file", {{"error", replaced.error()}});
      continue;
    }
    // What was appended before is part of the replacement.
    for (auto before = items.begin(); before != item; ++before) before->bytes.clear();
  }
  std::string bytes;
  bool durable = false;
  for (const Item& item : items) {
    bytes += item.bytes;
    durable = durable || item.durable;
  }
  if (auto prepared = prepare_file(); !prepared) return prepared;
  return bytes.empty() ? Result<void>() : write(bytes, durable);
}

// Appends. After an Error the next one begins where this one began: also when only the sync failed,
// since the kernel may have dropped what it could not write.
Result<void> FileJournal::write(const std::string& bytes, bool durable) {
  is_torn = true;
  if (auto written = write_all(fd.get(), bytes, path); !written) {
    if (auto cut = prepare_file(); !cut) log::debug(cut.error().message);
    return written;
  }
  if (durable && ::fdatasync(fd.get()) != 0) return fail_errno(path.string(), errno);
  is_torn = false;
  file_bytes += bytes.size();
  return {};
}

// Half a record must not stay in front of the next one; and a new file counts only when its name
// is durable.
Result<void> FileJournal::prepare_file() {
  if (!fd.is_open()) {
    if (auto synced = fsync_directory(path.parent_path()); !synced) return synced;
    auto opened = open_file(path, O_WRONLY | O_APPEND);
    if (!opened) return fail(opened.error());
    fd = std::move(*opened);
  }
  if (is_torn && ::ftruncate(fd.get(), static_cast<off_t>(file_bytes.load())) != 0)
    return fail_errno(path.string(), errno);
  is_torn = false;
  return {};
}

// Whether `fd` is still what stands under `path`.
bool FileJournal::is_in_place() const {
  struct stat own {};
  struct stat named {};
  return ::fstat(fd.get(), &own) == 0 && ::stat(path.c_str(), &named) == 0 &&
         own.st_ino == named.st_ino && own.st_dev == named.st_dev;
}

// An Error: the file is as it was.
Result<void> FileJournal::replace(const std::string& bytes) {
  if (auto prepared = prepare_file(); !prepared) return prepared;
  if (auto written = write_file_durably(path, bytes); !written && is_in_place()) {
    rewritten_bytes = file_bytes.load();
    return written;
  }
  fd.reset();
  is_torn = false;
  file_bytes = bytes.size();
  rewritten_bytes = bytes.size();
  return {};
}

FileJournal::~FileJournal() {
  {
    std::lock_guard lock(mutex);
    stopping = true;
  }
  wake->notify_one();
  if (thread.joinable()) thread.join();
}

void FileJournal::append(const journal::Record& record, bool durable, Written written) {
  std::unique_lock lock(mutex);
  Item& item = queue.empty() ? queue.emplace_back() : queue.back();
  append_frame(&item.bytes, record);
  ++item.records;
  item.durable |= durable;
  const bool precedes_start = written != nullptr && !record.has_finished();
  if (written) item.written.push_back(std::move(written));
  const bool must_wake = precedes_start ? ++queued_starts == (is_waiting_for_items ? 1 : kFullBatch)
                                        : std::exchange(is_waiting_for_items, false);
  lock.unlock();
  if (!must_wake) return;
  // What has already happened is written at once. A start waits for the end of the owner's current
  // task, or the rest of its burst would need a second sync.
  precedes_start ? post([wake = wake] { wake->notify_one(); }) : wake->notify_one();
}

void FileJournal::rewrite(std::function<std::vector<journal::Record>()> make) {
  is_rewrite_queued = true;
  {
    const std::lock_guard lock(mutex);
    queue.emplace_back().replacement = std::move(make);
  }
  wake->notify_one();
}

bool FileJournal::is_bloated() const {
  if (is_rewrite_queued) return false;
  return file_bytes > std::max<std::uint64_t>(kCompactBytes, 2 * rewritten_bytes);
}

}  // namespace

Result<std::unique_ptr<Journal>> Journal::open(const Path& path, Post post, const Keep& keep,
                                               OnStall on_stall) {
  std::string bytes;
  auto content = read_file(path, kFileLimitBytes);
  if (content) {
    bytes = std::move(*content);
  } else if (content.error().code != ErrorCode::NotFound) {
    return fail(content.error());
  }
  if (auto known = check_format(bytes, path); !known) return fail(known.error());
  std::size_t valid_bytes = 0;
  auto records = parse_frames(bytes, &valid_bytes);
  if (!records) {
    return fail(ErrorCode::Corrupt, path.string() + ": " + records.error().message +
                                        ". To start without it, move the file away. Runs that were "
                                        "in progress on this node are then recorded as lost");
  }
  auto journal = std::make_unique<FileJournal>();
  journal->path = path;
  journal->post = std::move(post);
  journal->on_stall = std::move(on_stall);
  const std::vector<journal::Record> kept = keep(*records);
  const std::string compacted = frames(kept);
  // With the same header, the old file says the same, so a node can start on a full disk.
  if (!kept.empty() && valid_bytes > 0 && bytes.starts_with(frames({kept.front()}))) {
    journal->file_bytes = valid_bytes;
    journal->is_torn = valid_bytes < bytes.size();
    if (const auto replaced = journal->replace(compacted); !replaced)
      log::warning("journal: Could not compact the file", {{"error", replaced.error()}});
  } else {
    if (auto written = write_file_durably(path, compacted); !written) return fail(written.error());
    journal->file_bytes = compacted.size();
    journal->rewritten_bytes = compacted.size();
  }
  if (auto prepared = journal->prepare_file(); !prepared) return fail(prepared.error());
  journal->thread = std::thread([raw = journal.get()] { raw->run(); });
  return journal;
}

}  // namespace dkron::node
