#include "lib/net/http/http_response.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>

#include "lib/net/http/http_token.h"

namespace dkron::net {
namespace {

bool is_servers_own(std::string_view name) {
  static constexpr std::array<std::string_view, 4> kOwn = {"Content-Length", "Connection", "Date",
                                                           "Transfer-Encoding"};
  return std::any_of(kOwn.begin(), kOwn.end(),
                     [name](std::string_view own) { return is_same_header(name, own); });
}

void append_value(std::string* out, std::string_view value) {
  const auto is_forbidden = [](char c) { return c == '\r' || c == '\n' || c == '\0'; };
  if (std::ranges::none_of(value, is_forbidden)) {
    out->append(value);
  } else {
    std::ranges::remove_copy_if(value, std::back_inserter(*out), is_forbidden);
  }
}

}  // namespace

std::string_view HttpDate::at(std::int64_t unix_seconds) {
  if (unix_seconds == rendered_for_) return text_;
  const std::chrono::sys_seconds time{std::chrono::seconds(unix_seconds)};
  const std::chrono::sys_days day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  text_ =
      fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                  kDays[std::chrono::weekday(day).c_encoding()], static_cast<unsigned>(date.day()),
                  kMonths[static_cast<unsigned>(date.month()) - 1], static_cast<int>(date.year()),
                  clock.hours().count(), clock.minutes().count(), clock.seconds().count());
  rendered_for_ = unix_seconds;
  return text_;
}

std::string_view reason_phrase(int status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 301: return "Moved Permanently";
    case 302: return "Found";
    case 303: return "See Other";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 410: return "Gone";
    case 411: return "Length Required";
    case 412: return "Precondition Failed";
    case 413: return "Request Entity Too Large";
    case 415: return "Unsupported Media Type";
    case 417: return "Expectation Failed";
    case 422: return "Unprocessable Entity";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 502: return "Bad Gateway";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    default: return "Status";
  }
}

bool may_have_body(int status) {
  return status != 204 && status != 304;
}

bool wants_close(const Response& response) {
  return is_same_header(find_header(response.headers, "Connection"), "close");
}

void append_head(std::string* out, const Response& response, const ResponseContext& context) {
  const std::uint64_t size = response.file_body     ? response.file_body->size_bytes
                             : response.shared_body ? response.shared_body->size()
                                                    : response.body.size();
  out->append(context.is_http_1_0 ? "HTTP/1.0 " : "HTTP/1.1 ")
      .append(std::to_string(response.status));
  out->append(" ").append(reason_phrase(response.status)).append("\r\n");
  for (const auto& [name, value] : response.headers) {
    if (!is_token(name) || is_servers_own(name)) continue;
    out->append(name).append(": ");
    append_value(out, value);
    out->append("\r\n");
  }
  out->append("Date: ").append(context.date).append("\r\n");
  if (may_have_body(response.status) && response.stream == nullptr) {
    out->append("Content-Length: ").append(std::to_string(size)).append("\r\n");
  }
  if (!context.keep_alive) {
    out->append("Connection: close\r\n");
  } else if (context.is_http_1_0) {
    out->append("Connection: keep-alive\r\n");
  }
  out->append("\r\n");
}

}  // namespace dkron::net
