#include "lib/net/http/gzip_decoder.h"

#include <zlib.h>

#include <array>
#include <string>

#include "lib/base/assert.h"

namespace dkron::net {

GzipDecoder::GzipDecoder() : stream_(std::make_unique<z_stream>()) {
  constexpr int kGzipOnly = MAX_WBITS + 16;
  const int status = inflateInit2(stream_.get(), kGzipOnly);
  DK_ASSERT(status == Z_OK);
}

GzipDecoder::~GzipDecoder() {
  inflateEnd(stream_.get());
}

Result<bool> GzipDecoder::decode(std::string_view bytes, const Sink& sink) {
  // zlib does not write to its input.
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream_->avail_in = static_cast<uInt>(bytes.size());
  std::array<char, 16'384> buffer;
  for (bool has_more = !bytes.empty(); has_more;) {
    stream_->next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream_->avail_out = static_cast<uInt>(buffer.size());
    const int status = inflate(stream_.get(), Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR) {
      const std::string cause = stream_->msg == nullptr ? "invalid data" : stream_->msg;
      return fail(ErrorCode::Io,
                  "gzip: " + (cause == "incorrect header check" ? "invalid header" : cause));
    }
    is_complete_ = status == Z_STREAM_END;
    const std::size_t size = buffer.size() - stream_->avail_out;
    if (size > 0 && !sink({buffer.data(), size})) return false;
    has_more = stream_->avail_in > 0 || (!is_complete_ && stream_->avail_out == 0);
    if (is_complete_) inflateReset(stream_.get());
  }
  return true;
}

}  // namespace dkron::net
