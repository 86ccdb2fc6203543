// PipelineWatch: checks every command against the promises about pipeline runs (transition.h).
//
// The promises need the state before and after each command, and a store shows only whole entries.
// So the watch applies the commands of an entry one by one to a scratch copy, before the real
// machine does.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "pipelines/transition.h"
#include "storage/store/overlay.h"

namespace dkron::sim {

class PipelineWatch {
 public:
  explicit PipelineWatch(const store::Reader& reader) : reader_(reader) { forget(); }

  // Turns off all other promises. Returns whether there is one of that name.
  bool check_only(const std::string& name);
  void before_entry(std::uint64_t index, const std::vector<raft::Command>& commands);
  // The state has gone back to an earlier moment.
  void forget();
  // For a cluster in which all runs have ended.
  void check_all_finished() const;
  std::string summary() const;

 private:
  void check_command(const store::Reader& before, const store::Overlay& after,
                     const raft::Command& command, const std::vector<store::RunSummary>& indexed);

  const store::Reader& reader_;
  PipelinePromises promises_;
  std::string only_;
  std::set<std::uint64_t> requests_;
  std::uint64_t runs_ = 0;
  std::uint64_t resumes_ = 0;
  std::uint64_t cancellations_ = 0;
};

}  // namespace dkron::sim
