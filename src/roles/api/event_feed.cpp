#include "roles/api/event_feed.h"

#include <charconv>

#include "core/state/reasons.h"
#include "lib/base/text/lists.h"
#include "roles/api/event_data.h"
#include "roles/api/event_stream.h"

namespace dkron::api {
namespace {

template <class Number>
bool read_part_of_id(std::string_view text, Number* number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && end == text.data() + text.size();
}

// An event about the cluster needs the same permission as the route that has its content.
bool may_see_event(const auth::Grant& grant, std::string_view type, const std::string& job_name) {
  if (!job_name.empty()) return grant.allows(auth::Capability::Read, job_name);
  if (type == "reset" || grant.allows_all(auth::Capability::Read)) return true;
  const std::string path = type == "member" ? "/v1/members" : "/v1/" + std::string(type);
  return auth::authorize(grant.shared_principal(), {auth::kByPath, bit(auth::Verb::Read), path})
      .has_value();
}

std::string finished_data(const model::Execution& e, bool is_run_complete) {
  JsonWriter data = attempt_data(e.job_name, e.group, e.attempt, e.node_name);
  data.field("id", e.id())
      .field_if_set("started_at", e.started_at)
      .field_if_set("finished_at", e.finished_at)
      .field("success", e.success)
      .field("status", e.success                ? "success"
                       : !e.canceled_by.empty() ? "cancelled"
                       : e.lost                 ? "lost"
                                                : "failed")
      .field("run_complete", is_run_complete);
  if (e.http_status != 0) data.field("http_status", e.http_status);
  return data.take();
}

}  // namespace

// ---- Events

void EventFeed::on_changes(const state::Changes& changes, std::uint64_t index) {
  if (!complete_behind_) complete_behind_ = Id{index, 0};
  for (const state::Change& change : changes) {
    std::visit([this, index](const auto& c) { tell(index, c); }, change);
  }
}

void EventFeed::tell(std::uint64_t index, const state::JobChanged& change) {
  if (!change.definition_changed) return;
  const std::string& name = change.summary.name;
  add(index, "job", name,
      [name] { return JsonWriter::object().field("name", name).field("action", "saved").take(); });
}

void EventFeed::tell(std::uint64_t index, const state::JobDeleted& change) {
  tell(index, "job", change.name,
       JsonWriter::object().field("name", change.name).field("action", "deleted").take());
}

void EventFeed::tell(std::uint64_t index, const state::AttemptOpened& change) {
  add(index, "run_launched", change.job->name,
      [name = change.job->name, group = change.group, attempt = change.attempt, node = change.node,
       scheduled_at = change.scheduled_at] {
        return attempt_data(name, group, attempt, node)
            .field_if_set("scheduled_at", scheduled_at)
            .take();
      });
}

void EventFeed::tell(std::uint64_t index, const state::AttemptWaiting& change) {
  const store::Target& target = change.run->targets(change.index);
  add(index, "run_waiting", change.job->name,
      [name = change.job->name, group = change.run->group(), attempt = target.attempt(),
       pool = target.pool()] {
        return attempt_data(name, group, attempt, "").field("pool", pool).take();
      });
}

void EventFeed::tell(std::uint64_t index, const state::AttemptStarted& change) {
  const model::Execution& e = change.execution;
  outputs_.on_started(change.uid, e);
  JsonWriter data = attempt_data(e.job_name, e.group, e.attempt, e.node_name);
  tell(index, "run_started", e.job_name,
       data.field("id", e.id()).field_if_set("started_at", e.started_at).take());
}

void EventFeed::tell(std::uint64_t index, const state::CancelOrdered& change) {
  JsonWriter data = attempt_data(change.job_name, change.group, change.attempt, change.node);
  tell(index, "run_canceling", change.job_name, data.field("by", change.by).take());
}

void EventFeed::tell(std::uint64_t index, const state::AttemptFinished& change) {
  const model::Execution& e = change.execution;
  outputs_.on_finished(change.uid, e);
  model::Execution kept = e;
  std::string().swap(kept.output);
  kept.inputs = nullptr;
  add(index, "run_finished", e.job_name, [kept = std::move(kept), is_last = change.run_complete] {
    return finished_data(kept, is_last);
  });
}

void EventFeed::tell(std::uint64_t index, const state::InstantsSkipped& change) {
  add(index, "run_skipped", change.job_name, [change] {
    return JsonWriter::object()
        .field("job_name", change.job_name)
        .field("reason", state::reason_name(change.reason))
        .field("count", change.count)
        .take();
  });
}

void EventFeed::tell(std::uint64_t index, const state::RunTooLong& change) {
  const model::Execution& e = change.execution;
  tell(index, "run_too_long", e.job_name,
       attempt_data(e.job_name, e.group, e.attempt, e.node_name).take());
}

void EventFeed::tell(std::uint64_t index, const state::PipelineChanged& change) {
  add(index, "pipeline", change.job_name, [change] {
    using enum state::PipelineChanged::Event;
    return JsonWriter::object()
        .field("job_name", change.job_name)
        .field("id", std::to_string(change.group))
        .field("action", change.event == Succeeded ? "succeeded"
                         : change.event == Failed  ? "failed"
                         : change.event == Resumed ? "resumed"
                                                   : "cancelled")
        .take();
  });
}

void EventFeed::tell(std::uint64_t index, const state::PauseChanged& change) {
  tell(index, "pause", "", JsonWriter::object().field("paused", change.paused).take());
}

// Nobody knows what happened up to here.
void EventFeed::tell(std::uint64_t index, const state::StateReplaced&) {
  events_.clear();
  complete_behind_ = Id{index, 0};
  tell(index, "reset", "", "{}");
  outputs_.list_anew();
}

void EventFeed::tell(std::uint64_t index, std::string_view type, const std::string& job_name,
                     std::string data) {
  add(index, type, job_name, [data = std::move(data)] { return data; });
}

const std::string& EventFeed::Event::text() const {
  if (!formatted.empty()) return formatted;
  if (id != Id())
    formatted = "id: " + std::to_string(id.first) + '-' + std::to_string(id.second) + '\n';
  return formatted += event_text(type, make_data());
}

void EventFeed::add(std::uint64_t index, std::string_view type, const std::string& job_name,
                    std::function<std::string()> make_data) {
  last_id_ = last_id_.first == index ? Id{index, last_id_.second + 1} : Id{index, 1};
  events_.push_back({last_id_, type, job_name, std::move(make_data)});
  send(events_.back());
  if (events_.size() <= kKeptEvents) return;
  complete_behind_ = events_.front().id;
  events_.pop_front();
}

void EventFeed::on_leader(std::string name) {
  if (std::exchange(leader_, std::move(name)) == leader_) return;
  send(leader_event());
  outputs_.list_anew();
}

EventFeed::Event EventFeed::leader_event() const {
  return {{}, "leader", "", [name = leader_] {
            return JsonWriter::object().field("leader", name).take();
          }};
}

void EventFeed::on_member(const std::string& name) {
  send({{}, "member", "", [&name] { return JsonWriter::object().field("name", name).take(); }});
}

// ---- Clients

bool EventFeed::is_wanted(const Client& client, const Event& event) {
  const bool is_of_job =
      client.job_name.empty() || event.job_name.empty() || client.job_name == event.job_name;
  return is_of_job &&
         (client.types.empty() || event.type == "reset" || client.types.contains(event.type)) &&
         may_see_event(client.grant, event.type, event.job_name);
}

void EventFeed::send(const Event& event) {
  std::erase_if(clients_, [&event](const Client& client) {
    return is_wanted(client, event) ? !client.stream->write(event.text())
                                    : !client.stream->is_open();
  });
}

Reply EventFeed::serve(const ExchangePtr& exchange) {
  std::erase_if(clients_, [](const Client& client) { return !client.stream->is_open(); });
  if (clients_.size() + probes_.size() >= kClientLimit) {
    return fail(ErrorCode::Overloaded,
                "this server has too many event stream clients; try another server");
  }
  if (exchange->flag("probe")) return serve_probe();
  Client client{std::make_shared<net::BodyStream>(),
                {},
                std::string(exchange->query("job")),
                exchange->grant()};
  for (const auto& type : split_nonempty(exchange->query("types"), ',')) client.types.insert(type);
  client.stream->write("retry: 1000\n\n");
  const Event leader = leader_event();
  if (is_wanted(client, leader)) client.stream->write(leader.text());
  const std::string_view last_id = net::find_header(exchange->request().headers, "Last-Event-ID");
  if (!last_id.empty()) go_on_behind(last_id, client);
  const bool wants_output = exchange->flag("output") || client.types.contains("output");
  return answer_events(client.stream, [this, client, wants_output] {
    clients_.push_back(client);
    if (wants_output) outputs_.add(client.stream, client.job_name, client.grant);
    if (clients_.size() == 1) timer_->start(kKeepAlive, [this] { keep_alive(); });
  });
}

Response EventFeed::serve_probe() {
  const auto stream = std::make_shared<net::BodyStream>();
  stream->write(event_text("probe", "{}"));
  return answer_events(stream, [this, stream] {
    const auto timer = probes_.insert(probes_.end(), loop_.make_timer());
    (*timer)->start(kProbeLength, [this, stream, timer] {
      stream->write(event_text("end", "{}"));
      stream->end();
      probes_.erase(timer);
    });
  });
}

void EventFeed::go_on_behind(std::string_view last_id, const Client& client) const {
  Id id;
  const std::size_t dash = last_id.find('-');
  const bool is_ours = dash != last_id.npos &&
                       read_part_of_id(last_id.substr(0, dash), &id.first) &&
                       read_part_of_id(last_id.substr(dash + 1), &id.second);
  // With large policies, checking the permissions for many jobs would stall the main loop.
  std::set<std::string_view> jobs;
  const auth::Principal& caller = client.grant.principal();
  for (const Event& event : events_) {
    if (caller.has_large_policies() && event.id > id) jobs.insert(event.job_name);
  }
  if (!is_ours || !complete_behind_ || id < *complete_behind_ ||
      jobs.size() > caller.names_per_turn()) {
    client.stream->write(event_text("reset", "{}"));
    return;
  }
  for (const Event& event : events_) {
    if (event.id > id && is_wanted(client, event)) client.stream->write(event.text());
  }
}

void EventFeed::keep_alive() {
  std::erase_if(clients_, [](const Client& client) { return !client.stream->write(":\n\n"); });
  if (!clients_.empty()) timer_->start(kKeepAlive, [this] { keep_alive(); });
}

}  // namespace dkron::api
