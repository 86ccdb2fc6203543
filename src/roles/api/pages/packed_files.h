// The files of the web UI and the manual, which ui/pack.mjs packs and ui_files.S embeds in the
// program. Immutable, so any thread may read them.
#pragma once

#include <map>
#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::api {

struct PackedFile {
  std::string_view content_type;
  std::string_view bytes;
  bool is_gzip = false;  // False if the format is already compressed.
};
using PackedFiles = std::map<std::string_view, PackedFile>;

// The result points into `pack`.
PackedFiles read_pack(std::string_view pack);

// The response has the content security policy. Unless `is_immutable`, a browser must revalidate
// its copy, and gets status 304 if that is current.
net::Response packed_response(const PackedFile& file, const net::Request& request,
                              bool is_immutable);

}  // namespace dkron::api
