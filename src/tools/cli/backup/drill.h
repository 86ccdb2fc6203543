// A drill: restores a backup into a temporary directory, and tries the result.
//
// It only reads the location, and has no part that listens, executes or notifies. Blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/archive.h"
#include "domain/secrets/keyring.h"
#include "trust.pb.h"

namespace dkron::cli {

struct DrillKeys {
  secrets::Keyring secrets{};
  std::optional<store::KeySet> kit{};
  std::optional<store::KeySet> server{};  // Of a server's credentials directory.
};

struct DrillInput {
  std::string location;  // A directory, an S3 prefix or a snapshot file.
  std::string timeline;
  std::function<Result<DrillKeys>()> read_keys;
};

struct DrillStep {
  std::string name;  // Programs depend on it.
  Duration length{0};
  Result<std::string> result{};  // What it found.
};

struct DrillReport {
  std::vector<DrillStep> steps;
  std::optional<archive::Meta> state;
  std::string failure;  // Of the first step that failed, without the name of any job or secret.
};

DrillReport run_drill(const DrillInput& input,
                      const std::function<void(const DrillStep&)>& on_step);

}  // namespace dkron::cli
