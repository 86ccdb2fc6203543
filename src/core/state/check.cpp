#include "core/state/check.h"

#include "core/state/subject.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"
#include "store.pb.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

class Check {
 public:
  Check(const store::Reader& reader, const TimeZone& zone) : reader_(reader), zone_(zone) {}

  Result<CheckReport> run() {
    DK_TRY(reader_.scan("", "\xff", [this](std::string_view key, std::string_view value) {
      auto looked = look(key, value);
      if (!looked) failure_ = looked.error();
      return looked.has_value() && report_.problems.size() < CheckReport::kProblemsLimit;
    }));
    if (failure_) return fail(*failure_);
    return std::move(report_);
  }

 private:
  void complain(std::string problem) { report_.problems.push_back(std::move(problem)); }

  Result<void> look(std::string_view key, std::string_view value) {
    if (!is_readable_row(key, value)) {
      complain("a row of kind " + std::string(key.substr(0, 1)) + " cannot be decoded");
      return {};
    }
    if (key[0] == 'j') return look_at_job(key.substr(2), value);
    if (key[0] == 's') return look_at_state(keys::read_u64(key.substr(2)), value);
    if (key[0] == 'u') return {};  // Checked with its job.
    if (key[0] == 'x') ++report_.executions;
    const Owner owner = find_row_kind(key)->owner;
    return owner == Owner::None || owner == Owner::PipelineRoot ? Result<void>()
                                                                : look_at_owner(key);
  }

  Result<void> look_at_job(std::string_view name, std::string_view value) {
    ++report_.jobs;
    store::JobDefinition definition;
    definition.ParseFromArray(value.data(), static_cast<int>(value.size()));
    const std::string job = "job " + std::string(name);
    if (definition.name() != name) complain(job + " is stored under another name");
    const auto state = reader_.get(keys::state(definition.uid()));
    const auto by_uid = reader_.get(keys::name_of(definition.uid()));
    if (!state || !by_uid) return fail(!state ? state.error() : by_uid.error());
    if (!*state || by_uid->value_or("") != name) complain(job + " has no state");
    for (const std::string& parent : model::parents_of(definition)) {
      DK_ASSIGN(const auto row, reader_.get(keys::definition(parent)));
      if (!row) complain(job + " has the parent " + parent + ", which does not exist");
    }
    model::Job decoded;
    model::read_definition(definition, &decoded);
    const bool runs_behind_others = !decoded.has_schedule() && decoded.is_child();
    if (runs_behind_others) return {};
    const auto schedule = model::parse_schedule(decoded, zone_);
    if (!schedule && report_.warnings.size() < CheckReport::kProblemsLimit) {
      report_.warnings.push_back(job + ": " + schedule.error().message);
    }
    return {};
  }

  Result<void> look_at_state(std::uint64_t uid, std::string_view value) {
    store::JobState state;
    state.ParseFromArray(value.data(), static_cast<int>(value.size()));
    DK_ASSIGN(const auto row, reader_.get(keys::definition(state.name())));
    store::JobDefinition definition;
    const bool fits =
        row && definition.ParseFromString(*row) && definition.uid() == uid && state.uid() == uid;
    if (!fits) complain("the state of job " + state.name() + " belongs to no job");
    return {};
  }

  // Rows of one job follow each other, so its state is looked up once a kind.
  Result<void> look_at_owner(std::string_view key) {
    const std::uint64_t uid = keys::read_u64(key.substr(find_row_kind(key)->prefix.size()));
    if (uid == known_owner_) return {};
    DK_ASSIGN(const auto state, reader_.get(keys::state(uid)));
    if (state) {
      known_owner_ = uid;
    } else {
      static constexpr const char* kWhat = "executions, outputs, runs, outcomes or versions";
      complain("there are " + std::string(kWhat) + " of a job that does not exist (uid " +
               std::to_string(uid) + ")");
    }
    return {};
  }

  const store::Reader& reader_;
  const TimeZone& zone_;
  CheckReport report_;
  std::optional<Error> failure_;
  std::uint64_t known_owner_ = 0;
};

}  // namespace

Result<CheckReport> check_state(const store::Reader& reader, const TimeZone& server_zone) {
  return Check(reader, server_zone).run();
}

}  // namespace dkron::state
