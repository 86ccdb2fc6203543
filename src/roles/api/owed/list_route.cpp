// GET /v1/owed: the entries by job, in pages.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "roles/api/history/routes.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/owed/owed_selection.h"
#include "roles/api/owed/owed_view.h"
#include "roles/api/owed/routes.h"

namespace dkron::api {
namespace {

using state::OwedEntry;

constexpr std::size_t kDefaultOwedPage = 100;
constexpr std::size_t kOwedPageLimit = 1'000;

// The first entry of a page. Its text is KIND.LAST.JOB.
struct OwedCursor {
  std::string job;
  std::string position;
};

Result<OwedCursor> read_owed_cursor(std::string_view text) {
  if (text.empty()) return OwedCursor{};
  const std::size_t end = text.find('.', 2);
  const auto last =
      end == text.npos ? std::nullopt : whole_number<std::int64_t>(text.substr(2, end - 2));
  if (!last || !OwedEntry::Kind_IsValid(text[0] - '0'))
    return invalid("after must be the `next` of an earlier response");
  return OwedCursor{std::string(text.substr(end + 1)),
                    state::owed_position(static_cast<OwedEntry::Kind>(text[0] - '0'), *last)};
}

Result<OwedSelection> read_owed_query(const Exchange& exchange) {
  constexpr auto kKnown = std::to_array<std::string_view>(
      {"job", "since", "until", "code", "limit", "after", "consistent", "pretty"});
  OwedSelection selection;
  for (const net::QueryParameter& parameter : exchange.request().query) {
    if (!std::ranges::contains(kKnown, parameter.name))
      return invalid("unknown parameter " + go::quote(parameter.name.substr(0, 64)));
    if (parameter.name == "job") selection.jobs.push_back(parameter.value);
  }
  DK_TRY(read_owed_time("since", exchange.query("since"), &selection.since));
  DK_TRY(read_owed_time("until", exchange.query("until"), &selection.until));
  selection.code = exchange.query("code");
  return selection;
}

Result<void> write_closures(JsonWriter& json, const store::Reader& reader,
                            const std::string& name) {
  DK_ASSIGN(const auto job,
            state::read_message<store::JobDefinition>(reader, store::keys::definition(name)));
  DK_ASSIGN(const auto closures,
            state::read_message<store::OwedClosures>(reader, state::owed_closures_key(job.uid())));
  for (const auto& one : closures.list()) {
    json.begin_object().field("job", name).field("action", one.is_mark() ? "marked" : "dismissed");
    json.field("first", Instant::from_unix_nanos(one.first()));
    json.field("last", Instant::from_unix_nanos(one.last())).field("count", one.count());
    json.field("by", one.by()).field_if_set("reason", one.reason());
    json.field("at", model::get_time(one.at())).end();
  }
  return {};
}

Reply list_owed(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto selection, read_owed_query(*exchange));
  DK_ASSIGN(std::size_t left, read_limit(*exchange, kDefaultOwedPage, kOwedPageLimit));
  DK_ASSIGN(const auto cursor, read_owed_cursor(exchange->query("after")));
  const auto reader = services.store.snapshot();
  const auth::Principal& caller = exchange->grant().principal();
  bool is_hidden = false;
  DK_ASSIGN(const auto roots, find_owed_roots(*reader, services.index, caller,
                                              auth::Capability::Read, selection, &is_hidden));
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, services.clock.wall()));
  OwedView view(*reader, caller, outages);
  auto json = JsonWriter::object();
  json.field_if_set("has_hidden_root", is_hidden).key("entries").begin_array();
  std::string next;
  for (auto root = roots.lower_bound(cursor.job); root != roots.end() && next.empty(); ++root) {
    DK_ASSIGN(const auto job, state::find_job_rows(*reader, root->first));
    if (!job) continue;
    DK_ASSIGN(const auto running, state::TimesInProgress::read(*reader, job->state));
    const auto write = [&](const OwedEntry& entry, bool) -> Result<bool> {
      if (left-- == 0) {
        next = fmt::format("{}.{}.{}", static_cast<int>(entry.kind()), entry.last(), root->first);
        return false;
      }
      DK_TRY(view.write_entry(json.begin_object(), *job, running, entry));
      json.end();
      return true;
    };
    DK_TRY(visit_selected(*reader, job->state, root->second, selection,
                          root->first == cursor.job ? cursor.position : "", write));
  }
  json.end().field_if_set("next", next).key("closed").begin_array();
  if (!selection.jobs.empty()) {
    for (const auto& [name, named] : roots) DK_TRY(write_closures(json, *reader, name));
  }
  return Response::json(200, json.take());
}

}  // namespace

RouteHandler owed_write_handler(const Services& services, Handler handler) {
  return [&services, handler](const ExchangePtr& exchange) {
    return after_catch_up(services, exchange, [&services, exchange, handler] {
      return worker_handler(services, handler)(exchange);
    });
  };
}

void add_owed_list_route(Router& router, const Services& services) {
  add_route_across_jobs(router, services, net::Method::Get, "/v1/owed",
                        auth::on_some_jobs(auth::Capability::Read),
                        worker_handler(services, list_owed));
}

}  // namespace dkron::api
