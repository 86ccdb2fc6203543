// What the config of an http job says (spec executors 2), read and checked.
//
// Free functions; values without thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/config_text.h"
#include "extensions/executor/registry.h"
#include "lib/net/http/http_client.h"

namespace dkron::executor {

struct HttpPlan {
  net::FetchOptions request;
  std::string preamble;  // Debug dump and warnings, in front of the body.
  std::optional<std::string> expect_code;
  bool expects_success = false;  // Without `expect_code`, the status must be 2xx.
  std::optional<std::string> expect_body;
  bool sends_run_headers = true;
  std::vector<std::string> signing_keys;
  // Why a TLS file cannot be used on this machine. The request must not be sent then.
  std::string file_error;
};

// The setting `headers` as "Name: value" lines. It is a JSON array of such lines, or a JSON object.
std::optional<std::vector<std::string>> parse_header_lines(std::string_view text);
// The setting `timeout`: seconds, or a duration with a unit. Zero means no limit.
Result<Duration> parse_request_timeout(std::string_view text);

// See Descriptor::dropped, Descriptor::warnings and Descriptor::simplify.
std::vector<Dropped> find_dropped_in_http(const Config& config);
std::vector<std::string> http_warnings(const Config& config);
void simplify_http_settings(Config* config);

// Whether plan_http() reads files for this config.
bool names_http_files(const Config& config);

Result<void> validate_http(const Config& config);
// The debug output hides the settings that are in `secret_config`.
Result<HttpPlan> plan_http(const Config& config, const Config& secret_config = {});
// What must not appear in the output of a run with these secrets.
std::vector<std::string> http_mask_patterns(const SecretValues& secrets, const HttpPlan& plan);

// Empty when the answer is what the job expects, else the error line.
std::string check_answer(const HttpPlan& plan, int status, const std::string& body);

// Go's %#v of the config, secrets as ***.
std::string dump_config(const Config& config);

}  // namespace dkron::executor
