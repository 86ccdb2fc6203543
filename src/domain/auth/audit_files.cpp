#include "domain/auth/audit_files.h"

#include <fcntl.h>

#include <filesystem>

#include "domain/auth/audit_record.h"
#include "lib/base/log.h"
#include "security.pb.h"

namespace dkron::auth {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kSpoolReadLimitBytes = std::size_t{256} * 1024 * 1024;

std::string spool_frame(std::string_view batch) {
  std::string frame;
  for (std::size_t i = 0; i < kLengthBytes; ++i)
    frame += static_cast<char>(batch.size() >> (8 * i));
  frame += batch;
  return frame;
}

}  // namespace

AuditFiles::~AuditFiles() {
  thread_.reset();
  write_waiting();
}

Result<void> AuditFiles::open(store::AuditBatch* spooled) {
  if (auto opened = json_lines_.empty() ? Result<void>() : append_to_file(json_lines_, ""); !opened)
    return fail(opened.error().code, "cannot write to audit-file: " + opened.error().message);
  const auto bytes = read_file(spool_, kSpoolReadLimitBytes);
  if (!bytes) {
    if (bytes.error().code != ErrorCode::NotFound)
      log::warning("audit: Could not read the unreplicated records", {{"error", bytes.error()}});
    return {};
  }
  for (std::string_view rest = *bytes; rest.size() >= kLengthBytes;) {
    std::size_t length = 0;
    for (std::size_t i = 0; i < kLengthBytes; ++i)
      length |= std::size_t{static_cast<unsigned char>(rest[i])} << (8 * i);
    rest.remove_prefix(kLengthBytes);
    store::AuditBatch batch;
    if (length > rest.size() || !batch.ParseFromArray(rest.data(), static_cast<int>(length))) break;
    spooled->mutable_records()->MergeFrom(batch.records());
    rest.remove_prefix(length);
  }
  // Records that were appended after a torn one could not be read.
  replace_spool(*spooled);
  return {};
}

void AuditFiles::append(const store::AuditRecord& record) {
  std::string batch;
  append_to_batch(&batch, record);
  const std::string frame = spool_frame(batch);
  spool_bytes_ += frame.size();
  const std::lock_guard lock(mutex_);
  if (waiting_.spool.size() < kWaitingLimitBytes) waiting_.spool += frame;
  if (!json_lines_.empty() && waiting_.lines.size() < kWaitingLimitBytes) {
    waiting_.lines += audit_json(record);
    waiting_.lines += '\n';
  }
}

void AuditFiles::replace_spool(const store::AuditBatch& pending) {
  std::string frame = pending.records().empty() ? "" : spool_frame(pending.SerializeAsString());
  spool_bytes_ = frame.size();
  {
    const std::lock_guard lock(mutex_);
    waiting_.spool = std::move(frame);
    waiting_.replaces_spool = true;
  }
  start_writing();
}

void AuditFiles::start_writing() {
  const std::lock_guard lock(mutex_);
  if (is_posted_ || (waiting_.spool.empty() && waiting_.lines.empty() && !waiting_.replaces_spool))
    return;
  if (!thread_) thread_.emplace(1);
  is_posted_ = thread_->try_post([this] { write_waiting(); });
}

void AuditFiles::write_waiting() {
  Waiting waiting;
  {
    const std::lock_guard lock(mutex_);
    std::swap(waiting, waiting_);
    is_posted_ = false;
  }
  auto written =
      waiting.lines.empty() ? Result<void>() : append_to_file(json_lines_, waiting.lines);
  if (auto spooled = write_spool(waiting); !spooled) written = std::move(spooled);
  if (!written && !has_failed_)
    log::error("audit: Could not write records to a file", {{"error", written.error()}});
  has_failed_ = !written;
}

Result<void> AuditFiles::write_spool(const Waiting& waiting) const {
  if (spool_.empty()) return {};
  if (!waiting.spool.empty()) {
    return waiting.replaces_spool ? write_file(spool_, waiting.spool)
                                  : append_to_file(spool_, waiting.spool);
  }
  std::error_code ignored;  // Records that are sent twice are stored once.
  if (waiting.replaces_spool) std::filesystem::remove(spool_, ignored);
  return {};
}

}  // namespace dkron::auth
