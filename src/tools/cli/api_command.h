// What the commands that talk to the REST API share: options, the client, answers as JSON,
// printing.
//
// No state.
#pragma once

#include <array>
#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "tools/cli/api_client.h"
#include "tools/cli/command.h"

namespace dkron::cli {

namespace json = boost::json;
using config::Flags;
using config::Option;
using config::Type;

inline constexpr Option kApiAddr{"api-addr", Type::String, "http://127.0.0.1:8080",
                                 "Address of a server's HTTP API, or up to 16 separated by commas\n"
                                 "(environment: DKRON_API_ADDR)"};
inline constexpr Option kDocumentFormat{"format", Type::String, "json",
                                        "Output format: json or yaml"};
inline constexpr Option kSince{"since", Type::String, "",
 "Omit what ended before this time, such as 2h, yesterday or a date"};
inline constexpr std::array kPlainOptions{kApiAddr};

// The address is that of the flag, the environment, --config or the context, or else the default.
ApiClient client_of(const Flags& flags);
// With the certificates and credentials of credentials.h, or else those of a context that has the
// address.
ApiClient client_for(const std::string& address, const Flags& flags);
// For a document: what a GET of `path` returns.
Result<Reply> fetch_document(const Flags& flags, const std::string& path);
// For a list: what a GET of `path` returns, with a note if that is only a part. For a command with
// kSince, the list is newest first, and `end_field` has the end of each entry.
Result<Reply> fetch_list(const Flags& flags, const std::string& path,
                         std::string_view end_field = {});

Result<json::value> parse(const std::string& text);                      // An answer of the server.
std::string text_of(const json::object& object, std::string_view name);  // "" when absent.
std::string text_or_dash(const json::object& object, std::string_view name);
std::string pairs_or_dash(const json::object& object, std::string_view name);  // "a=1,b=2"
Instant instant_of(const json::object& object, std::string_view name);         // Zero when absent.
std::string time_of(const json::object& object, std::string_view name);        // "-" when absent.
bool is_true(const json::object& object, std::string_view name);
// Empty if the field is missing or is not a list.
const json::array& array_in(const json::object& object, std::string_view name);

// The values of a repeatable NAME=VALUE flag.
Result<json::object> read_pairs_flag(const Flags& flags, const std::string& name);
// Prints the response's X-Dkron-Warning, if it has one, on standard error.
void print_warning_of(const net::FetchResult& response);
// On standard output, below the line that reports a changed item. It may be empty.
void print_item_warning(std::string_view warning);

Result<std::string> read_input(const std::string& file);  // "-": standard input.
// "1 job", "2 jobs". The plural of `noun` must be regular.
std::string count_text(std::uint64_t count, std::string_view noun);
void print(const std::string& text);
void print_line(std::string text);  // Ends with one line break; escapes control characters.

}  // namespace dkron::cli
