#include "lib/net/http/multipart.h"

#include <algorithm>
#include <string>

#include "lib/base/text/ascii.h"

namespace dkron::net {
namespace {

// Of `form-data; name="file"; filename="a"`; "" when it is not there.
std::string_view find_parameter(std::string_view header, std::string_view name) {
  while (true) {
    const std::size_t semicolon = header.find(';');
    if (semicolon == header.npos) return {};
    header.remove_prefix(semicolon + 1);
    while (header.starts_with(' ')) header.remove_prefix(1);
    const std::size_t equals = header.find('=');
    if (equals == header.npos) return {};
    if (ascii_lower(header.substr(0, equals)) != name) continue;
    std::string_view value = header.substr(equals + 1);
    if (!value.starts_with('"')) return value.substr(0, value.find_first_of("; "));
    value.remove_prefix(1);
    return value.substr(0, value.find('"'));
  }
}

// Takes a line off the text, without its end.
std::string_view take_line(std::string_view* text) {
  const std::size_t end = std::min(text->find('\n'), text->size());
  std::string_view line = text->substr(0, end);
  text->remove_prefix(std::min(end + 1, text->size()));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

bool is_wanted(std::string_view disposition, std::string_view name) {
  return find_parameter(disposition, "name") == name &&
         !find_parameter(disposition, "filename").empty();
}

}  // namespace

std::optional<std::string_view> find_file(std::string_view content_type, std::string_view body,
                                          std::string_view name) {
  const std::string_view boundary = find_parameter(content_type, "boundary");
  if (!ascii_lower(content_type).starts_with("multipart/form-data") || boundary.empty()) return {};
  const std::string delimiter = "--" + std::string(boundary);
  // What stands in front of the first boundary means nothing.
  while (!body.empty() && !body.starts_with(delimiter)) take_line(&body);
  while (body.starts_with(delimiter)) {
    body.remove_prefix(delimiter.size());
    if (body.starts_with("--")) return {};
    take_line(&body);
    bool is_found = false;
    for (std::string_view line = take_line(&body); !line.empty(); line = take_line(&body)) {
      if (ascii_lower(line).starts_with("content-disposition:")) is_found = is_wanted(line, name);
    }
    // Of an empty part the line break that ends it is the one of its head.
    const std::size_t end = body.starts_with(delimiter) ? 0 : body.find("\n" + delimiter);
    if (end == body.npos) return {};
    std::string_view content = body.substr(0, end);
    if (content.ends_with('\r')) content.remove_suffix(1);
    if (is_found) return content;
    body.remove_prefix(end == 0 && body.starts_with(delimiter) ? 0 : end + 1);
  }
  return {};
}

}  // namespace dkron::net
