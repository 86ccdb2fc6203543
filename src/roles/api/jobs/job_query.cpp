#include "roles/api/jobs/job_query.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/access/job_access.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/jobs/definition_orders.h"
#include "roles/api/jobs/job_troubles.h"
#include "roles/api/paging.h"

namespace dkron::api {
namespace {

using state::SortField;

struct ListQuery {
  state::IndexQuery index;
  std::string sort = "id";
  model::StringMap metadata;
  model::StringMap tags;
  std::set<std::string> ids;
  std::string owner, executor, parent_job, pool;
  bool can_match = true;
};

std::optional<SortField> index_field(std::string_view name) {
  if (name == "id" || name == "name") return SortField::Name;
  if (name == "displayname") return SortField::Displayname;
  if (name == "success_count") return SortField::SuccessCount;
  if (name == "error_count") return SortField::ErrorCount;
  if (name == "last_success") return SortField::LastSuccess;
  if (name == "last_error") return SortField::LastError;
  if (name == "last_missed") return SortField::LastMissed;
  if (name == "next") return SortField::Next;
  if (name == "due") return SortField::Due;
  if (name == "status") return SortField::Status;
  if (name == "disabled") return SortField::Disabled;
  return std::nullopt;
}

// Digits that sort as the times do; those of RFC 3339 do not, because final zeros are cut.
std::string time_key(Instant t) {
  const std::string seconds =
      std::to_string(1'000'000'000'000 + (t.unix_seconds() - Instant::kZeroSeconds));
  return seconds + std::to_string(1'000'000'000 + t.nanos());
}

// The text that jobs are sorted by for fields that the index lacks; null for an unknown field.
SortText definition_field(std::string_view name) {
  if (name == "schedule") return model::schedule_text;
  if (name == "pool") return [](const model::Job& j) { return j.pool; };
  if (name == "timezone") return [](const model::Job& j) { return j.timezone; };
  if (name == "owner") return [](const model::Job& j) { return j.owner; };
  if (name == "owner_email") return [](const model::Job& j) { return j.owner_email; };
  if (name == "executor") return [](const model::Job& j) { return j.executor; };
  if (name == "parent_job") return [](const model::Job& j) { return j.parent_job; };
  if (name == "concurrency") return [](const model::Job& j) { return j.concurrency; };
  if (name == "retries")
    return [](const model::Job& j) { return std::to_string(1'000'000'000 + j.retries); };
  if (name == "ephemeral")
    return [](const model::Job& j) { return std::string(j.ephemeral ? "1" : "0"); };
  if (name == "starts_at") return [](const model::Job& j) { return time_key(j.starts_at); };
  if (name == "expires_at") return [](const model::Job& j) { return time_key(j.expires_at); };
  return nullptr;
}

// "name[KEY]" -> KEY.
bool bracketed(std::string_view name, std::string_view prefix, std::string* key) {
  if (!name.starts_with(prefix) || !name.ends_with(']')) return false;
  name.remove_prefix(prefix.size());
  name.remove_suffix(1);
  *key = name;
  return !name.empty();
}

template <class Fits>
bool has_all(const std::optional<model::StringMap>& map, const model::StringMap& wanted,
             Fits fits) {
  return std::ranges::all_of(wanted, [&](const auto& pair) {
    if (!map) return false;
    const auto found = map->find(pair.first);
    return found != map->end() && fits(found->second, pair.second);
  });
}

// "web" is also asked of those that want one node of it, "web:1".
bool is_tag(const std::string& tag, const std::string& wanted) {
  const auto filter = model::parse_tag_filter(tag);
  return tag == wanted || (filter && filter->value == wanted);
}

// Of `missed_within`, a duration as 24h; the zero time: it does not matter.
Result<Instant> missed_since(const Exchange& exchange, Instant now) {
  const std::string_view text = exchange.query("missed_within");
  if (text.empty()) return Instant();
  const auto length = parse_duration(text);
  if (!length) return fail(ErrorCode::InvalidArgument, "missed_within: " + length.error().message);
  return now - *length;
}

state::Terms terms_of_query(const ListQuery& query) {
  using state::TermKind;
  state::Terms terms;
  const auto add = [&terms](TermKind kind, std::string_view key, std::string_view value) {
    terms.push_back(state::make_term(kind, key, value));
  };
  for (const auto& [key, value] : query.metadata) add(TermKind::Metadata, key, value);
  for (const auto& [key, value] : query.tags) add(TermKind::Tag, key, value);
  if (!query.owner.empty()) add(TermKind::Owner, "", query.owner);
  if (!query.executor.empty()) add(TermKind::Executor, "", query.executor);
  if (!query.parent_job.empty()) add(TermKind::Parent, "", query.parent_job);
  if (!query.pool.empty()) add(TermKind::Pool, "", query.pool);
  return terms;
}

// Returns false if `status` or `disabled` has a value that no job can have.
bool read_state_conditions(const Exchange& exchange, state::JobConditions* conditions) {
  const std::string_view status = exchange.query("status");
  const std::string_view disabled = exchange.query("disabled");
  if (!status.empty()) {
    conditions->status = state::parse_status(status);
    if (conditions->status == state::Status::None && status != "untriggered") return false;
  }
  if (!disabled.empty()) conditions->disabled = disabled == "true";
  return disabled.empty() || disabled == "true" || disabled == "false";
}

// Null if `name` is empty.
using AttentionTest = std::function<bool(const state::JobSummary&)>;
Result<AttentionTest> attention_test(std::string_view name, const store::Reader& reader,
                                     const state::JobIndex& index, Instant now) {
  using Job = const state::JobSummary&;
  if (name.empty()) return AttentionTest();
  if (name == "held") return AttentionTest([](Job job) { return job.is_held; });
  DK_ASSIGN(const Instant late_before, read_late_before(reader, index, now));
  if (name == "any")
    return AttentionTest([=](Job job) { return worst_trouble(job, late_before) != nullptr; });
  if (name == "unsuccessful") return AttentionTest(is_unsuccessful);
  const auto kind = std::ranges::find(kTroubleKinds, name, &TroubleKind::code);
  if (kind == kTroubleKinds.end())
    return invalid("attention must be any, unsuccessful, " +
                   joined(kTroubleKinds, ", ", &TroubleKind::code) + " or held");
  return AttentionTest([=](Job job) { return has_trouble(job, kind->trouble, late_before); });
}

Result<ListQuery> parse_query(const Exchange& exchange, const store::Reader& reader,
                              const state::JobIndex& index, Instant now) {
  ListQuery query;
  const auto since = missed_since(exchange, now);
  if (!since) return fail(since.error());
  for (const net::QueryParameter& p : exchange.request().query) {
    std::string key;
    if (bracketed(p.name, "metadata[", &key)) {
      query.metadata.emplace(key, p.value);
    } else if (bracketed(p.name, "tags[", &key)) {
      query.tags.emplace(key, p.value);
    } else if (p.name == "id" && !p.value.empty()) {
      query.ids.insert(p.value);
    }
  }
  query.pool = exchange.query("pool");
  query.owner = exchange.query("owner");
  query.executor = exchange.query("executor");
  query.parent_job = exchange.query("parent_job");
  query.index.conditions.terms = terms_of_query(query);
  query.can_match = read_state_conditions(exchange, &query.index.conditions);
  query.index.text = exchange.query("q");
  if (!exchange.query("_sort").empty()) query.sort = exchange.query("_sort");
  query.index.descending = exchange.query("_order") == "DESC";
  const Page page = read_page(exchange);
  query.index.start = page.start;
  query.index.end = page.end;

  const auto field = index_field(query.sort);
  if (field) {
    query.index.sort = *field;
  } else if (definition_field(query.sort) == nullptr) {
    return fail(ErrorCode::InvalidArgument, "cannot sort by " + query.sort);
  }
  DK_ASSIGN(const auto test, attention_test(exchange.query("attention"), reader, index, now));
  if (query.ids.empty() && since->is_zero() && test == nullptr) return query;
  query.index.filter = [ids = query.ids, since = *since, test](const state::JobSummary& job) {
    return job.last_missed >= since && (ids.empty() || ids.count(job.name) != 0) &&
           (test == nullptr || test(job));
  };
  return query;
}

bool matches_definition(const ListQuery& query, const model::Job& job) {
  return has_all(job.metadata, query.metadata, std::equal_to<>()) &&
         has_all(job.tags, query.tags, is_tag) && (query.pool.empty() || job.pool == query.pool) &&
         (query.owner.empty() || job.owner == query.owner) &&
         (query.executor.empty() || job.executor == query.executor) &&
         (query.parent_job.empty() || std::ranges::count(job.all_parents(), query.parent_job) > 0);
}

// Reads the definitions of the jobs that the index cannot decide, and returns those that match.
Result<std::vector<state::JobRef>> confirm_undecided(const ListQuery& query,
                                                     const state::JobIndex& index,
                                                     const store::Reader& reader) {
  const std::vector<state::JobRef> undecided = index.undecided(query.index);
  std::vector<std::string_view> names;
  names.reserve(undecided.size());
  for (const state::JobRef& job : undecided) names.emplace_back(job.name);
  std::vector<state::JobRef> confirmed;
  auto visited = state::visit_definitions(reader, names, [&](std::size_t i, const model::Job& job) {
    if (matches_definition(query, job)) confirmed.push_back(undecided[i]);
  });
  if (!visited) return fail(visited.error());
  return confirmed;
}

}  // namespace

Result<Instant> read_late_before(const store::Reader& reader, const state::JobIndex& index,
                                 Instant now) {
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(reader));
  return pause || index.is_behind() ? Instant() : now - kLateAfter;
}

std::string with_troubles(std::string_view job_json, const state::JobIndex& index,
                          std::uint64_t uid, Instant late_before) {
  DK_ASSERT(job_json.size() > 2 && job_json.starts_with('{') && job_json.ends_with('}'));
  auto json = JsonWriter::object();
  json.value(RawJson{job_json.substr(1, job_json.size() - 2)});  // All of its fields.
  json.key("troubles").begin_array();
  if (state::JobSummary job; index.find(uid, &job)) {
    for (const TroubleKind& kind : kTroubleKinds) {
      if (has_trouble(job, kind.trouble, late_before)) json.value(kind.code);
    }
  }
  return json.take();
}

bool is_job_filter(std::string_view parameter) {
  static constexpr std::string_view kNames[] = {
      "id",   "q",      "owner",    "executor",      "parent_job",
      "pool", "status", "disabled", "missed_within", "attention"};
  std::string key;
  return std::ranges::count(kNames, parameter) > 0 || bracketed(parameter, "metadata[", &key) ||
         bracketed(parameter, "tags[", &key);
}

std::vector<std::string> find_filter_faults(const Exchange& exchange, const store::Reader& reader,
                                            std::initializer_list<std::string_view> others) {
  const auto shown = [](const std::string& text) { return go::quote(text.substr(0, 64)); };
  std::vector<std::string> faults;
  const std::string& target = exchange.request().target;
  if (const std::size_t mark = target.find('?');
      mark != target.npos && split_nonempty(std::string_view(target).substr(mark + 1), '&').size() >
                                 exchange.request().query.size())
    faults.emplace_back("a parameter is malformed: write % as %25, and a semicolon as %3B");
  std::set<std::string_view> seen;
  for (const net::QueryParameter& p : exchange.request().query) {
    if (faults.size() == 8) break;
    if (!is_job_filter(p.name) && std::ranges::count(others, p.name) == 0) {
      faults.push_back("unknown filter " + shown(p.name));
    } else if (p.name != "id" && p.name != "job" && !seen.insert(p.name).second) {
      faults.push_back(shown(p.name) + " can be given only once");
    } else if (p.value.empty()) {
      continue;
    } else if (p.name == "status" && p.value != "untriggered" &&
               state::parse_status(p.value) == state::Status::None) {
      faults.push_back("unknown value " + shown(p.value) +
                       " for status: use success, failed, partially_failed or untriggered");
    } else if (p.name == "pool") {
      if (const auto pool = state::find_pool(reader, p.value); pool && !*pool)
        faults.push_back("unknown pool " + shown(p.value));
    } else if (p.name == "disabled" && p.value != "true" && p.value != "false") {
      faults.push_back("unknown value " + shown(p.value) + " for disabled: use true or false");
    }
  }
  return faults;
}

Result<state::IndexPage> find_jobs(const Exchange& exchange, const state::JobIndex& index,
                                   const store::Reader& reader, Instant now,
                                   auth::Capability capability, const JobSearch& search) {
  auto query = parse_query(exchange, reader, index, now);
  if (!query) return fail(query.error());
  DK_TRY(index.check_loaded());
  if (!query->can_match) return state::IndexPage();
  query->index.conditions.mark = search.mark;
  if (search.test) {
    query->index.filter = [&search, filter = query->index.filter](const state::JobSummary& job) {
      return search.test(job) && (!filter || filter(job));
    };
  }
  state::confine(exchange.grant(), capability, &query->index);
  auto confirmed = confirm_undecided(*query, index, reader);
  if (!confirmed) return fail(confirmed.error());
  query->index.confirmed = std::move(*confirmed);
  const SortText field = definition_field(query->sort);
  if (field == nullptr) return index.list(query->index);
  return search.orders != nullptr ? search.orders->list(field, query->index, index, reader)
                                  : DefinitionOrders::list_once(field, query->index, index, reader);
}

Result<void> keep_matching_jobs(const Exchange& exchange, const state::JobIndex& index,
                                const store::Reader& reader, Instant now,
                                std::vector<state::JobSummary>* jobs) {
  DK_ASSERT(std::ranges::is_sorted(*jobs, {}, &state::JobSummary::name));
  DK_ASSIGN(ListQuery query, parse_query(exchange, reader, index, now));
  std::vector<state::NameRange>& ranges = query.index.ranges.emplace();
  for (const state::JobSummary& job : *jobs) {
    if (query.can_match) ranges.push_back({job.name, job.name + '\0'});
  }
  DK_ASSIGN(query.index.confirmed, confirm_undecided(query, index, reader));
  std::set<std::uint64_t> matches;
  for (const state::JobRef& job : index.list(query.index).jobs) matches.insert(job.uid);
  std::erase_if(*jobs, [&matches](const auto& job) { return !matches.contains(job.uid); });
  return {};
}

}  // namespace dkron::api
