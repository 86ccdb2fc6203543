// Any bytes as a job in JSON: reading gives an error or a job that can be written, read again to
// the same, checked, and stored. And as the inputs of a run, and as a gossip key: an
// error says what is wrong.
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "domain/model/unicode.h"
#include "roles/api/cluster/gossip_key.h"

namespace {

using namespace dkron;

std::string written(const model::Job& job) {
  return model::to_json(job);
}

void require(bool holds) {
  if (!holds) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto inputs = model::parse_run_inputs(text);
  require(inputs || !inputs.error().message.empty());
  const auto key = api::read_gossip_key(text);
  require(key ? !key->empty() : !key.error().message.empty());
  for (const bool take_computed : {false, true}) {
    std::vector<std::string> warnings;
    const auto job = model::parse_job(text, take_computed, &warnings);
    if (!job) {
      require(job.error().code == ErrorCode::InvalidArgument && !job.error().message.empty());
      continue;
    }
    const std::string json = written(*job);
    require(model::is_valid_utf8(json));
    const auto again = model::parse_job(json, take_computed);
    require(again.has_value() && written(*again) == json);
    require(written(*model::parse_job(model::pretty(json), take_computed)) == json);

    store::JobDefinition row;
    require(row.ParseFromString(model::to_definition(*job).SerializeAsString()));
    model::Job stored;
    model::read_definition(row, &stored);
    if (!take_computed) require(written(stored) == json);

    const auto valid = model::validate(*job, TimeZone());
    require(valid || !valid.error().message.empty());
    if (!valid) continue;
    const auto schedule = model::parse_schedule(*job, TimeZone());
    if (schedule) model::next_activation(*job, *schedule, Instant::from_unix(1'780'000'000));
  }
  return 0;
}
