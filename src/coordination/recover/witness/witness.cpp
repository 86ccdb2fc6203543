#include "coordination/recover/witness/witness.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::recover {
namespace {

constexpr const char* kWitnessMark = "witness";

bool are_in_same_region(const Inspection& a, const Inspection& b) {
  const auto region = [](const Outlook& outlook) {
    return outlook.takeover ? outlook.takeover->to : "";
  };
  return region(a.outlook) == region(b.outlook);
}

}  // namespace

Result<void> set_witness_mark(const Path& data_directory, bool is_witness) {
  if (has_witness_mark(data_directory) == is_witness) return {};
  const Path file = data_directory / kWitnessMark;
  if (is_witness) return write_file_durably(file, "");
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail_errno(file.string(), error.value());
  return {};
}

bool has_witness_mark(const Path& data_directory) {
  std::error_code error;
  return std::filesystem::exists(data_directory / kWitnessMark, error);
}

Result<void> check_chosen_witness(const std::vector<Inspection>& survivors,
                                  std::vector<std::string>* warnings) {
  DK_ASSERT(!survivors.empty());
  const Inspection& chosen = survivors.front();
  if (!chosen.is_witness) return {};
  const std::string& name = chosen.node_name;
  if (std::ranges::all_of(survivors, &Inspection::is_witness)) {
    warnings->push_back(
        name +
        " is a witness, so nothing runs until a server with an empty data directory and the "
        "cluster's keys joins it. `dkron join` cannot provide those. If no server still has them, "
        "stop the witness after the recovery, run `dkron snapshot save FILE --data-dir DIRECTORY` "
        "on it, and then `dkron init --restore FILE --recovery-kit KIT` on a new server.");
    return {};
  }
  for (const Inspection& other : survivors) {
    if (other.is_witness || !are_in_same_region(chosen, other)) continue;
    warnings->push_back(name + " is a witness, but has the newest data. Runs start once " +
                        other.node_name + " has copied it.");
    return {};
  }
  return fail(ErrorCode::Conflict,
              "the witness " + name +
                  " has the newest data, but no other server of its region survives. Stop it, and "
                  "recover without it. Then start it again, and copy what only it has with `dkron "
                  "recover diff` and `dkron recover merge`");
}

}  // namespace dkron::recover
