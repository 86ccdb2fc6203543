#include "core/archive/continuous/records.h"

#include <zlib.h>

#include <cerrno>

#include "core/archive/archive.h"
#include "lib/base/try.h"
#include "lib/net/http/gzip.h"
#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::archive {
namespace {

constexpr std::string_view kRecordsFormat = "dkron-backup-1";
constexpr std::size_t kRecordsChunkBytes = std::size_t{1} << 20;

bool append_unzipped(gzFile file, std::size_t count, std::string* bytes) {
  bytes->resize(bytes->size() + count);
  return ::gzfread(bytes->data() + bytes->size() - count, 1, count, file) == count;
}

bool read_record(gzFile file, std::string* bytes) {
  bytes->clear();
  if (!append_unzipped(file, store::kRowHeaderBytes, bytes)) return false;
  const store::RowSize size = store::read_row_size(*bytes);
  return size.key + size.value <= kKeyLimitBytes + kValueLimitBytes &&
         append_unzipped(file, size.key + size.value, bytes);
}

bool is_at_clean_end(gzFile file) {
  std::string more;
  int error = Z_OK;
  return !append_unzipped(file, 1, &more) && ::gzerror(file, &error) != nullptr && error == Z_OK;
}

}  // namespace

std::string pack_numbers(std::initializer_list<std::uint64_t> numbers) {
  std::string bytes;
  for (const std::uint64_t number : numbers) store::keys::append_u64(&bytes, number);
  return bytes;
}

std::uint64_t packed_number(std::string_view bytes, std::size_t position) {
  return store::keys::read_u64(bytes.substr(std::min(8 * position, bytes.size())));
}

RecordWriter::RecordWriter(std::string_view name) {
  add(kRecordsFormat, name);
}

void RecordWriter::add(std::string_view key, std::string_view value) {
  store::append_row(&plain_, key, value);
}

std::string RecordWriter::take() {
  if (plain_.size() < kRecordsChunkBytes) return {};
  sum_.add(plain_);
  return net::gzip(std::exchange(plain_, {}));
}

std::string RecordWriter::finish() {
  sum_.add(plain_);
  store::append_row(&plain_, "", sum_.hex());
  return net::gzip(plain_);
}

Result<void> read_records(const Path& file, std::string_view name, const OnRecord& on_record) {
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> zipped(::gzopen(file.c_str(), "rbe"), ::gzclose);
  if (zipped == nullptr && errno == ENOENT) return fail(ErrorCode::NotFound, "the file is missing");
  if (zipped == nullptr) return fail_errno("cannot open the file", errno);
  Sha256 sum;
  std::string bytes;
  for (bool is_first = true; read_record(zipped.get(), &bytes); is_first = false) {
    std::string_view rest = bytes, key, value;
    store::take_row(&rest, &key, &value);
    if (is_first) {
      if (!key.starts_with("dkron-backup-")) break;
      if (key != kRecordsFormat)
        return fail(ErrorCode::Unsupported, "the file has a newer format; upgrade dkron");
      if (value != name) return fail(ErrorCode::Corrupt, "the file was written under another name");
    } else if (key.empty()) {
      if (value == sum.hex() && is_at_clean_end(zipped.get())) return {};
      break;
    } else {
      DK_TRY(on_record(key, value));
    }
    sum.add(bytes);
  }
  return fail(ErrorCode::Corrupt, "the file is truncated or altered");
}

}  // namespace dkron::archive
