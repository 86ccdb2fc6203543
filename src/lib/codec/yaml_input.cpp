#include "lib/codec/yaml_input.h"

#include <fmt/format.h>

#include <algorithm>

#include "lib/codec/formats.h"

namespace dkron::codec {

YamlInput::int_type YamlInput::underflow() {
  constexpr std::string_view kPunctuation = ",:[{?&*!\"'";
  if (punctuation_ > kPunctuationLimit) refuse();
  const std::size_t size = text_.copy(chunk_.data(), chunk_.size(), read_);
  if (size == 0) return traits_type::eof();
  for (const char c : text_.substr(read_, size)) {
    if (kPunctuation.find(c) != kPunctuation.npos) ++punctuation_;
  }
  read_ += size;
  setg(chunk_.data(), chunk_.data(), chunk_.data() + size);
  return traits_type::to_int_type(chunk_[0]);
}

// The net depth of the brackets tells deep nesting from a long list.
void YamlInput::refuse() const {
  std::size_t depth = 0;
  for (std::size_t at = parsed_; at < read_; ++at) {
    if ((text_[at] == ']' || text_[at] == '}') && depth > 0) --depth;
    if ((text_[at] == '[' || text_[at] == '{') && ++depth > kDocumentDepthLimit)
      throw Error(nested_too_deeply(position_in(text_, at)).error());
  }
  const std::size_t start = std::min(text_.find_first_of("[{\"'", parsed_), read_);
  throw Error{ErrorCode::TooLarge,
              fmt::format("{}: a YAML value in brackets or quotes has more than {} punctuation "
                          "marks; write one entry per line without brackets, or use JSON",
                          position_in(text_, start).to_string(), kPunctuationLimit)};
}

}  // namespace dkron::codec
