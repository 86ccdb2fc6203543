#include "extensions/executor/kubernetes/kube_api.h"

#include <fmt/format.h>

#include <utility>

#include "extensions/executor/kubernetes/kube_access.h"
#include "extensions/executor/timestamped_log.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kKubeMessageLimitBytes = 1024;
constexpr std::size_t kKubeResponseLimitBytes = std::size_t{64} * 1024 * 1024;

ErrorCode code_of_kube_status(int status, std::string_view reason) {
  switch (status) {
    case 401: return ErrorCode::Unauthenticated;
    case 403: return ErrorCode::Forbidden;
    case 404: return ErrorCode::NotFound;
    // Concurrent requests can also conflict over a resource quota.
    case 409: return reason == "AlreadyExists" ? ErrorCode::Conflict : ErrorCode::Overloaded;
    case 429: return ErrorCode::RateLimited;
    default: return status >= 500 ? ErrorCode::OutcomeUnknown : ErrorCode::InvalidArgument;
  }
}

}  // namespace

Result<std::string> send_to_kube(const KubeTarget& target, const KubeRequest& request,
                                 const std::atomic<bool>& canceled, cloud::Backoff* backoff) {
  auto access = load_kube_access(target.context);
  if (!access) return fail(access.error());
  net::FetchOptions& options = access->options;
  options.url += request.api + "/namespaces/" +
                 net::encode_segment(target.name_space.empty() ? access->default_namespace
                                                               : target.name_space) +
                 request.path;
  options.method = request.method;
  options.headers.insert(options.headers.end(),
                         {{"Content-Type", "application/json"}, {"User-Agent", "dkron"}});
  options.body = request.body;
  options.timeout = request.timeout;
  options.body_limit_bytes = kKubeResponseLimitBytes;
  options.redirect_limit = 0;
  options.hides_url = true;
  options.canceled = &canceled;
  bool was_sent = false;
  options.on_connected = [&was_sent] { was_sent = true; };
  std::string line;
  if (request.on_line) {
    options.on_body = [&](std::string_view bytes) {
      for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;
           bytes.remove_prefix(end + 1)) {
        if (!request.on_line(line.append(bytes.substr(0, end + 1)))) return false;
        line.clear();
      }
      return line.append(bytes).size() <= TimestampedLog::kEntryLimitBytes;
    };
  }
  auto response = net::http_fetch(options);
  if (line.size() > TimestampedLog::kEntryLimitBytes)
    return fail(ErrorCode::TooLarge, request.what + ": a line is longer than 16 MiB");
  if (!response) {
    return fail(was_sent ? ErrorCode::OutcomeUnknown : ErrorCode::Unavailable,
                request.what + ": " + response.error().message);
  }
  if (response->status / 100 == 2) {
    if (request.wants_unfinished_line && !line.empty()) request.on_line(line);
    return std::move(response->body);
  }
  backoff->obey(response->headers);
  const auto status = codec::parse_object(response->body);
  const std::string_view message = codec::find_text(status ? &*status : nullptr, "message");
  const std::string_view reason = codec::find_text(status ? &*status : nullptr, "reason");
  return fail(code_of_kube_status(response->status, reason),
              fmt::format("{}: status {}{}{}", request.what, response->status,
                          message.empty() ? "" : ": ", message.substr(0, kKubeMessageLimitBytes)));
}

bool is_temporary_kube_error(const Error& error) {
  return error.code == ErrorCode::Overloaded || error.code == ErrorCode::OutcomeUnknown;
}

}  // namespace dkron::executor
