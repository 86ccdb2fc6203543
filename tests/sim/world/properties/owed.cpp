// Property 4: work that must succeed has succeeded, is listed as owed, or was given up by a user.
// What a user has closed stays closed.
#include <algorithm>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

const Job* find_undone_step(const History& history, const Work& work, Instant at) {
  // A repeat that is lost halfway leaves the cleanup of the first run.
  const bool is_repeated = history.has_request(work, Request::Intent::Repeat);
  for (const Job* step : history.family_of(work.root)) {
    const bool is_needed =
        step->when == Job::When::Success || (step->when == Job::When::Finally && !is_repeated);
    if (is_needed && !history.is_done_or_marked(work, *step, at)) return step;
  }
  return nullptr;
}

// Whoever cancels a triggered run no longer wants it.
bool is_given_up(const History& history, const Work& work, const Request* origin) {
  if (history.has_request(work, Request::Intent::Dismiss)) return true;
  return origin != nullptr && !work.order.empty() &&
         std::ranges::any_of(history.requests, [&](const Request& request) {
           return request.intent == Request::Intent::Cancel && request.sent >= origin->sent &&
                  history.job(request.job).root == work.root;
         });
}

const char* name_of_loss(const Work& work, const Request* origin, const Job& step) {
  if (!work.order.empty()) return "forgets-trigger";
  if (step.when == Job::When::Finally) return "forgets-cleanup";
  if (step.has_parts()) return "forgets-part";
  return origin != nullptr ? "forgets-backfill" : "forgets-time";
}

const Owed* find_entry(const History& history, const View& view, const Work& work) {
  const auto entry = std::ranges::find_if(
      view.owed, [&](const Owed& one) { return history.is_listed_in(one, work); });
  return entry == view.owed.end() ? nullptr : &*entry;
}

void check_work(const History& history, const View& view, const Work& work, Verdict* verdict) {
  const Request* origin = history.find_origin(work);
  if (origin == nullptr ? !history.job(work.root).owes_each_time : !origin->is_accepted()) return;
  const Job* step = find_undone_step(history, work, view.at);
  if (step == nullptr || find_entry(history, view, work) != nullptr ||
      is_given_up(history, work, origin))
    return;
  if (origin != nullptr &&
      verdict->excuses(history, {.kind = Suspicion::Kind::Loss, .request = origin}))
    return;
  verdict->add(name_of_loss(work, origin, *step),
               describe(work) + " lacks " + step->name + " at " + clock_text(view.at));
}

// Whether the entry contradicts the mark or the dismissal.
bool reopens(const History& history, const Request& closing, const Owed& entry, Instant at) {
  const Work& work = closing.works.front();
  if (entry.is_latest || !entry.is_idle || history.has_request(work, Request::Intent::Repeat))
    return false;
  if (closing.intent == Request::Intent::Dismiss)
    return std::ranges::none_of(history.requests_about(work), [&](const Request* request) {
      return request->intent != Request::Intent::Dismiss && request->sent >= closing.sent &&
             request->sent <= at;
    });
  // The entry of a root also stands for steps of which nothing is known.
  const Job& job = history.job(closing.job);
  return entry.step == job.name && job.when == Job::When::Success &&
         (!job.is_root() || history.family_of(job.name).size() == 1);
}

}  // namespace

void check_undone_work(const History& history, Verdict* verdict) {
  for (const View& view : history.views) {
    if (view.moment == View::Moment::Sample) continue;
    for (const Job& root : history.jobs) {
      if (!root.is_root()) continue;
      for (const Work& work : history.works_of(root.name)) check_work(history, view, work, verdict);
    }
  }
}

void check_closed_work(const History& history, Verdict* verdict) {
  for (const Request& request : history.requests) {
    const bool closes =
        request.intent == Request::Intent::Mark || request.intent == Request::Intent::Dismiss;
    if (!closes || !request.is_accepted() || request.works.size() != 1) continue;
    for (const View& view : history.views) {
      const Owed* entry =
          view.at >= request.answered ? find_entry(history, view, request.works.front()) : nullptr;
      if (entry == nullptr || !reopens(history, request, *entry, view.at)) continue;
      if (!verdict->excuses(history, {.kind = Suspicion::Kind::Loss, .request = &request}))
        verdict->add("reopens", describe(*entry) + "\nafter " + describe(request));
      break;
    }
  }
}

}  // namespace dkron::sim::world
