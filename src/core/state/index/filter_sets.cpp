#include "core/state/index/filter_sets.h"

#include <algorithm>
#include <span>

namespace dkron::state {
namespace {

bool has_set_id(std::span<const std::uint32_t> ids, std::uint32_t id) {
  return std::ranges::contains(ids, id);
}

bool has_mark(const JobFlags& job, Mark mark) {
  return mark == Mark::Owes ? job.owes : job.has_gap;
}

}  // namespace

bool FilterSets::Selection::contains(const IndexedJob& job) const {
  if (status && job.flags().status != *status) return false;
  if (disabled && job.flags().disabled != *disabled) return false;
  if (mark && !has_mark(job.flags(), *mark)) return false;
  return std::ranges::all_of(set_ids,
                             [&job](std::uint32_t id) { return has_set_id(job.set_ids(), id); });
}

void FilterSets::add(IndexedJob* job, const Terms& terms) {
  status_set(job->flags().status).insert(job);
  disabled_set(job->flags().disabled).insert(job);
  move_marks(job, JobFlags(), job->flags());
  set_terms(job, terms);
}

void FilterSets::update(IndexedJob* job, const JobSummary& summary, const Terms* terms) {
  const auto move = [job](NameOrder& from, NameOrder& to) {
    if (&from == &to) return;
    from.erase(job->name());
    to.insert(job);
  };
  move(status_set(job->flags().status), status_set(summary.status));
  move(disabled_set(job->flags().disabled), disabled_set(summary.disabled));
  move_marks(job, job->flags(), summary);
  job->write(summary);
  if (terms != nullptr) set_terms(job, *terms);
}

void FilterSets::remove(IndexedJob* job) {
  status_set(job->flags().status).erase(job->name());
  disabled_set(job->flags().disabled).erase(job->name());
  move_marks(job, job->flags(), JobFlags());
  set_terms(job, {});
}

void FilterSets::move_marks(const IndexedJob* job, const JobFlags& before, const JobFlags& after) {
  for (const Mark mark : {Mark::Owes, Mark::HasGap}) {
    if (has_mark(before, mark) == has_mark(after, mark)) continue;
    NameOrder& set = by_mark_[static_cast<std::size_t>(mark)];
    has_mark(after, mark) ? set.insert(job) : set.erase(job->name());
  }
}

FilterSets::Selection FilterSets::select(const JobConditions& conditions,
                                         const NameOrder& all) const {
  Selection selection{&all, true, {}, conditions.status, conditions.disabled, conditions.mark};
  const auto consider = [&](const NameOrder& set) {
    if (set.size() <= selection.smallest->size()) selection.smallest = &set;
  };
  if (conditions.status) consider(by_status_[static_cast<std::size_t>(*conditions.status)]);
  if (conditions.disabled) consider(by_disabled_[*conditions.disabled ? 1 : 0]);
  if (conditions.mark) consider(by_mark_[static_cast<std::size_t>(*conditions.mark)]);
  for (const Term& term : conditions.terms) {
    const std::uint32_t id = find_set(term);
    if (id == 0) return {};
    consider(sets_[id - 1]->jobs);
    selection.is_exact = selection.is_exact && sets_[id - 1]->text != nullptr;
    selection.set_ids.push_back(id);
  }
  std::erase_if(selection.set_ids,
                [&](std::uint32_t id) { return &sets_[id - 1]->jobs == selection.smallest; });
  return selection;
}

void FilterSets::set_terms(IndexedJob* job, const Terms& terms) {
  const std::span<const std::uint32_t> old_ids = job->set_ids();
  std::array<std::uint32_t, kMaxTermsPerJob> ids{};
  std::size_t count = 0;
  for (const Term& term : terms) {
    std::uint32_t id = find_set(term);
    if (id == 0) id = make_set(term);
    if (has_set_id({ids.data(), count}, id)) continue;
    ids.at(count++) = id;
    if (!has_set_id(old_ids, id)) sets_[id - 1]->jobs.insert(job);
  }
  for (const std::uint32_t id : old_ids) {
    if (!has_set_id({ids.data(), count}, id)) leave_set(id, *job);
  }
  job->assign_set_ids({ids.data(), count});
}

std::uint32_t FilterSets::find_set(const Term& term) const {
  if (const auto own = by_text_.find(term.text); own != by_text_.end()) return own->second;
  const auto shared = by_bucket_.find(term.bucket);
  return shared == by_bucket_.end() ? 0 : shared->second;
}

std::uint32_t FilterSets::make_set(const Term& term) {
  if (free_ids_.empty()) {
    sets_.emplace_back();
    free_ids_.push_back(static_cast<std::uint32_t>(sets_.size()));
  }
  const std::uint32_t id = free_ids_.back();
  free_ids_.pop_back();
  auto set = std::make_unique<TermSet>();
  set->bucket = term.bucket;
  const std::uint32_t group = term.bucket / kBucketsPerGroup;
  if (!term.text.empty() && exact_sets_[group] < kExactSetsPerGroup) {
    ++exact_sets_[group];
    set->text = &by_text_.emplace(term.text, id).first->first;
  } else {
    by_bucket_.emplace(term.bucket, id);
  }
  sets_[id - 1] = std::move(set);
  return id;
}

void FilterSets::leave_set(std::uint32_t id, const IndexedJob& job) {
  TermSet& set = *sets_[id - 1];
  set.jobs.erase(job.name());
  if (set.jobs.size() > 0) return;
  if (set.text != nullptr) {
    --exact_sets_[set.bucket / kBucketsPerGroup];
    by_text_.erase(by_text_.find(*set.text));
  } else {
    by_bucket_.erase(set.bucket);
  }
  sets_[id - 1].reset();
  free_ids_.push_back(id);
}

}  // namespace dkron::state
