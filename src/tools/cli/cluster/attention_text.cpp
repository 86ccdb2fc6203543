#include "tools/cli/cluster/attention_text.h"

#include <algorithm>
#include <boost/json.hpp>

#include "lib/base/text/manual.h"
#include "lib/base/text/saved_text.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {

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
  const json::array& entries = array_in(attention, "entries");
  const json::object* counts = codec::find_object(&attention, "counts");
  const std::uint64_t all = counts == nullptr ? 0 : codec::find_count(*counts, "any").value_or(0);
  const auto shown =
      static_cast<std::uint64_t>(std::ranges::count_if(entries, [](const json::value& one) {
        return one.is_object() && one.get_object().contains("job");
      }));
  std::string text = attention_entries_text(entries, server_url);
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
