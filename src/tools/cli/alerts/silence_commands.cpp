// `dkron notify silence`, `silences` and `unsilence`.
#include <array>
#include <boost/json.hpp>

#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/alerts/notify_commands.h"
#include "tools/cli/api_command.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr std::array kSilenceOptions{
    Option{"all", Type::Bool, "", "Mute all jobs and the cluster's problems"}, kApiAddr,
    Option{"cluster", Type::Bool, "", "Mute the cluster's problems, including an outage"},
    Option{"for", Type::Duration, "", "How long, up to 720h. Required"},
    Option{"reason", Type::String, "", "Why. Required"}};

std::string silence_scope_cell(const json::object& silence, std::string_view field) {
  std::vector<std::string> parts;
  for (const json::value& pattern : array_in(silence, field)) {
    if (pattern.is_string()) parts.emplace_back(pattern.get_string());
  }
  if (is_true(silence, "cluster")) parts.emplace_back("the cluster");
  return joined(parts);
}

constexpr Column kSilenceColumns[] = {{"ID", "id"},
                                      {"MUTES", "jobs", silence_scope_cell},
                                      {"UNTIL", "until", time_of},
                                      {"BY", "by"},
                                      {"REASON", "reason"}};
constexpr Table kSilenceTable{"Silence", kSilenceColumns, "id"};

Result<Reply> add_silence(const Flags& flags) {
  if (!flags.has("for") || !flags.has("reason"))
    return usage_error("--for and --reason are required");
  const bool is_all = flags.is_on("all");
  if (is_all == (!flags.positional.empty() || flags.is_on("cluster")))
    return usage_error("expected either patterns for jobs and --cluster, or --all");
  DK_ASSIGN(const Duration length, config::read_duration(flags.get("for", kSilenceOptions)));
  const json::object request{
      {"jobs", json::value_from(is_all ? std::vector<std::string>{"*"} : flags.positional)},
      {"cluster", is_all || flags.is_on("cluster")},
      {"duration", format_duration(length)},
      {"reason", flags.get("reason", kSilenceOptions)}};
  DK_ASSIGN(const auto response,
            client_of(flags).ask("POST", "/v1/silences", json::serialize(request)));
  if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
  DK_ASSIGN(const auto silence, object_from(response.body));
  const std::string id = text_of(silence, "id");
  print_line("silence " + id + " mutes " + silence_scope_cell(silence, "jobs") + " until " +
             time_of(silence, "until") + "; what is still open is sent then");
  print_warning_of(response);
  return Reply{.data = change_of("silence", id, "created")};
}

Result<Reply> end_silences(const Flags& flags) {
  return change_each(flags, "silence", "deleted", [&flags](const std::string& id) -> Result<void> {
    DK_TRY(client_of(flags).call("DELETE", "/v1/silences/" + net::encode_segment(id)));
    print_line("silence " + id + " ended");
    return {};
  });
}

}  // namespace

std::vector<Command> silence_commands() {
  return {
      {"silence",
       "Mute the alerts of jobs or of the cluster for a time",
       "Mutes the jobs that match the patterns at all destinations. An incident that has been "
       "sent\n"
       "is still resolved, and what is open at the end is sent then.",
       "[PATTERN...]",
       kSilenceOptions,
       add_silence,
       {}},
      {"silences", "List the silences that are in force", "", "", kPlainOptions,
       [](const Flags& flags) { return fetch_list(flags, "/v1/silences"); },
       list_of(kSilenceTable)},
      {"unsilence",
       "End silences",
       "",
       Operands("ID...", "expected the ID of at least one silence"),
       kPlainOptions,
       end_silences,
       {}},
  };
}

}  // namespace dkron::cli
