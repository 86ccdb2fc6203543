// How the responses of the REST API become the views of a history.
#include <fmt/format.h>

#include <set>
#include <utility>

#include "lib/base/text/numbers.h"
#include "world/console.h"

namespace dkron::sim::world {
namespace {

const Json* find_field(const Json& object, std::string_view field) {
  const Json* value = object.as_object().if_contains(field);
  return value == nullptr || value->is_null() ? nullptr : value;
}

std::int64_t id_of(const Json& object, std::string_view field) {
  return leading_number<std::int64_t>(text_of(object, field));
}

ShownRun parse_run(const Json& row) {
  return {.job = text_of(row, "job"),
          .run = id_of(row, "run_id"),
          .outcome = text_of(row, "outcome"),
          .kind = text_of(row, "kind"),
          .pipeline_run = id_of(row, "pipeline_run"),
          .may_have_run = flag_of(row, "may_have_run"),
          .is_marked = !text_of(row, "marked_by").empty()};
}

void add_steps(const Json& pipeline_run, std::vector<ShownRun>* steps) {
  for (const Json& row : list_of(pipeline_run, "steps")) {
    ShownRun& step = steps->emplace_back(parse_run(row));
    step.pipeline_run = id_of(pipeline_run, "id");
    step.time = time_of(pipeline_run, "scheduled_at");
  }
}

}  // namespace

std::string text_of(const Json& object, std::string_view field) {
  const Json* value = find_field(object, field);
  return value == nullptr ? "" : std::string(value->as_string());
}

bool flag_of(const Json& object, std::string_view field) {
  const Json* value = find_field(object, field);
  return value != nullptr && value->as_bool();
}

Instant time_of(const Json& object, std::string_view field) {
  const std::string text = text_of(object, field);
  return text.empty() ? Instant() : must(parse_rfc3339(text));
}

const boost::json::array& list_of(const Json& object, std::string_view field) {
  static const boost::json::array kEmpty;
  const Json* value = find_field(object, field);
  return value == nullptr ? kEmpty : value->as_array();
}

// Null if there is no such thing.
Json Console::read(const std::string& target) {
  const net::Response response = call("GET", target, "").value();
  const std::string& body = response.shared_body ? *response.shared_body : response.body;
  if (response.status == 404) return nullptr;
  if (response.status != 200) fail_simulation("a view fails: " + target + ": " + body);
  return boost::json::parse(body);
}

std::vector<Owed> Console::read_owed() {
  const Json page = read("/v1/owed?limit=1000");
  DK_ASSERT(text_of(page, "next").empty());
  std::vector<Owed> entries;
  for (const Json& row : list_of(page, "entries")) {
    const std::string step = text_of(row, "step");
    entries.push_back({.root = text_of(row, "job"),
                       .first = time_of(row, "first"),
                       .last = time_of(row, "last"),
                       .code = text_of(row, "code"),
                       .step = step.empty() ? text_of(row, "job") : step,
                       .cause = text_of(row, "cause"),
                       .needs_consent = flag_of(row, "needs_consent"),
                       .is_manual = flag_of(row, "manual"),
                       .is_latest = text_of(row, "must_succeed") == "latest",
                       .is_idle = text_of(row, "state") == "owed",
                       .pipeline_run = id_of(row, "pipeline_run")});
  }
  return entries;
}

std::vector<ShownRun> Console::read_steps(const std::string& root, std::int64_t pipeline_run) {
  std::vector<ShownRun> steps;
  const Json run = read(fmt::format("/v1/jobs/{}/pipeline-runs/{}", root, pipeline_run));
  if (!run.is_null()) add_steps(run, &steps);
  return steps;
}

void Console::record_view(View::Moment moment) {
  View view{stage_.now(), moment, read_owed()};
  const Json open = read("/v1/runs?outcome=running,waiting&limit=1000");
  std::set<std::pair<std::string, std::int64_t>> pipeline_runs;
  for (const Json& row : list_of(open, "runs")) {
    const ShownRun& run = view.open_runs.emplace_back(parse_run(row));
    if (const Json* pipeline = find_field(row, "pipeline"); pipeline && run.outcome == "running")
      pipeline_runs.emplace(text_of(*pipeline, "job"), id_of(*pipeline, "id"));
  }
  if (moment == View::Moment::Sample) {
    for (const auto& [root, id] : pipeline_runs) view.steps.append_range(read_steps(root, id));
  } else {
    add_all_views(&view);
  }
  history_.views.push_back(std::move(view));
}

void Console::add_all_views(View* view) {
  const Json jobs = read("/v1/jobs");
  for (const Json& job : jobs.as_array()) view->jobs.insert(text_of(job, "name"));
  for (const Job& root : history_.jobs) {
    if (!root.is_root()) continue;
    const Json ledger = read("/v1/jobs/" + root.name + "/ledger?_end=2000");
    for (const Json& row : ledger.as_array()) {
      view->ledger.push_back({root.name, time_of(row, "scheduled_at"), time_of(row, "until"),
                              text_of(row, "outcome"), text_of(row, "reason"),
                              text_of(row, "result"), flag_of(row, "may_have_run")});
    }
    const Json runs = read("/v1/jobs/" + root.name + "/pipeline-runs?limit=100");
    for (const Json& run : runs.as_array()) add_steps(run, &view->steps);
  }
  const Json attention = read("/v1/attention?limit=200");
  view->says_all_is_well = text_of(attention, "headline") == "No jobs need attention";
  for (const Json& row : list_of(attention, "entries")) {
    if (!flag_of(row, "owed")) view->problems.push_back(parse_run(row));
  }
}

}  // namespace dkron::sim::world
