#include "storage/raft/log/commit_mark.h"

#include <fcntl.h>

#include <cstdio>

#include "lib/base/checksum.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/numbers.h"
#include "storage/raft/uv_timer.h"

namespace dkron::raft {
namespace {

constexpr std::string_view kName = "committed";

constexpr std::string_view kMarkHead = "dkron-committed 1 ";
constexpr std::size_t kDigits = 20;

// Index, Unix time and checksum; always of the same length, since it is written in place.
std::string text_of(const Committed& committed) {
  std::string text(kMarkHead);
  for (const std::uint64_t number :
       {committed.index, static_cast<std::uint64_t>(committed.at.unix_seconds())}) {
    const std::string digits = std::to_string(number);
    text += std::string(kDigits - digits.size(), '0') + digits + " ";
  }
  char sum[20];
  std::snprintf(sum, sizeof sum, "%016llx\n", static_cast<unsigned long long>(checksum64(text)));
  return text + sum;
}

std::uint64_t number_at(std::string_view text, std::size_t offset) {
  return leading_number(text.substr(std::min(offset, text.size()), kDigits));
}

}  // namespace

Committed read_commit_mark(const Path& directory) {
  const auto content = read_file(directory / kName, 4096);
  if (!content) return {};
  const std::uint64_t seconds = number_at(*content, kMarkHead.size() + kDigits + 1);
  const Committed read{number_at(*content, kMarkHead.size()),
                       Instant::from_unix(static_cast<std::int64_t>(seconds))};
  return *content == text_of(read) ? read : Committed();
}

CommitMark::CommitMark(uv_loop_t& loop) : loop_(loop), pause_(std::make_unique<UvTimer>(loop)) {
  request_.data = this;
}

void CommitMark::open(const Path& directory) {
  auto file = open_file(directory / kName, O_WRONLY | O_CREAT);
  if (file) {
    file_ = std::move(*file);
    written_ = read_commit_mark(directory).index;  // A start begins with less than that.
  } else {
    log::warning("raft: Could not record the commit index", {{"error", file.error()}});
  }
}

void CommitMark::set(std::uint64_t index) {
  index_ = index;
  if (!is_busy_ && file_.is_open() && index_ > written_) write();
}

void CommitMark::write() {
  is_busy_ = true;
  written_ = index_;
  text_ = text_of({index_, system_clock().wall()});
  const uv_buf_t buffer = uv_buf_init(text_.data(), static_cast<unsigned>(text_.size()));
  uv_fs_write(&loop_, &request_, file_.get(), &buffer, 1, 0, [](uv_fs_t* request) noexcept {
    auto& self = *static_cast<CommitMark*>(request->data);
    uv_fs_req_cleanup(request);
    if (!self.pause_) return;  // Closed.
    self.pause_->start(kPause, [&self] {
      self.is_busy_ = false;
      self.set(self.index_);
    });
  });
}

void CommitMark::close() {
  pause_.reset();
}

}  // namespace dkron::raft
