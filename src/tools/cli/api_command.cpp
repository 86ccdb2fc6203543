#include "tools/cli/api_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <iterator>

#include "lib/base/file.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/contexts.h"
#include "tools/cli/help/manual_links.h"
#include "tools/cli/credentials.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

// Returns whether it has removed any entry.
bool drop_ended_before(Instant since, std::string_view end_field, json::array* entries) {
  const auto old = std::remove_if(entries->begin(), entries->end(), [&](const json::value& entry) {
    const Instant end = entry.is_object() ? instant_of(entry.get_object(), end_field) : Instant();
    return !end.is_zero() && end < since;
  });
  const bool has_old = old != entries->end();
  entries->erase(old, entries->end());
  return has_old;
}

}  // namespace

ApiClient client_of(const Flags& flags) {
  const auto selected = selected_api_address(flags);
  std::string address =
      flags.has("api-addr") ? flags.get("api-addr", kPlainOptions) : selected.value_or("");
  if (address.empty() && !flags.has("api-addr")) address = local_api_address(flags);
  ApiClient client = client_for(address, flags);
  std::string advice =
      uses_context(flags) ? "Check that the server of the context " + current_context_name() +
                                " is running, or see `dkron context --help`"
                          : "Check that the server is running, or set another address with "
                            "--api-addr or DKRON_API_ADDR";
  advice +=
      ". If the servers are lost, follow " + offline_link("docs/operations/outage-recovery.md");
  if (const auto context = read_context(current_context_name());
      context && context->covers(address) && !context->backup.empty())
    advice += ". The cluster's backup is in " + context->backup;
  client.set_advice(std::move(advice));
  // A broken context must not send the request to the default address.
  if (!selected)
    client.set_authorization(
        [selected](const std::string&) -> Result<std::string> { return fail(selected.error()); });
  return client;
}

ApiClient client_for(const std::string& address, const Flags& flags) {
  const bool uses_tls = address.find("https://") != std::string::npos;
  auto settings = read_client_settings(flags);
  if (!settings) {
    if (uses_tls || flags.has("config") || std::getenv("DKRON_CONFIG") != nullptr) {
      std::fprintf(stderr,
                   "warning: continuing without the configured certificates and credentials: %s\n",
                   settings.error().message.c_str());
    }
    settings = read_client_settings(flags, false).value_or(ClientSettings());
  }
  ClusterContext context = read_context(current_context_name()).value_or(ClusterContext());
  if (!context.covers(address)) context = {};
  if (flags.has("token")) context.token.clear();
  if (settings->trusted_file.empty() && !flags.has("trusted-ca-file"))
    settings->trusted_file = context.trusted_file;
  if (settings->has_public_api) settings->trusted_file.clear();
  ApiClient::TlsFiles tls;
  if (uses_tls) tls = {settings->trusted_file, settings->certificate_file, settings->key_file};
  ApiClient client(address, std::move(tls));
  const bool has_tls_flag =
      flags.has("cert-file") || flags.has("key-file") || flags.has("trusted-ca-file");
  client.set_authorization(
      [settings = std::move(*settings), token = context.token,
       lacks_tls = has_tls_flag && !uses_tls](const std::string& base_url) -> Result<std::string> {
        if (lacks_tls)
          return usage_error("certificate flags require an API address that starts with https://");
        auto found = find_authorization(settings, base_url);
        if (!found || !found->empty()) return found;
        return find_authorization({.token = token}, "");
      });
  return client;
}

Result<Reply> fetch_document(const Flags& flags, const std::string& path) {
  DK_ASSIGN(std::string body, client_of(flags).call("GET", path + "?pretty"));
  return Reply{.body = std::move(body)};
}

Result<Reply> fetch_list(const Flags& flags, const std::string& path, std::string_view end_field) {
  std::optional<Instant> since;
  if (!end_field.empty() && flags.has(kSince.name)) {
    DK_ASSIGN(since, read_time_argument(flags.get(kSince.name, {})));
  }
  DK_ASSIGN(auto list, client_of(flags).get_list(path));
  Reply reply;
  DK_ASSIGN(reply.data, parse(list.body));
  json::array* entries = reply.data.if_array();
  if (entries == nullptr) return fail(ErrorCode::Corrupt, "the server's response is not a list");
  if (since && drop_ended_before(*since, end_field, entries)) return reply;
  reply.body = std::move(list.body);
  const std::int64_t total = config::read_int(net::find_header(list.headers, "X-Total-Count"));
  if (std::ssize(*entries) < total) {
    reply.notes.push_back("note: showing " + std::to_string(entries->size()) + " of " +
                          std::to_string(total) + "; raise --limit to see more");
  }
  return reply;
}

Result<json::value> parse(const std::string& text) {
  json::error_code error;
  auto value = json::parse(text, error);
  if (error)
    return fail(ErrorCode::Corrupt, "the server's response is not valid JSON: " + error.message());
  return value;
}

std::string text_of(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr || value->is_null()) return "";
  return value->is_string() ? std::string(value->as_string()) : json::serialize(*value);
}

std::string text_or_dash(const json::object& object, std::string_view name) {
  const std::string text = text_of(object, name);
  return text.empty() ? "-" : text;
}

std::string pairs_or_dash(const json::object& object, std::string_view name) {
  const json::object* pairs = codec::find_object(&object, name);
  if (pairs == nullptr || pairs->empty()) return "-";
  return joined(*pairs, ",", [pairs](const json::key_value_pair& pair) {
    return std::string(pair.key()) + "=" + text_of(*pairs, pair.key());
  });
}

const json::array& array_in(const json::object& object, std::string_view name) {
  static const json::array kNone;
  const json::array* list = codec::find_array(&object, name);
  return list != nullptr ? *list : kNone;
}

Instant instant_of(const json::object& object, std::string_view name) {
  return parse_rfc3339(text_of(object, name)).value_or(Instant());
}

std::string time_of(const json::object& object, std::string_view name) {
  const Instant time = instant_of(object, name);
  return time.is_zero() ? "-" : readable_time(time);
}

bool is_true(const json::object& object, std::string_view name) {
  return text_of(object, name) == "true";
}

Result<json::object> read_pairs_flag(const Flags& flags, const std::string& name) {
  json::object pairs;
  const auto given = flags.given.find(name);
  if (given == flags.given.end()) return pairs;
  for (const std::string& pair : given->second) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos)
      return usage_error(("--" + name).append(" must be NAME=VALUE, not ").append(pair));
    pairs[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return pairs;
}

void print_warning_of(const net::FetchResult& response) {
  const std::string warning(net::find_header(response.headers, "X-Dkron-Warning"));
  if (!warning.empty()) print_warnings({warning});
}

void print_item_warning(std::string_view warning) {
  if (!warning.empty()) print_line("  warning: " + with_shown_times(std::string(warning)));
}

Result<std::string> read_input(const std::string& file) {
  constexpr std::size_t kFileLimitBytes = std::size_t{16} * 1024 * 1024;
  if (file != "-") return read_file(file, kFileLimitBytes);
  std::string text;
  for (std::istreambuf_iterator<char> next(std::cin), end; next != end; ++next) {
    if (text.size() == kFileLimitBytes)
      return fail(ErrorCode::TooLarge, "standard input is larger than 16 MiB");
    text += *next;
  }
  return text;
}

std::string count_text(std::uint64_t count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

void print(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
}

void print_line(std::string text) {
  if (!text.ends_with('\n')) text += '\n';
  print(escape_control_characters_in_lines(text));
}

}  // namespace dkron::cli
