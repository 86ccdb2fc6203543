// Any bytes as a notification template: an error, or output within the limit. The same bytes as a
// job's output keep a JSON payload valid, however the template inserts them.
#include "extensions/notify/template.h"

#include <cstdint>
#include <cstdlib>
#include <string>

#include "extensions/notify/notifications.h"
#include "lib/base/text/go_json.h"

namespace {

using namespace dkron;

void render_as_template(const std::string& text, const notify::Value& data) {
  const auto parsed = notify::Template::parse(text);
  if (!parsed) return;
  const auto output = parsed->render(data, notify::Escaping::Json);
  if (output && output->size() > notify::Template::kOutputLimitBytes) std::abort();
}

void insert_into_json(const notify::Value& data) {
  const auto parsed = notify::Template::parse(
      R"({"a":"{{.Output}}","b":"{{js .Output}}","c":{{printf "%q" .Output}},)"
      R"("d":"{{json .Output | printf "%.9s"}}"})");
  const auto json = parsed->render(data, notify::Escaping::Json);
  std::size_t end = 0;
  if (json && (go::json_error(*json, &end) || end != json->size())) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(bytes), size);
  notify::Report report;
  report.job.metadata = model::StringMap{{"team", "db"}, {"tier", "1"}};
  report.execution.started_at = Instant::from_unix(1'766'226'491);
  report.execution.output = text;
  const notify::Value data = notify::template_data(report);
  render_as_template(text, data);
  insert_into_json(data);

  // Random changes rarely nest deeply, so the first line is also repeated before the rest.
  constexpr std::size_t kRepeatedBytes = 4'000;
  const std::size_t line = text.find('\n');
  if (line == 0 || line == text.npos) return 0;
  std::string nested;
  while (nested.size() < kRepeatedBytes) nested.append(text, 0, line);
  render_as_template(nested + text.substr(line), data);
  return 0;
}
