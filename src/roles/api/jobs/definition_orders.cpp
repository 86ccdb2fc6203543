#include "roles/api/jobs/definition_orders.h"

// With -Og and AddressSanitizer, GCC 16 wrongly reports the container's header as uninitialized.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wuninitialized"
#include <boost/multi_index/composite_key.hpp>
#include <boost/multi_index/hashed_index.hpp>
#include <boost/multi_index/member.hpp>
#include <boost/multi_index/ranked_index.hpp>
#include <boost/multi_index_container.hpp>
#pragma GCC diagnostic pop

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <functional>
#include <iterator>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/state/views.h"
#include "lib/base/text/ascii.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

std::vector<state::JobRef> list_matches(state::IndexQuery query, const state::JobIndex& index) {
  query.sort = state::SortField::Name;
  query.descending = false;
  query.start = 0;
  query.end = UINT64_MAX;
  return index.list(query).jobs;
}

bool matches_all_jobs(const state::IndexQuery& query) {
  return query.text.empty() && !query.filter && !query.ranges && query.conditions.size() == 0;
}

}  // namespace

class DefinitionOrders::Order {
 public:
  // `jobs` are in name order.
  Result<void> add(SortText field, const std::vector<state::JobRef>& jobs,
                   const store::Reader& reader) {
    std::vector<std::string_view> names;
    names.reserve(jobs.size());
    for (const state::JobRef& job : jobs) names.emplace_back(job.name);
    return state::visit_definitions(reader, names, [&](std::size_t i, const model::Job& job) {
      rows_.insert({ascii_lower(field(job)), jobs[i].name, jobs[i].uid});
    });
  }

  void erase(std::uint64_t uid) { rows_.get<1>().erase(uid); }

  // Null `matches`: all jobs.
  state::IndexPage page(const state::IndexQuery& query, const state::JobIndex& index,
                        const std::vector<state::JobRef>* matches = nullptr) const {
    state::IndexPage page{{}, matches != nullptr ? matches->size() : rows_.size()};
    const std::uint64_t end = std::min(query.end, page.total);
    if (query.start >= end) return page;
    boost::unordered_flat_set<std::uint64_t> uids;
    if (matches != nullptr) {
      uids.reserve(matches->size());
      for (const state::JobRef& job : *matches) uids.insert(job.uid);
    }
    std::uint64_t position = matches != nullptr ? 0 : query.start;
    state::JobSummary job;
    visit_from(position, query.descending, [&](const Row& row) {
      if (matches != nullptr && !uids.contains(row.uid)) return true;
      if (position >= query.start && index.find(row.uid, &job))
        page.jobs.push_back({job.uid, job.version, job.name});
      return ++position < end;
    });
    return page;
  }

 private:
  struct Row {
    std::string text;
    std::string name;
    std::uint64_t uid = 0;
  };
  template <class Type, Type Row::* kMember>
  using Member = boost::multi_index::member<Row, Type, kMember>;
  using Rows = boost::multi_index_container<
      Row, boost::multi_index::indexed_by<
               boost::multi_index::ranked_non_unique<boost::multi_index::composite_key<
                   Row, Member<std::string, &Row::text>, Member<std::string, &Row::name>>>,
               boost::multi_index::hashed_unique<Member<std::uint64_t, &Row::uid>>>>;

  // Until `visit` returns false.
  void visit_from(std::size_t position, bool is_descending,
                  const std::function<bool(const Row&)>& visit) const {
    if (position >= rows_.size()) return;
    if (is_descending) {
      const auto first = std::make_reverse_iterator(rows_.nth(rows_.size() - position));
      std::ignore = std::find_if_not(first, std::make_reverse_iterator(rows_.begin()), visit);
    } else {
      std::ignore = std::find_if_not(rows_.nth(position), rows_.end(), visit);
    }
  }

  Rows rows_;
};

struct DefinitionOrders::Kept {
  Order order;
  std::uint64_t edits = 0;  // The position in the index's list of edits.
  std::uint64_t use = 0;    // The number of its latest one.
};

DefinitionOrders::DefinitionOrders() = default;
DefinitionOrders::~DefinitionOrders() = default;

Result<state::IndexPage> DefinitionOrders::list_once(SortText field, const state::IndexQuery& query,
                                                     const state::JobIndex& index,
                                                     const store::Reader& reader) {
  Order order;
  DK_TRY(order.add(field, list_matches(query, index), reader));
  return order.page(query, index);
}

Result<state::IndexPage> DefinitionOrders::list(SortText field, const state::IndexQuery& query,
                                                const state::JobIndex& index,
                                                const store::Reader& reader) {
  const bool is_filtered = !matches_all_jobs(query);
  const auto matches = is_filtered ? list_matches(query, index) : std::vector<state::JobRef>();
  // A small share of the jobs is not worth an order of all of them.
  const std::size_t count = is_filtered ? matches.size() : index.size();
  if (count < std::max(kLongList, index.size() / 10)) return list_once(field, query, index, reader);
  const std::lock_guard lock(mutex_);
  DK_ASSIGN(const Order* order, update(field, index, reader));
  return order->page(query, index, is_filtered ? &matches : nullptr);
}

// An order is dropped if a read fails, since it may then lack jobs.
Result<const DefinitionOrders::Order*> DefinitionOrders::update(SortText field,
                                                                const state::JobIndex& index,
                                                                const store::Reader& reader) {
  std::unique_ptr<Kept> kept = std::move(orders_[field]);
  orders_.erase(field);
  if (orders_.size() == kOrdersLimit) {
    orders_.erase(
        std::ranges::min_element(orders_, {}, [](const auto& one) { return one.second->use; }));
  }
  const state::EditLog::Edits edits = index.edits_since(kept ? kept->edits : 0);
  std::vector<state::JobRef> jobs;
  if (kept && edits.uids) {
    state::JobSummary job;
    for (const std::uint64_t uid : *edits.uids) {
      kept->order.erase(uid);
      if (index.find(uid, &job)) jobs.push_back({job.uid, job.version, job.name});
    }
    std::ranges::sort(jobs, {}, &state::JobRef::name);
  } else {
    kept = std::make_unique<Kept>();
    jobs = index.list({}).jobs;
  }
  DK_TRY(kept->order.add(field, jobs, reader));
  kept->edits = edits.position;
  kept->use = ++uses_;
  return &orders_.emplace(field, std::move(kept)).first->second->order;
}

void DefinitionOrders::release_unused() {
  const std::lock_guard lock(mutex_);
  std::erase_if(orders_, [this](const auto& one) { return one.second->use <= uses_at_release_; });
  uses_at_release_ = uses_;
}

}  // namespace dkron::api
