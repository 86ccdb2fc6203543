#include "lib/net/http/gzip.h"

#include <zlib.h>

#include <algorithm>
#include <limits>

#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"

namespace dkron::net {
namespace {

// `gzip;q=0.0`: the weight of one entry is zero.
bool is_refused(std::string_view parameters) {
  const std::size_t weight = parameters.find("q=");
  if (weight == parameters.npos) return false;
  const std::string_view digits = parameters.substr(weight + 2);
  return digits.starts_with('0') && digits.find_first_of("123456789") == digits.npos;
}

}  // namespace

bool accepts_gzip(const Headers& request) {
  std::string_view rest = find_header(request, "Accept-Encoding");
  while (!rest.empty()) {
    const std::string_view entry = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
    const std::size_t semicolon = std::min(entry.find(';'), entry.size());
    if (is_same_header(go::trim_space(entry.substr(0, semicolon)), "gzip"))
      return !is_refused(entry.substr(semicolon));
  }
  return false;
}

std::string gzip(std::string_view text) {
  constexpr int kGzipWindow = 15 + 16;  // 32 KiB, with gzip's head and foot.
  constexpr int kUsualMemory = 8;
  DK_ASSERT(text.size() <= std::numeric_limits<uInt>::max() / 2);
  z_stream stream = {};
  int status = deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, kGzipWindow, kUsualMemory,
                            Z_DEFAULT_STRATEGY);
  DK_ASSERT(status == Z_OK);
  std::string packed(deflateBound(&stream, text.size()), '\0');
  // zlib does not write there; its type says so only in other builds.
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  status = deflate(&stream, Z_FINISH);
  DK_ASSERT(status == Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

}  // namespace dkron::net
