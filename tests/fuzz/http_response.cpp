// Any bytes as the response to an http job. However they are cut, the same response must come out.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "lib/net/direct/response_reader.h"

namespace {

using namespace dkron::net;

struct Transcript final : ResponseSink {
  void take_head(int status, Headers headers) override {
    if (status < 200 || status > 999 || !text.empty()) std::abort();
    text = std::to_string(status);
    for (const auto& [name, value] : headers) text.append(name).append(":").append(value);
  }
  bool take_line(int, std::string_view) override { std::abort(); }
  bool take_body(std::string_view part) override {
    text += part;
    return true;
  }
  std::string text;
};

std::string read_in_pieces(std::string_view bytes, std::size_t piece, bool is_head_request) {
  using State = ResponseReader::State;
  Transcript transcript;
  ResponseReader reader(transcript, is_head_request);
  State state = State::Reading;
  while (state == State::Reading) {
    state = bytes.empty() ? reader.read_end() : reader.read(bytes.substr(0, piece));
    bytes.remove_prefix(std::min(piece, bytes.size()));
  }
  if (state == State::Unusual) {
    const ResponseReader::Remainder remainder = reader.remainder();
    transcript.text.append(remainder.preamble).append(remainder.bytes).append(bytes);
  }
  return transcript.text + std::to_string(static_cast<int>(state));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const bool is_head : {false, true}) {
    const std::string whole = read_in_pieces(bytes, size, is_head);
    if (whole != read_in_pieces(bytes, 1, is_head) || whole != read_in_pieces(bytes, 7, is_head))
      std::abort();
  }
  return 0;
}
