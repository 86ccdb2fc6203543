#include "roles/leader/journal_reports.h"

#include <utility>

#include "core/state/cluster/run_reports.h"
#include "core/state/features.h"
#include "core/state/machine.h"
#include "core/state/reports/journal_report.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::leader {

JournalReports::JournalReports(Services services) : services_(std::move(services)) {}

void JournalReports::start() {
  stop();
  term_.begin();
  on_peer_change(services_.own.node.node);
  for (const auto& [name, peer] : services_.peers.all()) on_peer_change(name);
}

void JournalReports::stop() {
  term_.end();
  node_.clear();
  runs_.reset();
  pages_ = {};
  recorded_.Clear();
  pending_.clear();
  postponed_.clear();
}

void JournalReports::on_peer_change(const std::string& name) {
  if (!term_.is_active()) return;
  const Instant recovered_at = services_.own.recovered_at();
  if (recovered_at.is_zero() ||
      services_.runner.clock.wall() - recovered_at > state::kLedgerAgeLimit)
    return;
  pending_.insert(name);
  check_next();
}

template <class Read, class Then>
void JournalReports::read_state(Read read, Then then) {
  const bool is_accepted = term_.read(
      [read = std::move(read), &store = services_.runner.store] { return read(*store.snapshot()); },
      [this, then = std::move(then)](auto value) {
        if (!value) return postpone_node(kRetryPause);
        then(std::move(*value));
      });
  if (is_accepted) return;
  postponed_.merge(pending_);
  pending_.clear();
  postpone_node(kRetryPause);
}

void JournalReports::check_next() {
  if (!node_.empty()) return;
  if (pending_.empty()) return commit_journals();
  node_ = pending_.extract(pending_.begin()).value();
  const cluster::Peer* peer = services_.peers.find(node_);
  journal_ = peer != nullptr ? peer->journal : 0;
  if (node_ == services_.own.node.node) journal_ = services_.own.node.journal;
  read_state(
      [node = node_, journal = journal_](const store::Reader& reader) -> Result<bool> {
        DK_ASSIGN(const auto unreported, reader.get(state::unreported_key(node, journal)));
        return unreported ? false : state::has_node_reported(reader, node);
      },
      [this](bool has_reported) { has_reported ? finish_node() : ask(); });
}

void JournalReports::ask() {
  // A run that is only recorded can no longer be continued.
  if (services_.recall.is_recalling(node_)) return postpone_node(kRetryPause);
  const Instant since = services_.runner.clock.wall() - state::kLedgerAgeLimit;
  if (node_ == services_.own.node.node) return on_runs(services_.own.list_runs(since));
  const cluster::Peer* peer = services_.peers.find(node_);
  if (peer == nullptr || !peer->is_alive() || !peer->has_journal() || peer->rpc_address.empty())
    return finish_node();
  journal_ = peer->journal;
  services_.client.list_runs(
      peer->rpc_address, since,
      term_.guard([this](Result<std::vector<model::KnownRun>> runs) { on_runs(std::move(runs)); }));
}

void JournalReports::on_runs(Result<std::vector<model::KnownRun>> runs) {
  if (!runs) {
    log::debug("dkron: Could not list a node's runs", {{"node", node_}, {"error", runs.error()}});
    return runs.error().code == ErrorCode::Unsupported ? finish_node() : postpone_node(kRetryPause);
  }
  runs_ = std::make_shared<const std::vector<model::KnownRun>>(std::move(*runs));
  read_state(
      [node = node_, known = runs_,
       now = services_.runner.clock.wall()](const store::Reader& reader) -> Result<Pages> {
        DK_ASSIGN(const auto report, state::plan_journal_report(reader, node, *known, now));
        Pages pages{.is_complete = !report.empty() && report.back().is_last()};
        for (const store::ReportRunsCommand& page : report)
          pages.commands.push_back(state::make_command(state::Kind::ReportRuns, page));
        return pages;
      },
      [this](Pages pages) {
        pages_ = std::move(pages);
        propose_next();
      });
}

void JournalReports::propose_next() {
  if (pages_.commands.empty()) return describe_journal();
  std::vector page{std::move(pages_.commands.front())};
  pages_.commands.pop_front();
  term_.propose(std::move(page), [this](const Result<std::vector<raft::Outcome>>& outcomes) {
    outcomes ? propose_next() : postpone_node(kRetryPause);
  });
}

void JournalReports::describe_journal() {
  read_state(
      [node = state::RunTarget{node_, journal_}, known = runs_](const store::Reader& reader) {
        return state::describe_reported_journal(reader, node, *known);
      },
      [this](std::optional<store::RecordJournalsCommand::Journal> journal) {
        if (journal) *recorded_.add_journals() = std::move(*journal);
        pages_.is_complete ? finish_node() : postpone_node(kUnfinishedPause);
      });
}

void JournalReports::commit_journals() {
  if (recorded_.journals().empty()) return;
  store::RecordJournalsCommand command = std::exchange(recorded_, {});
  command.set_has_results(true);
  model::set_time(command.mutable_now(), services_.runner.clock.wall());
  term_.propose({state::make_command(state::Kind::RecordJournals, command)},
                [this, command](const Result<std::vector<raft::Outcome>>& outcomes) {
                  if (outcomes) return;
                  recorded_.mutable_journals()->MergeFrom(command.journals());
                  commit_alarm_.after(kRetryPause, [this] { commit_journals(); });
                });
}

void JournalReports::finish_node() {
  runs_.reset();
  node_.clear();
  check_next();
}

void JournalReports::postpone_node(Duration pause) {
  const Duration now = services_.runner.clock.steady();
  if (retry_at_ <= now || now + pause < retry_at_) retry_at_ = now + pause;
  postponed_.insert(node_);
  term_.after(retry_at_ - now, [this] {
    for (const std::string& name : std::exchange(postponed_, {})) on_peer_change(name);
  });
  finish_node();
}

}  // namespace dkron::leader
