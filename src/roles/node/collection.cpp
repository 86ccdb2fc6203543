#include "roles/node/collection.h"

#include <utility>

#include "domain/model/values.h"
#include "lib/base/try.h"
#include "lib/process/masker.h"

namespace dkron::node {
namespace {

Result<model::Values> read_run_values(const Collection& run, const Disk& disk) {
  Result<model::Values> values;
  if (run.has_children) values = disk.read_values(run.key).and_then(model::parse_values);
  if (!values) return invalid("DKRON_OUTPUT: " + values.error().message);
  if (run.result.success && !run.outputs.empty()) {
    executor::RunResult without_notes;
    without_notes.output = run.result.output;
    const CollectedOutput output = collect_output(disk.spool_path(run.key), without_notes);
    const auto selected = model::select_values(run.outputs, output.text);
    if (!selected)
      return invalid("outputs: " + selected.error().message +
                     (output.truncated ? "; only its last 256,000 bytes are read" : ""));
    // The output is masked already, but decoding JSON can reveal a secret.
    const std::vector<std::string> patterns = process::mask_patterns(run.secrets);
    for (const auto& [name, value] : *selected) {
      if (run.has_lost_secrets && output.text.find(value) == std::string::npos)
        return invalid(
            "outputs: " + name +
            " has JSON escapes, and cannot be checked for secrets because the node restarted");
      (*values)[name] = process::mask_text(patterns, value);
    }
  }
  DK_TRY(model::validate_values(*values));
  return values;
}

}  // namespace

std::optional<Disk::Collected> Collection::read(const Disk& disk, bool may_wait) const {
  const auto read_output = [&](const executor::RunResult& end) -> std::optional<Disk::Collected> {
    if (end.output) return Disk::Collected{collect_output({}, end)};
    return disk.collect(key, end, may_wait);
  };
  auto collected = read_output(result);
  if (!collected) return std::nullopt;
  auto values = read_run_values(*this, disk);
  if (!values && !result.success) return collected;
  if (!values) {
    executor::RunResult failed = result;
    failed.error = values.error().message;
    collected = read_output(failed);
  }
  if (collected) collected->values = std::move(values);
  return collected;
}

}  // namespace dkron::node
