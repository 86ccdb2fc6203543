// No comparison may call two states equal that differ in something an operator has set.
//
// The fields come from protobuf reflection, so a new one fails here until it is compared, or is
// listed as computed. The same holds for a new kind of row.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

#include "coordination/recover/online/state_diff.h"
#include "core/archive/compare.h"
#include "core/state/typed_rows.h"
#include "lib/base/scratch.h"
#include "storage/store/memory_store.h"

namespace dkron::recover {
namespace {

namespace pb = google::protobuf;

struct StoredSample {
  std::string key;
  std::string type;
  std::string text;
  std::string computed;  // The fields that the cluster sets, or that only say who and when.
};

std::vector<StoredSample> stored_samples() {
  return {
      {"j/a", "JobDefinition", "name: 'a'",
       "name uid revision schedule_revision changed_at changed_by default_window_ns"},
      {store::keys::state(1), "JobState", "name: 'a'",
       "uid version next last_instant success_count error_count last_success last_error status "
       "dependent_jobs open_groups execution_count oldest_group ledger_rows name status_group "
       "is_queued queued_instant queued_root last_fence queue_ticket last_missed "
       "consecutive_failures disabled_reason success_deadline is_success_overdue recalled_until "
       "recalled_at erased_group sticky_nodes blocked_by blocked_run pipeline_runs released_at "
       "decided_until queued_at owed settled_run settled_missed disabled_from last_gap "
       "waits_for_node has_hung_run spent_version "
       "deadline_status needed_by waiting_times ignored_http_status pipelines hold.by hold.since"},
      {"i/a", "Pool", "name: 'a'", "jobs changed_at changed_by resumed_at pause.by pause.since"},
      {"c/a", "Calendar", "", "revision jobs changed_at changed_by recurrence.expanded_until"},
      // A key rotation changes the stored value. An operator's change also sets changed_at.
      {"v/a", "Secret", "", "value created_at changed_by"},
      // A new address also gets a new address_id.
      {"v/~destination/a", "Destination", "name: 'a'",
       "name sealed_address plain_address created_at changed_at changed_by is_of_team"},
      // The rules are compared as version 12 stores them.
      {"t/p/a", "AclPolicy", "", "name has_safe_defaults"},
      {"t/t/a", "AclToken", "", ""},
      {"m/drained", "DrainedNodes", "", "list.since list.by"},
      {"m/scheduler", "SchedulerState", "",
       "revision past skip_until takeover_at backlog lost pause.since pause.by pause.until "
       "pause.skips_missed pause.holds_all"},
      {"m/cluster", "ClusterState", "",
       "cluster_id format_version last_uid cluster_version fence_offset timezone"},
  };
}

// Records of runs and requests, indexes and counters. Then what a recovery decides itself: the
// regions, revocations, the node registry, and join tokens, which it ends.
constexpr std::string_view kUncomparedRows =
    "m/drills m/tenures m/run-reports m/run-reports/ y/counters y/d/ y/g/ y/l/ y/o/ y/t/ y/u/ "
    "a/ b/ d/ e/ f/ g/ h/ k/ l/ n/ o/ p/ q/ r/ t/ u/ v/!usage w/ x/ y/index y/p/ y/r/ y/s/ "
    "y/e/ y/f/ y/nc/ y/nm/ y/nr/ y/nw/ y/due/ y/job-count y/w/ y/wc/ y/x/ "
    "m/applied m/audit m/audit/ m/deleted-runs/ m/deleted-until m/fenced m/recoveries m/restore "
    "m/regions m/revoked m/revoked/ m/revoked-at/ z/n/ z/r/ m/join/ m/outbox/ m/findings y/outages "
    "m/alerts/ m/roster/ m/unreported/";

bool has_word(std::string_view words, std::string_view word) {
  return (" " + std::string(words) + " ").find(" " + std::string(word) + " ") != std::string::npos;
}

// Two messages in the text format that differ only in one field.
struct FieldChange {
  std::string before;
  std::string after;
};

std::vector<FieldChange> field_changes(const pb::Descriptor& type, const std::string& path,
                                       const std::string& computed) {
  std::vector<FieldChange> changes;
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor& field = *type.field(i);
    const std::string& name = field.name();
    if (has_word(computed, path + name)) continue;
    if (field.message_type() == nullptr) {
      const bool is_text = field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING;
      changes.push_back({"", name + (is_text ? ": 'x'" : ": 1")});
      continue;
    }
    // An empty time or map value means the same as an absent one.
    if (field.message_type()->name() != "Time" && !type.options().map_entry())
      changes.push_back({"", name + " {}"});
    for (const auto& inner : field_changes(*field.message_type(), path + name + ".", computed))
      changes.push_back({name + " {" + inner.before + "}", name + " {" + inner.after + "}"});
  }
  return changes;
}

// A state with one row, as `recover diff` and the preview of a restore read it.
struct SampleState {
  SampleState(const StoredSample& sample, const pb::Descriptor& type, const std::string& change) {
    const std::unique_ptr<pb::Message> row(
        pb::MessageFactory::generated_factory()->GetPrototype(&type)->New());
    EXPECT_TRUE(pb::TextFormat::MergeFromString(sample.text + " " + change, row.get()));
    store::MemoryStore rows;
    rows.batch().put(sample.key, state::to_row_bytes(*row));
    EXPECT_TRUE(rows.commit());
    page = read_object_page(rows.reader(), "", 1'000'000, Instant::from_unix(-1)).value();
    const UniqueFd fd(::open(file.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    archive::Meta meta;
    meta.time = Instant::from_unix(1);
    EXPECT_TRUE(archive::write(rows.reader(), meta, fd.get(), file));
  }

  std::unique_ptr<Scratch> directory = Scratch::make().value();
  Path file = directory->path() / "snapshot";
  rpc::ObjectPage page;
};

void expect_told_apart(const std::string& key, const SampleState& one, const SampleState& other) {
  const StateDiff diff = compare_states("s1", one.page, other.page);
  EXPECT_FALSE(diff.differences.empty()) << "`recover diff` misses it";
  for (const auto& [id, difference] : diff.differences)
    EXPECT_EQ(plan_merge(diff, {id}).has_value(), difference.fenced.has_value());
  if (key.starts_with("m/")) return;  // A restore leaves these rows unchanged.
  const archive::Differences preview = archive::compare(one.file, other.file).value();
  std::uint64_t listed = 0;
  for (const auto& [kind, found] : preview)
    listed += found.added.count + found.changed.count + found.removed.count + found.kept.count;
  EXPECT_GT(listed, 0U) << "the preview of a restore misses it";
}

TEST(StoredFields, every_comparison_sees_each_field_that_an_operator_sets) {
  for (const StoredSample& sample : stored_samples()) {
    const pb::Descriptor& type =
        *pb::DescriptorPool::generated_pool()->FindMessageTypeByName("dkron.store." + sample.type);
    for (const FieldChange& change : field_changes(type, "", sample.computed)) {
      SCOPED_TRACE(sample.type + " " + change.after);
      const SampleState before(sample, type, change.before), after(sample, type, change.after);
      expect_told_apart(sample.key, before, after);
      expect_told_apart(sample.key, after, before);
      EXPECT_TRUE(compare_states("s1", after.page, after.page).differences.empty());
    }
  }
}

TEST(StoredFields, every_kind_of_row_is_compared_or_has_no_settings) {
  std::set<const state::RowKind*> sampled;
  for (const StoredSample& sample : stored_samples())
    sampled.insert(state::find_row_kind(sample.key));
  for (const state::RowKind* kind : state::row_kinds()) {
    EXPECT_NE(sampled.contains(kind), has_word(kUncomparedRows, kind->prefix))
        << "add " << kind->prefix << " to stored_samples() or to kUncomparedRows";
  }
}

}  // namespace
}  // namespace dkron::recover
