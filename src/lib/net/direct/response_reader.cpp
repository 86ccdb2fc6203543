#include "lib/net/direct/response_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"

namespace dkron::net {
namespace {

class BeastResponse final : public boost::beast::http::basic_parser<false> {
 public:
  BeastResponse(ResponseSink& sink, bool is_head_request) : sink_(sink) {
    skip(is_head_request);
    header_limit(kResponseHeaderLimitBytes);
    body_limit(UINT64_MAX);
    headers.reserve(8);
  }
  // Returns how many bytes it has taken, which is 0 if it refuses them.
  std::size_t feed(std::string_view bytes) {
    Code error;
    const std::size_t size = put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
    return error ? 0 : size;
  }

  int code = 0;
  Headers headers;
  std::uint64_t chunk_left = 0;
  bool is_stopped = false;

 private:
  using View = boost::beast::string_view;
  using Code = boost::beast::error_code;

  void on_response_impl(int status, View, int, Code&) override { code = status; }
  void on_field_impl(boost::beast::http::field, View name, View value, Code&) override {
    headers.emplace_back(std::string_view(name.data(), name.size()),
                         std::string_view(value.data(), value.size()));
  }
  std::size_t on_body_impl(View body, Code&) override {
    is_stopped = !sink_.take_body({body.data(), body.size()});
    return body.size();
  }
  void on_chunk_header_impl(std::uint64_t size, View, Code&) override { chunk_left = size; }
  std::size_t on_chunk_body_impl(std::uint64_t, View body, Code& error) override {
    chunk_left -= body.size();
    return on_body_impl(body, error);
  }
  void on_request_impl(boost::beast::http::verb, View, View, int, Code&) override {}
  void on_header_impl(Code&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
  void on_finish_impl(Code&) override {}

  ResponseSink& sink_;
};

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

std::optional<std::uint64_t> number_at_start(std::string_view text, int base) {
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

// For a head that Beast refuses. Returns a standard one with the same status and framing, or "".
// Such a server is not trusted with another request on the connection.
std::string repair_head(std::string_view head, Headers* headers) {
  const auto next_line = [&head] {
    const std::string_view line = head.substr(0, head.find('\n'));
    head.remove_prefix(line.size() + 1);
    return line;
  };
  if (head.find('\0') != head.npos) return "";
  const std::string_view first = next_line();
  const auto status = number_at_start(without_blanks(first.substr(first.find(' ') + 1)), 10);
  if (!status) return "";
  std::string length;
  bool is_chunked = false;
  while (!head.empty()) {
    const std::string_view line = next_line();
    const std::size_t colon = line.find(':');
    if (colon == line.npos) {
      if (line.empty() || line[0] == '\r' || line[0] == ' ' || line[0] == '\t') continue;
      return "";
    }
    const auto& [name, value] =
        headers->emplace_back(line.substr(0, colon), without_blanks(line.substr(colon + 1)));
    if (is_same_header(name, "Content-Length")) length = value;
    if (is_same_header(name, "Transfer-Encoding"))
      is_chunked |= ascii_lower(value).find("chunked") != std::string::npos;
  }
  const std::string start = fmt::format("HTTP/1.1 {} \r\nConnection: close\r\n", *status);
  if (is_chunked) return start + "Transfer-Encoding: chunked\r\n\r\n";
  if (length.empty()) return start + "\r\n";
  const auto size = number_at_start(length.substr(length[0] == '+' ? 1 : 0), 10);
  return size ? fmt::format("{}Content-Length: {}\r\n\r\n", start, *size) : "";
}

}  // namespace

class ResponseReader::Impl {
 public:
  Impl(ResponseSink& sink, bool is_head_request) : sink_(sink), is_head_request_(is_head_request) {
    text_.reserve(kUsualHeadBytes);
  }

  State read(std::string_view bytes) {
    State state = State::Reading;
    while (state == State::Reading && !bytes.empty())
      state = part_ == Part::Body ? read_body(&bytes) : read_line(&bytes);
    has_surplus_ = !bytes.empty();
    return state;
  }
  State read_end() const {
    if (part_ == Part::Head) return line_start_ == 0 ? State::Empty : State::Cut;
    return parser_->need_eof() ? State::Complete : State::Cut;
  }
  int status() const { return parser_->code; }
  bool allows_reuse() const { return !has_surplus_ && status() >= 200 && parser_->keep_alive(); }

 private:
  enum class Part : std::uint8_t { Head, ChunkSize, Body, ChunkEnd, Trailer };
  static constexpr std::size_t kUsualHeadBytes = 511;

  State read_body(std::string_view* bytes) {
    const std::size_t size = parser_->feed(*bytes);
    DK_ASSERT(size > 0);  // Any bytes are a valid body.
    bytes->remove_prefix(size);
    if (parser_->is_stopped) return State::Stopped;
    if (parser_->is_done()) return State::Complete;
    return go_to(parser_->chunked() && parser_->chunk_left == 0 ? Part::ChunkEnd : Part::Body);
  }

  State read_line(std::string_view* bytes) {
    const std::size_t size = std::min(bytes->find('\n'), bytes->size() - 1) + 1;
    text_.append(bytes->substr(0, size));
    bytes->remove_prefix(size);
    if (head_bytes_ + text_.size() > kResponseHeaderLimitBytes) return State::TooLarge;
    const std::string_view line = std::string_view(text_).substr(line_start_);
    if (part_ == Part::Head && line_start_ == 0 &&
        !is_same_header(line.substr(0, 5), std::string_view("HTTP/").substr(0, line.size())))
      return State::BadHead;
    if (line.back() != '\n') return State::Reading;
    line_start_ = text_.size();
    const bool is_blank = line.find_first_not_of("\r\n") == line.npos;
    if (part_ == Part::ChunkSize) return read_chunk_size();
    if (part_ == Part::ChunkEnd) return is_blank ? go_to(Part::ChunkSize) : State::BadChunkEnd;
    if (!is_blank) return State::Reading;
    return part_ == Part::Head ? read_head() : State::Complete;
  }

  State read_head() {
    head_bytes_ += text_.size();
    if (parser_.emplace(sink_, is_head_request_).feed(text_) != text_.size()) {
      Headers headers;
      const std::string head = repair_head(text_, &headers);
      if (parser_.emplace(sink_, is_head_request_).feed(head) == 0) return State::BadHead;
      parser_->headers = std::move(headers);
    }
    if (status() < 100) return State::BadHead;
    if (status() < 200 && status() != 101) return go_to(Part::Head);
    sink_.take_head(status(), std::move(parser_->headers));
    if (parser_->is_done()) return State::Complete;
    return go_to(parser_->chunked() ? Part::ChunkSize : Part::Body);
  }

  // Beast does not get the last chunk, because it asserts that it is not split (see http_parser.h).
  State read_chunk_size() {
    const auto size = number_at_start(text_, 16);
    if (!size) return State::BadChunkSize;
    if (*size == 0) return go_to(Part::Trailer);
    const char* previous_end = std::exchange(has_chunk_, true) ? "\r\n" : "";
    if (parser_->feed(fmt::format("{}{:x}\r\n", previous_end, *size)) == 0)
      return State::BadChunkSize;
    return go_to(Part::Body);
  }

  State go_to(Part part) {
    part_ = part;
    text_.clear();
    line_start_ = 0;
    return State::Reading;
  }

  ResponseSink& sink_;
  const bool is_head_request_;
  std::optional<BeastResponse> parser_;
  Part part_ = Part::Head;
  std::string text_;  // The lines of the current part so far.
  std::size_t line_start_ = 0;
  std::size_t head_bytes_ = 0;
  bool has_chunk_ = false;
  bool has_surplus_ = false;
};

ResponseReader::ResponseReader(ResponseSink& sink, bool is_head_request)
    : impl_(std::make_unique<Impl>(sink, is_head_request)) {}
ResponseReader::~ResponseReader() = default;

ResponseReader::State ResponseReader::read(std::string_view bytes) {
  return impl_->read(bytes);
}

ResponseReader::State ResponseReader::read_end() {
  return impl_->read_end();
}

int ResponseReader::status() const {
  return impl_->status();
}

bool ResponseReader::allows_reuse() const {
  return impl_->allows_reuse();
}

}  // namespace dkron::net
