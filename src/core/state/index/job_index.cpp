#include "core/state/index/job_index.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <set>
#include <string_view>
#include <variant>

#include "core/state/definitions/job_rows.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"

namespace dkron::state {
namespace {

bool contains_folded(std::string_view text, std::string_view lower_part) {
  return std::search(text.begin(), text.end(), lower_part.begin(), lower_part.end(),
                     [](char a, char b) { return ascii_lower(a) == b; }) != text.end();
}

// One job as a sort sees it, 24 bytes: its key, and its place in the order of names for equal ones.
struct Row {
  std::int64_t major = 0;
  std::int32_t minor = 0;
  std::uint32_t place = 0;
  std::uint64_t uid = 0;
};

// Words that sort by the alphabet.
std::int64_t status_rank(Status status) {
  switch (status) {
    case Status::None: return 0;
    case Status::Failed: return 1;
    case Status::PartiallyFailed: return 2;
    case Status::Success: return 3;
  }
  return 0;
}

void set_time_key(Instant time, Row* row) {
  row->major = time.unix_seconds();
  row->minor = time.nanos();
}

// The first characters of a lower-case text, so that most comparisons need no other ones.
constexpr std::size_t kPrefixSize = 12;
void set_text_key(const std::string& text, Row* row) {
  const auto bytes = [&text](std::size_t from, std::size_t to) {
    std::uint64_t value = 0;
    for (std::size_t i = from; i < to; ++i)
      value = value << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0);
    return value;
  };
  // Signed numbers in the order of unsigned ones.
  row->major = static_cast<std::int64_t>(bytes(0, 8) ^ 1ULL << 63);
  row->minor =
      static_cast<std::int32_t>(static_cast<std::uint32_t>(bytes(8, kPrefixSize)) ^ 1U << 31);
}

// Times that are missing come last upwards, except `next`, whose zero comes first (spec
// rest-api 4.1). Texts have keys of their own.
void set_key(SortField field, const JobSummary& job, Row* row) {
  const auto missing_last = [row](Instant time) {
    set_time_key(time, row);
    if (time.is_zero()) row->major = INT64_MAX;
  };
  switch (field) {
    case SortField::Name:
    case SortField::Displayname: break;
    case SortField::SuccessCount: row->major = job.success_count; break;
    case SortField::ErrorCount: row->major = job.error_count; break;
    case SortField::LastSuccess: missing_last(job.last_success); break;
    case SortField::LastError: missing_last(job.last_error); break;
    case SortField::LastMissed: missing_last(job.last_missed); break;
    case SortField::Next: set_time_key(job.next, row); break;
    case SortField::Due: missing_last(job.next); break;
    case SortField::Status: row->major = status_rank(job.status); break;
    case SortField::Disabled: row->major = job.disabled ? 1 : 0; break;
  }
}

bool less(const Row& a, const Row& b) {
  if (a.major != b.major) return a.major < b.major;
  if (a.minor != b.minor) return a.minor < b.minor;
  return a.place < b.place;
}

// Brings the rows [start, end) of the whole order to their places; the rest stays in any order.
template <class Less>
void sort_page(std::vector<Row>* rows, std::size_t start, std::size_t end, Less order) {
  const auto at = [rows](std::size_t i) { return rows->begin() + static_cast<std::ptrdiff_t>(i); };
  if (end < rows->size()) std::nth_element(rows->begin(), at(end), rows->end(), order);
  if (start > 0) std::nth_element(rows->begin(), at(start), at(end), order);
  std::sort(at(start), at(end), order);
}

// The byte 0xff does not occur in UTF-8, so the default range covers all job names.
const std::vector<NameRange>& name_ranges_of(const IndexQuery& query) {
  static const std::vector<NameRange> kAllNames = {{"", "\xff"}};
  return query.ranges ? *query.ranges : kAllNames;
}

// Applies the parts of a query that have no set. `text` is the query's text in lower case.
bool passes_text_and_filter(const IndexQuery& query, const std::string& text,
                            const JobSummary& job) {
  if (query.filter && !query.filter(job)) return false;
  return text.empty() || contains_folded(job.name, text) || contains_folded(job.displayname, text);
}

// A job that is edited between two scans can be in both lists; the result has it once.
std::vector<JobRef> merge_by_name(const std::vector<JobRef>& a, const std::vector<JobRef>& b) {
  std::vector<JobRef> merged;
  std::ranges::set_union(a, b, std::back_inserter(merged), {}, &JobRef::name, &JobRef::name);
  return merged;
}

JobRef make_ref(const JobSummary& job) {
  return JobRef{job.uid, job.version, job.name};
}

}  // namespace

struct JobIndex::Loading {
  std::shared_ptr<const store::Reader> rest;
  std::size_t estimated_size = 0;
  // What has happened since `rest` was taken.
  std::deque<std::variant<JobChanged, JobDeleted>> changes;
  std::set<std::variant<std::uint64_t, std::string>> deleted;  // By uid and by name.

  // Releases the lock before it reads. A row that cannot be read also fails the loader.
  template <class Key>
  bool find(const Key& key, std::unique_lock<std::mutex>& lock, JobSummary* summary) const {
    if (deleted.contains(key)) return false;
    const auto reader = rest;
    lock.unlock();
    const auto job = find_job_rows(*reader, key).value_or(std::nullopt);
    if (job) *summary = summarize(job->definition, job->state);
    return job.has_value();
  }
};

std::unique_lock<std::mutex> JobIndex::lock_briefly() const {
  std::unique_lock lock(mutex_, std::try_to_lock);
  if (lock.owns_lock()) return lock;
  ++waiters_;
  lock.lock();
  --waiters_;
  waiters_.notify_all();
  return lock;
}

// The mutex is not fair: a scan would take it again before the waiting thread has woken up. A busy
// main loop needs it several times for each run, so the following slices are short.
std::size_t JobIndex::give_way(std::size_t slice) const {
  constexpr std::size_t kShortSliceJobs = 256;
  const int waiters = waiters_;
  if (waiters == 0) return std::min(slice + kShortSliceJobs, kSliceJobs);
  waiters_.wait(waiters);
  return kShortSliceJobs;
}

void JobIndex::apply(const JobChanged& change) {
  const auto lock = lock_briefly();
  if (loading_) loading_->changes.emplace_back(change);
  const JobSummary& summary = change.summary;
  if (change.definition_changed) edits_.add(summary.uid);
  if (IndexedJob* known = jobs_.find(summary.uid)) {
    // The name of a uid never changes, so the order stays right.
    if (known->version() > summary.version) return;
    sets_.update(known, summary, change.terms.get());
    jobs_.note_written(summary);
    return;
  }
  // Uids grow: of two jobs with one name the smaller is the one that was deleted.
  if (const IndexedJob* namesake = names_.find(summary.name)) {
    if (namesake->uid() > summary.uid) return;
    erase(namesake->uid());
  }
  static const Terms kNoTerms;
  IndexedJob* job = jobs_.insert(summary);
  sets_.add(job, change.terms ? *change.terms : kNoTerms);
  names_.insert(job);
}

void JobIndex::apply(const JobDeleted& change) {
  const auto lock = lock_briefly();
  erase(change.uid);
  if (!loading_) return;
  loading_->changes.emplace_back(change);
  loading_->deleted.insert({change.uid, change.name});
}

void JobIndex::erase(std::uint64_t uid) {
  IndexedJob* job = jobs_.find(uid);
  if (job == nullptr) return;
  edits_.add(uid);
  sets_.remove(job);
  names_.erase(job->name());
  jobs_.erase(uid);
}

void JobIndex::assign(JobTable jobs, NameOrder names, FilterSets sets) {
  std::lock_guard lock(mutex_);
  names_ = std::move(names);
  sets_ = std::move(sets);
  jobs_ = std::move(jobs);
  loading_.reset();
  edits_.add_all();
}

void JobIndex::clear() {
  std::lock_guard lock(mutex_);
  names_ = {};
  sets_ = {};
  jobs_ = {};
  edits_.add_all();
}

void JobIndex::begin_loading(std::shared_ptr<const store::Reader> rest,
                             std::size_t estimated_size) {
  std::lock_guard lock(mutex_);
  if (!loading_) loading_ = std::make_shared<Loading>();
  loading_->rest = std::move(rest);
  loading_->estimated_size = estimated_size;
}

// Changes are applied here much faster than the log delivers them, so the loop ends.
void JobIndex::finish_loading(JobIndex* all) {
  std::unique_lock lock(mutex_);
  DK_ASSERT(loading_ != nullptr && all->loading_ == nullptr);
  while (!loading_->changes.empty()) {
    auto changes = std::exchange(loading_->changes, {});
    lock.unlock();
    for (; !changes.empty(); changes.pop_front())
      std::visit([all](const auto& change) { all->apply(change); }, changes.front());
    lock.lock();
  }
  std::swap(jobs_, all->jobs_);
  std::swap(names_, all->names_);
  std::swap(sets_, all->sets_);
  std::swap(loading_, all->loading_);
  edits_.add_all();
}

EditLog::Edits JobIndex::edits_since(std::uint64_t position) const {
  const auto lock = lock_briefly();
  return edits_.read_since(position);
}

bool JobIndex::is_loading() const {
  const auto lock = lock_briefly();
  return loading_ != nullptr;
}

Result<void> JobIndex::check_loaded() const {
  if (!is_loading()) return {};
  return fail(ErrorCode::Unavailable,
              "this server is still loading its jobs; try again in a few seconds");
}

std::size_t JobIndex::size() const {
  const auto lock = lock_briefly();
  return loading_ ? loading_->estimated_size : jobs_.size();
}

bool JobIndex::find(const std::string& name, JobRef* ref) const {
  auto lock = lock_briefly();
  if (const IndexedJob* job = names_.find(name)) {
    *ref = JobRef{job->uid(), job->version(), name};
    return true;
  }
  JobSummary stored;
  if (!loading_ || !loading_->find(name, lock, &stored)) return false;
  *ref = make_ref(stored);
  return true;
}

bool JobIndex::find(std::uint64_t uid, JobSummary* summary) const {
  auto lock = lock_briefly();
  const IndexedJob* job = jobs_.find(uid);
  if (job == nullptr) return loading_ && loading_->find(uid, lock, summary);
  job->read(summary);
  return true;
}

JobFlags JobIndex::flags_of(std::uint64_t uid) const {
  auto lock = lock_briefly();
  if (const IndexedJob* job = jobs_.find(uid)) return job->flags();
  JobSummary stored;
  if (loading_) loading_->find(uid, lock, &stored);
  return static_cast<const JobFlags&>(stored);
}

void JobIndex::visit(const std::function<void(const JobSummary&)>& visit) const {
  const IndexQuery all;
  scan(all, {all.conditions}, visit);
}

void JobIndex::visit_notable(Instant due_before,
                             const std::function<void(const JobSummary&)>& visit) const {
  auto lock = lock_briefly();
  std::vector<std::uint64_t> uids = jobs_.find_notable(due_before);
  lock.unlock();
  std::ranges::sort(uids);
  visit_uids(uids, visit);
}

void JobIndex::visit_owing(const std::function<void(const JobSummary&)>& visit) const {
  IndexQuery owing;
  owing.conditions.mark = Mark::Owes;
  scan(owing, {owing.conditions}, visit);
}

std::vector<JobSummary> JobIndex::page(const std::string& from, std::size_t limit) const {
  const IndexQuery all;
  std::vector<JobSummary> jobs;
  jobs.reserve(limit);
  scan(all, {all.conditions, Certainty::Exact, from, limit},
       [&jobs](const JobSummary& job) { jobs.push_back(job); });
  return jobs;
}

// Sets and ranks change while the lock is released, so each slice selects its set again and
// continues after the last name of the previous slice.
void JobIndex::scan(const IndexQuery& query, Scan scan, const Visit& visit) const {
  std::size_t slice = kSliceJobs;
  for (const NameRange& range : name_ranges_of(query)) {
    scan.from = std::max(scan.from, range.from);
    while (scan.limit > 0 && scan.from < range.to) {
      auto lock = lock_briefly();
      const FilterSets::Selection selection = sets_.select(scan.conditions, names_);
      const NameOrder* set = selection.smallest;
      if (set == nullptr || selection.is_exact != (scan.certainty == Certainty::Exact)) return;
      const std::size_t first = set->rank_of(scan.from);
      const auto count =
          std::min<std::uint64_t>({set->rank_of(range.to) - first, slice, scan.limit});
      const IndexedJob* last = nullptr;
      JobSummary summary;
      set->visit(first, first + count, [&](const IndexedJob& job) {
        last = &job;
        if (!selection.contains(job)) return;
        job.read(&summary);
        visit(summary);
      });
      if (last == nullptr) break;
      scan.from = std::string(last->name()) + '\0';
      scan.limit -= count;
      lock.unlock();
      if (count == slice) slice = give_way(slice);
    }
  }
}

void JobIndex::visit_uids(const std::vector<std::uint64_t>& uids, const Visit& visit) const {
  JobSummary summary;
  for (std::size_t i = 0, slice = kSliceJobs; i < uids.size();) {
    if (i > 0) slice = give_way(slice);
    std::lock_guard lock(mutex_);
    for (const std::size_t stop = std::min(uids.size(), i + slice); i < stop; ++i) {
      const IndexedJob* job = jobs_.find(uids[i]);
      if (job == nullptr) continue;
      job->read(&summary);
      visit(summary);
    }
  }
}

void JobIndex::visit_matches(const IndexQuery& query, const Visit& visit) const {
  if (query.confirmed.empty()) return scan(query, {query.conditions}, visit);
  std::vector<JobRef> jobs;
  scan(query, {query.conditions}, [&](const JobSummary& job) { jobs.push_back(make_ref(job)); });
  jobs = merge_by_name(jobs, query.confirmed);
  std::vector<std::uint64_t> uids(jobs.size());
  std::ranges::transform(jobs, uids.begin(), &JobRef::uid);
  visit_uids(uids, visit);
}

std::vector<JobRef> JobIndex::undecided(const IndexQuery& query) const {
  if (query.conditions.terms.empty()) return {};
  const std::string text = ascii_lower(query.text);
  const auto candidates = [&](const JobConditions& conditions) {
    std::vector<JobRef> jobs;
    scan(query, {conditions, Certainty::Candidate}, [&](const JobSummary& job) {
      if (passes_text_and_filter(query, text, job)) jobs.push_back(make_ref(job));
    });
    return jobs;
  };
  JobConditions overflowing = query.conditions;
  overflowing.terms = {overflow_term()};
  return merge_by_name(candidates(query.conditions), candidates(overflowing));
}

IndexPage JobIndex::list_in_name_order(const IndexQuery& query) const {
  IndexPage page;
  Scan page_scan{query.conditions};
  {
    std::lock_guard lock(mutex_);
    const FilterSets::Selection selection = sets_.select(query.conditions, names_);
    if (selection.smallest == nullptr || !selection.is_exact) return page;
    const NameOrder& set = *selection.smallest;
    std::vector<std::pair<std::size_t, std::size_t>> ranks;
    for (const NameRange& range : name_ranges_of(query)) {
      ranks.emplace_back(set.rank_of(range.from), set.rank_of(range.to));
      page.total += ranks.back().second - ranks.back().first;
    }
    const std::uint64_t end = std::min(query.end, page.total);
    if (query.start >= end) return page;
    page_scan.limit = end - query.start;
    std::uint64_t skip = query.descending ? page.total - end : query.start;
    auto range = ranks.begin();
    for (; skip >= range->second - range->first; ++range) skip -= range->second - range->first;
    const std::size_t first = range->first + skip;
    set.visit(first, first + 1, [&](const IndexedJob& job) { page_scan.from = job.name(); });
  }
  scan(query, page_scan, [&](const JobSummary& job) { page.jobs.push_back(make_ref(job)); });
  if (query.descending) std::ranges::reverse(page.jobs);
  return page;
}

IndexPage JobIndex::list(const IndexQuery& query) const {
  DK_ASSERT(!is_loading());
  if (query.is_plain()) return list_in_name_order(query);
  IndexPage page;
  std::vector<Row> rows;
  std::vector<std::string> texts;  // By place; for the one field that is a text, where it is long.
  const bool by_text = query.sort == SortField::Displayname;
  const std::string text = ascii_lower(query.text);
  if (!query.ranges && query.conditions.size() == 0) rows.reserve(size());
  if (by_text) texts.reserve(rows.capacity());
  const auto add_row = [&](const JobSummary& job) {
    if (!passes_text_and_filter(query, text, job)) return;
    const auto place = static_cast<std::uint32_t>(rows.size());
    Row& row = rows.emplace_back();
    row.place = place;
    row.uid = job.uid;
    set_key(query.sort, job, &row);
    if (!by_text) return;
    std::string name = ascii_lower(job.displayname);
    set_text_key(name, &row);
    texts.push_back(name.size() > kPrefixSize ? std::move(name) : std::string());
  };
  visit_matches(query, add_row);
  page.total = rows.size();
  if (query.start >= rows.size() || query.start >= query.end) return page;
  const std::size_t end = std::min<std::uint64_t>(query.end, rows.size());
  sort_page(&rows, query.start, end, [&](const Row& first, const Row& second) {
    const Row& a = query.descending ? second : first;
    const Row& b = query.descending ? first : second;
    const bool same_prefix = by_text && a.major == b.major && a.minor == b.minor;
    if (!same_prefix) return less(a, b);
    const int order = texts[a.place].compare(texts[b.place]);
    return order != 0 ? order < 0 : a.place < b.place;
  });
  std::vector<std::uint64_t> uids;
  for (std::size_t i = query.start; i < end; ++i) uids.push_back(rows[i].uid);
  visit_uids(uids, [&](const JobSummary& job) { page.jobs.push_back(make_ref(job)); });
  return page;
}

}  // namespace dkron::state
