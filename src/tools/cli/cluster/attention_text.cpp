#include "tools/cli/cluster/attention_text.h"

#include <algorithm>
#include <boost/json.hpp>

#include "lib/base/text/manual.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

std::string owed_groups_text(const json::object& owed) {
  std::string text;
  for (const json::value& value : array_in(owed, "groups")) {
    const json::object* group = value.if_object();
    if (group == nullptr) continue;
    for (const std::string& line :
         {text_of(*group, "title") + ": " + text_of(*group, "cause") + " [owed]",
          "  Next step: " + text_of(*group, "next_step")})
      text += escape_control_characters(with_shown_times(line)) + "\n";
  }
  if (!is_true(owed, "is_partial")) return text;
  return text +
         "More is owed: see `dkron owed`. For a plan to finish all of it, run `dkron owed finish "
         "--all --dry-run`\n";
}

}  // namespace

std::string attention_entries_text(const json::array& entries, const std::string& server_url) {
  std::string text;
  const auto add = [&text](const std::string& line) {
    text += escape_control_characters(line) + "\n";
  };
  for (const json::value& value : entries) {
    const json::object* entry = value.if_object();
    if (entry == nullptr) continue;
    const std::string code = text_of(*entry, "code");
    const bool is_job = entry->contains("job");
    std::string line = is_job                                     ? "Job " + text_of(*entry, "job")
                       : text_of(*entry, "severity") == "warning" ? "Warning"
                                                                  : "Issue";
    add(line.append(": ")
            .append(with_shown_times(text_of(*entry, "cause")))
            .append(" [")
            .append(code)
            .append("]"));
    for (const std::string& job : strings_in(*entry, "jobs")) add("  Job: " + job);
    add("  Next step: " + text_of(*entry, "next_step"));
    if (!is_job && !server_url.empty())
      add("  Manual: " + manual_url(server_url, finding_section(code)));
  }
  return text;
}

std::string attention_text(const json::object& attention, const std::string& server_url) {
  const json::object* counts = codec::find_object(&attention, "counts");
  const json::object* owed = codec::find_object(&attention, "owed");
  std::uint64_t all = counts == nullptr ? 0 : codec::find_count(*counts, "any").value_or(0);
  if (owed != nullptr) all = codec::find_count(*owed, "other_jobs").value_or(0);
  std::uint64_t shown = 0;
  json::array above, below;  // The owed work, which replaces the entries that it includes.
  for (const json::value& value : array_in(attention, "entries")) {
    const json::object* entry = value.if_object();
    if (entry == nullptr || is_true(*entry, "owed")) continue;
    if (entry->contains("job")) ++shown;
    (entry->contains("job") || is_true(*entry, "advice") ? below : above).push_back(value);
  }
  std::string text = attention_entries_text(above, server_url) +
                     (owed == nullptr ? "" : owed_groups_text(*owed)) +
                     attention_entries_text(below, server_url);
  if (all <= shown) return text;
  return text + "\n" + count_text(all - shown, "more job") +
         ": see `dkron job list --status attention`\n";
}

std::string outage_text(const json::object& outage) {
  const Instant since = instant_of(outage, "since").floor_seconds();
  const Instant until = instant_of(outage, "until").floor_seconds();
  return readable_time(since) + " to " + readable_time(until) + " (" +
         readable_duration(until - since) +
         "): " + escape_control_characters(with_shown_times(text_of(outage, "cause"))) +
         (is_true(outage, "recovered") ? "; ended by a recovery" : "");
}

}  // namespace dkron::cli
