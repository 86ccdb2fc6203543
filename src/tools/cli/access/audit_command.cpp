// `dkron audit`: lists the audit log.
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "lib/base/try.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

// Each is a query parameter of the same name.
constexpr std::array kAuditFilters{
    Option{"caller", Type::String, "",
           "Only callers whose name contains this text, or this accessor"},
    Option{"kind", Type::String, "", "Only this kind: write, run, login, recovery, export or read"},
    Option{"limit", Type::Int, "100", "Maximum number of records, up to 10000"},
    Option{"result", Type::String, "",
           "Only this result: ok, unchanged, denied, failed or unknown"},
    Option{"since", Type::String, "",
           "Only records from this time on, or this recent, such as 24h"},
    Option{"target", Type::String, "", "Only records about this job, token, policy or secret"},
    Option{"until", Type::String, "", "Only records before this time, or older than this"}};

const std::vector<Option>& audit_options() {
  static const std::vector<Option> kAll = [] {
    std::vector<Option> all{kApiAddr};
    all.insert(all.end(), kAuditFilters.begin(), kAuditFilters.end());
    return all;
  }();
  return kAll;
}

constexpr Column kAuditColumns[] = {{"TIME", "time", time_of},
                                    {"CALLER", "caller", text_or_dash},
                                    {"FROM", "address", text_or_dash},
                                    {"ACTION", "action", text_or_dash},
                                    {"TARGET", "target", text_or_dash},
                                    {"RESULT", "result", text_or_dash},
                                    {"DETAIL", "detail"}};
constexpr Table kAuditTable{"AuditRecord", kAuditColumns, "target"};

Result<Reply> run_audit(const Flags& flags) {
  std::string path = "/v1/audit";
  for (const Option& filter : kAuditFilters) {
    std::string value = flags.get(filter.name, audit_options());
    if (value.empty()) continue;
    if (filter.name == "since" || filter.name == "until") {
      DK_ASSIGN(const Instant time, read_time_argument(value));
      value = format_rfc3339(time);
    }
    path += !path.contains('?') ? '?' : '&';
    path.append(filter.name).append("=").append(net::encode_query(value));
  }
  return fetch_list(flags, path);
}

}  // namespace

Command audit_command() {
  Command command;
  command.name = "audit";
  command.summary = "Show who changed or ran what, and who was denied";
  command.description =
      "Lists the audit log of the cluster, newest first: writes, manual runs, logins, exports,\n"
      "recoveries and denied requests. It needs a management token or a path rule for /v1/audit.";
  command.options = audit_options();
  command.run = run_audit;
  command.output = list_of(kAuditTable);
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
