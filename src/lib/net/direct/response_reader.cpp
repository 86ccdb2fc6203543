#include "lib/net/direct/response_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/basic_parser.hpp>
#include <cctype>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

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

// Of a head or a chunk size.
constexpr std::size_t kUsualLinesLimitBytes = std::size_t{32} * 1024;
// Longer lengths and chunk sizes may overflow.
constexpr std::size_t kUsualNumberDigits = 15;

// Beast joins folded lines and trims tabs, and libcurl does neither.
bool is_usual_line(std::string_view line) {
  return line.ends_with("\r\n") && line.front() != ' ' && line.find('\t') == line.npos;
}

// Some servers send a MIME encoding or a charset, which changes no byte. libcurl refuses that, but
// jobs rely on this reader to accept it.
bool leaves_bytes_unchanged(std::string_view codings) {
  constexpr std::array<std::string_view, 4> kLabels{"binary", "7bit", "8bit", "utf-8"};
  const std::size_t comma = codings.find(',');
  const auto is_first = [&](auto label) { return is_same_header(codings.substr(0, comma), label); };
  return std::ranges::any_of(kLabels, is_first) &&
         (comma == codings.npos ||
          is_same_header(go::trim_space(codings.substr(comma + 1)), "chunked"));
}

// Beast refuses any Transfer-Encoding after a Content-Length, even one that it ignores before it.
std::string with_coding_first(std::string head) {
  const std::size_t line = ascii_lower(head).find("\ntransfer-encoding:");
  if (line == head.npos) return head;
  const auto after_newline = [&head](std::size_t from) {
    return head.begin() + static_cast<std::ptrdiff_t>(head.find('\n', from) + 1);
  };
  std::rotate(after_newline(0), after_newline(line), after_newline(line + 1));
  return head;
}

bool is_usual_header(const Headers::value_type& header) {
  const auto& [name, value] = header;
  if (is_same_header(name, "Transfer-Encoding"))
    return is_same_header(value, "chunked") || leaves_bytes_unchanged(value);
  return !is_same_header(name, "Content-Length") ||
         (value.size() <= kUsualNumberDigits &&
          value.find_first_not_of("0123456789") == value.npos);
}

// Newer versions of libcurl refuse a second Location.
bool are_usual_headers(const Headers& headers) {
  const auto is_location = [](const auto& one) { return is_same_header(one.first, "Location"); };
  return std::ranges::all_of(headers, is_usual_header) &&
         std::ranges::count_if(headers, is_location) <= 1;
}

std::optional<std::uint64_t> read_usual_chunk_size(std::string_view line) {
  std::uint64_t size = 0;
  const auto parsed = std::from_chars(line.data(), line.data() + line.size(), size, 16);
  const auto digits = static_cast<std::size_t>(parsed.ptr - line.data());
  if (parsed.ec != std::errc() || digits > kUsualNumberDigits) return std::nullopt;
  return line[digits] == '\r' || line[digits] == ';' ? std::optional(size) : std::nullopt;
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
    if (state == State::Unusual) text_ += bytes;
    return state;
  }
  State read_end() const {
    if (!text_.empty()) return State::Unusual;
    if (part_ == Part::Head) return State::Empty;
    return parser_->need_eof() ? State::Complete : State::Cut;
  }
  int status() const { return parser_->code; }
  bool allows_reuse() const { return !has_surplus_ && parser_->keep_alive(); }
  Remainder remainder() const {
    DK_ASSERT(part_ != Part::Body && !text_.empty());
    if (part_ == Part::Head) return {"", text_};
    const char* chunk = part_ == Part::ChunkEnd ? "1\r\nx" : part_ == Part::Trailer ? "0\r\n" : "";
    return {fmt::format("HTTP/1.1 {} \r\nTransfer-Encoding: chunked\r\n\r\n{}", status(), chunk),
            text_};
  }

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
    if (text_.size() > kUsualLinesLimitBytes || !has_usual_start()) return State::Unusual;
    const std::string_view line = std::string_view(text_).substr(line_start_);
    if (line.back() != '\n') return State::Reading;
    if (!is_usual_line(line)) return State::Unusual;
    line_start_ = text_.size();
    if (part_ == Part::ChunkSize) return read_chunk_size();
    if (part_ == Part::ChunkEnd) return go_to(Part::ChunkSize);
    if (part_ == Part::Trailer) return State::Complete;
    return line == "\r\n" ? read_head() : State::Reading;
  }

  // A server that sends something else may never end the line.
  bool has_usual_start() const {
    if (part_ == Part::ChunkSize) return std::isxdigit(static_cast<unsigned char>(text_[0])) != 0;
    const std::string_view start = part_ == Part::Head ? "HTTP/1." : "\r\n";
    return start.starts_with(std::string_view(text_).substr(0, start.size()));
  }

  State read_head() {
    const auto parses = [this](std::string_view head) {
      return parser_.emplace(sink_, is_head_request_).feed(head) == head.size();
    };
    if ((!parses(text_) && !parses(with_coding_first(text_))) || status() < 200 ||
        !are_usual_headers(parser_->headers))
      return State::Unusual;
    sink_.take_head(status(), std::move(parser_->headers));
    if (parser_->is_done()) return State::Complete;
    return go_to(parser_->chunked() ? Part::ChunkSize : Part::Body);
  }

  // Beast does not get the last chunk, because it asserts that it is not split (see http_parser.h).
  State read_chunk_size() {
    const auto size = read_usual_chunk_size(text_);
    if (!size) return State::Unusual;
    if (*size == 0) return go_to(Part::Trailer);
    const char* previous_end = std::exchange(has_chunk_, true) ? "\r\n" : "";
    if (parser_->feed(fmt::format("{}{:x}\r\n", previous_end, *size)) == 0) return State::Unusual;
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

ResponseReader::Remainder ResponseReader::remainder() const {
  return impl_->remainder();
}

}  // namespace dkron::net
