#include "roles/api/runs/output_feed.h"

#include <algorithm>
#include <set>

#include "domain/model/unicode.h"
#include "roles/api/event_data.h"
#include "roles/api/event_stream.h"

namespace dkron::api {

OutputFeed::OutputFeed(Sources sources)
    : sources_(std::move(sources)), timer_(sources_.loop.make_timer()) {}

void OutputFeed::add(std::shared_ptr<net::BodyStream> client, std::string job_name,
                     auth::Grant grant) {
  clients_.push_back(
      {std::move(client), std::move(job_name), std::move(grant), std::make_shared<std::size_t>(0)});
  if (clients_.size() > 1) return;
  list_anew();
  timer_->start(kTurn, [this] { turn(); });
}

void OutputFeed::list_anew() {
  if (clients_.empty()) return;
  const std::weak_ptr<char> alive = alive_token_;
  sources_.list_runs([this, alive](const std::vector<Sources::Run>& runs) {
    if (alive.expired()) return;
    for (const auto& [uid, execution] : runs) on_started(uid, execution);
  });
}

void OutputFeed::on_started(std::uint64_t uid, const model::Execution& execution) {
  if (clients_.empty() || runs_.size() >= kRunLimit) return;
  const Key key{execution.node_name, {uid, execution.group, execution.attempt}};
  runs_.try_emplace(key, Run{execution.job_name, execution.id()});
}

void OutputFeed::on_finished(std::uint64_t uid, const model::Execution& execution) {
  runs_.erase({execution.node_name, {uid, execution.group, execution.attempt}});
}

void OutputFeed::turn() {
  std::erase_if(clients_, [](const Client& client) { return !client.stream->is_open(); });
  if (clients_.empty()) return runs_.clear();
  timer_->start(kTurn, [this] { turn(); });
  for (const Key& key : choose()) look(key);
}

// Those behind the last ones, so that each has its turn.
std::vector<OutputFeed::Key> OutputFeed::choose() {
  std::set<std::string> jobs;
  for (const Client& client : clients_) jobs.insert(client.job_name);
  const bool all_jobs = jobs.contains("");
  std::vector<Key> chosen;
  auto next = runs_.upper_bound(last_looked_);
  for (std::size_t seen = 0; seen < runs_.size() && chosen.size() < kLooksPerTurn; ++seen, ++next) {
    if (next == runs_.end()) next = runs_.begin();
    const auto& [key, run] = *next;
    if (!run.is_asked && (all_jobs || jobs.contains(run.job_name))) chosen.push_back(key);
  }
  if (!chosen.empty()) last_looked_ = chosen.back();
  return chosen;
}

void OutputFeed::look(const Key& key) {
  Run& run = runs_.at(key);
  run.is_asked = true;
  const std::weak_ptr<char> alive = alive_token_;
  sources_.read_output(key.first, key.second, run.offset, kPieceBytes,
                       [this, alive, key](Result<model::OutputPart> part) {
                         if (!alive.expired()) take(key, std::move(part));
                       });
}

void OutputFeed::take(const Key& key, Result<model::OutputPart> part) {
  const auto found = runs_.find(key);
  if (found == runs_.end()) return;
  Run& run = found->second;
  run.is_asked = false;
  if (!part) return;
  if (!part->is_known) {
    runs_.erase(found);
    return;
  }
  // A node of an earlier version sends more than was asked for.
  std::string_view text = model::tail_at_character(part->text, kPieceBytes);
  std::uint64_t offset = part->offset + (part->text.size() - text.size());
  // Behind a gap it may begin inside a character, of which at most three bytes are left.
  for (int i = 0; i < 3 && offset > run.offset && !text.empty() && (text.front() & 0xC0) == 0x80;
       ++i) {
    text.remove_prefix(1);
    ++offset;
  }
  text = model::whole_characters(text);
  if (text.empty()) return;
  run.offset = offset + text.size();
  tell(key, run, offset, text);
}

void OutputFeed::tell(const Key& key, const Run& run, std::uint64_t offset, std::string_view text) {
  const auto& [node, run_key] = key;
  const std::string event =
      event_text("output", attempt_data(run.job_name, run_key.group, run_key.attempt, node)
                               .field("id", run.id)
                               .field("offset", offset)
                               .field("text", text)
                               .take());
  for (const Client& client : clients_) {
    if (!client.job_name.empty() && client.job_name != run.job_name) continue;
    if (!client.grant.allows(auth::Capability::Logs, run.job_name)) continue;
    if (*client.waiting_bytes + event.size() > kWaitingLimitBytes) continue;
    *client.waiting_bytes += event.size();
    client.stream->when_taken([waiting = client.waiting_bytes] { *waiting = 0; });
    client.stream->write(event);
  }
}

}  // namespace dkron::api
