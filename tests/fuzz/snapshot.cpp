// Any bytes as a snapshot: what begins as gzip does is read as an archive, all else is taken for
// the rows of one that is restored. A state that the check lets pass never stops a server: commands
// on each of its jobs are done or refused, and never fail.
#include <google/protobuf/stubs/logging.h>

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "core/archive/archive.h"
#include "core/state/check.h"
#include "core/state/commands.h"
#include "core/state/machine.h"
#include "core/state/subject.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "storage/store/generations.h"
#include "storage/store/memory_store.h"

namespace {

using namespace dkron;
using state::Kind;

void require(bool holds) {
  if (!holds) std::abort();
}

void read_archive(std::string_view bytes) {
  auto reader = archive::Reader::open_bytes(bytes);
  if (!reader) return;
  archive::Row row;
  std::string last;
  while (true) {
    const auto found = (*reader)->next(&row);
    if (!found || !*found) return;
    require(row.key > last && state::is_archived(row.key));
    last = row.key;
  }
}

template <class Message>
bool apply(state::Machine& machine, Kind kind, const Message& message) {
  const raft::Command c = state::make_command(kind, message);
  const raft::CommandView view{c.kind, c.version, 0, c.payload};
  const auto outcomes = machine.apply(machine.applied_index() + 1, {&view, 1});
  machine.publish();
  require(outcomes.has_value());
  return outcomes->front().code == ErrorCode::Ok;
}

void use(state::Machine& machine, const model::Job& job) {
  store::LaunchCommand launch;
  launch.set_uid(job.uid);
  launch.set_schedule_revision(job.schedule_revision);
  if (!job.next.is_zero()) model::set_time(launch.mutable_instant(), job.next);
  launch.set_group(5);
  launch.add_targets("n");
  apply(machine, Kind::Launch, launch);
  store::DoneCommand done;
  done.set_uid(job.uid);
  done.set_group(5);
  done.set_node("n");
  done.set_attempt(1);
  done.set_success(true);
  apply(machine, Kind::Done, done);
  store::TrimLedgerCommand trim;
  trim.set_uid(job.uid);
  apply(machine, Kind::TrimLedger, trim);
  store::DeleteJobCommand removal;
  removal.set_name(job.name);
  apply(machine, Kind::DeleteJob, removal);
}

void restore(std::string_view rows) {
  auto store = *store::with_generations(std::make_unique<store::MemoryStore>());
  auto machine = *state::Machine::open(*store, [](const state::Changes&, std::uint64_t) {});
  store::BeginRestoreCommand begin;
  begin.set_id(1);
  apply(*machine, Kind::BeginRestore, begin);
  store::RestoreRowsCommand page;
  page.set_id(1);
  page.set_page(1);
  page.set_rows(std::string(rows));
  if (!apply(*machine, Kind::RestoreRows, page)) return;
  store::SettleRestoreCommand settle;
  settle.set_id(1);
  apply(*machine, Kind::SettleRestore, settle);
  const store::GenerationReader beside(store->reader(), 1);
  const auto report = state::check_state(beside, TimeZone::utc());
  if (!report || !report->problems.empty()) return;
  store::FinishRestoreCommand finish;
  finish.set_id(1);
  finish.set_pages(1);
  require(apply(*machine, Kind::FinishRestore, finish));
  std::vector<model::Job> jobs;
  require(state::visit_jobs(store->reader(), [&jobs](model::Job job) {
            jobs.push_back(std::move(job));
            return jobs.size() < 16;
          }).has_value());
  for (const model::Job& job : jobs) use(*machine, job);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const auto kQuiet = google::protobuf::SetLogHandler(nullptr);
  static_cast<void>(kQuiet);
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (bytes.starts_with('\x1f')) {
    read_archive(bytes);
  } else {
    restore(bytes);
  }
  return 0;
}
