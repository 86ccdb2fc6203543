// Disk: all that NodeRuns keeps outside of its memory: the run journal and the outputs of runs.
//
// The program's is a directory (open_disk); the simulator has one in memory, and takes away of it
// what a crash would. Main loop's thread, but for collect().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "domain/model/execution.h"
#include "domain/model/known_run.h"
#include "lib/process/process.h"
#include "roles/node/journal.h"
#include "roles/node/kept_outputs.h"
#include "roles/node/output.h"

namespace dkron::node {

using model::RunKey;

class Disk {
 public:
  virtual ~Disk() = default;

  // See Journal::open().
  virtual Result<std::unique_ptr<Journal>> open_journal(Post post, const Journal::Keep& keep,
                                                        Journal::OnStall on_stall) = 0;
  // Tells the boots of the machine apart; 0, which matches nothing, where it is not known. What was
  // not synced is certain within one boot only.
  virtual std::uint64_t boot() const = 0;

  // Where an executor writes a run's output, and where one stays for some time that is longer than
  // its record.
  virtual Path spool_path(const RunKey& key) const = 0;
  virtual Path kept_path(const RunKey& key) const = 0;
  // To make a spool file of, see SpoolKeeper.
  virtual Path take_spare() = 0;
  // False only when it is certain that there is no spool file.
  virtual bool may_have_output(const RunKey& key) const = 0;
  // Which process the run was when its agent went away.
  virtual std::optional<process::ProcessId> find_process(const RunKey& key) const = 0;

  struct Collected {
    CollectedOutput output;
    bool is_closed = true;  // Nobody writes to it any more.
    Result<model::Values> values{};
  };
  // Nothing when somebody still writes to it and the caller `may_wait`. Blocks; any thread.
  virtual std::optional<Collected> collect(const RunKey& key, executor::RunResult result,
                                           bool may_wait) const = 0;
  // What the run wrote to $DKRON_OUTPUT, masked. Blocks; any thread.
  virtual Result<std::string> read_values(const RunKey& /*key*/) const { return std::string(); }

  struct Remains {
    Path spare{};  // What take_spare() gave for it; empty: nothing.
    bool is_closed = false;
    bool is_taken_up = false;           // A file with its exit may be there, too.
    std::optional<std::string> note{};  // The last line of an output that is to be kept.
    bool may_have_values = false;
    bool may_have_streams = false;
  };
  // Both soon, not at once.
  virtual void remove(const RunKey& key, Remains remains) = 0;
  virtual void remove_all_but(const std::set<RunKey>& keys) = 0;
};

// `directory` is <data-dir>/runs, and is made when it is missing.
Result<std::shared_ptr<Disk>> open_disk(const Path& directory, KeptOutputs::Limits kept_outputs);

}  // namespace dkron::node
