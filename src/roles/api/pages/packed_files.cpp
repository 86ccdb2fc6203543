#include "roles/api/pages/packed_files.h"

#include <string>

#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/text/numbers.h"
#include "lib/net/http/gzip.h"
#include "lib/net/http/gzip_decoder.h"

namespace dkron::api {
namespace {

constexpr std::string_view kContentPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "font-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'";

std::string_view cut(std::string_view* text, std::size_t size) {
  DK_ASSERT(size <= text->size());
  const std::string_view part = text->substr(0, size);
  text->remove_prefix(size);
  return part;
}

// Up to the separator, which is left out.
std::string_view cut_field(std::string_view* text, char separator) {
  const std::string_view part = cut(text, text->find(separator));
  text->remove_prefix(1);
  return part;
}

std::string decompress(std::string_view bytes) {
  std::string plain;
  net::GzipDecoder decoder;
  const auto decoded = decoder.decode(bytes, [&plain](std::string_view part) {
    plain += part;
    return true;
  });
  DK_ASSERT(decoded && decoder.is_complete());
  return plain;
}

}  // namespace

// The format is described in ui/pack.mjs.
PackedFiles read_pack(std::string_view pack) {
  std::string_view head = cut(&pack, pack.find("\n\n") + 1);
  pack.remove_prefix(1);
  PackedFiles files;
  while (!head.empty()) {
    PackedFile& file = files[cut_field(&head, '\t')];
    file.content_type = cut_field(&head, '\t');
    file.is_gzip = cut_field(&head, '\t') == "gzip";
    file.bytes = cut(&pack, leading_number(cut_field(&head, '\n')));
  }
  return files;
}

net::Response packed_response(const PackedFile& file, const net::Request& request,
                              bool is_immutable) {
  net::Response response;
  response.headers = {
      {"Content-Type", std::string(file.content_type)},
      {"Content-Security-Policy", std::string(kContentPolicy)},
      {"X-Content-Type-Options", "nosniff"},
      {"Referrer-Policy", "no-referrer"},
      {"Vary", "Accept-Encoding"},
      {"Cache-Control", is_immutable ? "public, max-age=31536000, immutable" : "no-cache"}};
  const bool takes_gzip = file.is_gzip && net::accepts_gzip(request.headers);
  if (!is_immutable) {
    const std::string tag =
        '"' + std::to_string(checksum64(file.bytes)) + (takes_gzip ? "-gzip\"" : "\"");
    response.headers.emplace_back("ETag", tag);
    if (net::find_header(request.headers, "If-None-Match").find(tag) != std::string_view::npos) {
      response.status = 304;
      return response;
    }
  }
  if (takes_gzip) response.headers.emplace_back("Content-Encoding", "gzip");
  response.body = file.is_gzip && !takes_gzip ? decompress(file.bytes) : std::string(file.bytes);
  return response;
}

}  // namespace dkron::api
