#include "roles/node/collection.h"

#include <filesystem>
#include <utility>

#include "domain/model/values.h"
#include "lib/base/try.h"
#include "lib/process/masker.h"
#include "lib/process/output_file.h"

namespace dkron::node {
namespace {

// Standard error often has a log in JSON, so it never replaces JSON on standard output, even if
// that is malformed or lacks a value.
Result<CollectedOutput> read_json_source(const Collection& run, const Path& spool) {
  executor::RunResult without_notes;
  without_notes.output = run.result.output;
  const Path path = process::stream_path(spool, process::StreamKind::Output);
  std::error_code ignored;
  if (run.result.output || !std::filesystem::exists(path, ignored))
    return collect_output(spool, without_notes);
  if (process::has_gap(path))
    return invalid("outputs: part of the output was lost; the node's disk may be full");
  CollectedOutput output = collect_output(path, {});
  if (model::resembles_json(output.text) || model::select_values(run.outputs, output.text))
    return output;
  CollectedOutput errors =
      collect_output(process::stream_path(spool, process::StreamKind::Errors), {});
  return errors.text.empty() ? std::move(output) : std::move(errors);
}

Result<model::Values> read_run_values(const Collection& run, const Disk& disk) {
  Result<model::Values> values;
  if (run.has_children) values = disk.read_values(run.key).and_then(model::parse_values);
  if (!values) return invalid("DKRON_OUTPUT: " + values.error().message);
  if (run.result.success && !run.outputs.empty()) {
    DK_ASSIGN(const CollectedOutput output, read_json_source(run, disk.spool_path(run.key)));
    const auto selected = model::select_values(run.outputs, output.text);
    if (!selected)
      return invalid("outputs: " + selected.error().message +
                     (output.truncated ? "; only its last 256,000 bytes are read" : ""));
    // The output is masked already, but decoding JSON can reveal a secret.
    const std::vector<std::string> patterns = process::mask_patterns(run.secrets);
    for (const auto& [name, value] : *selected) {
      if (run.has_lost_secrets && !output.text.contains(value))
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
