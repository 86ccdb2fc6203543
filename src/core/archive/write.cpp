#include <ranges>
#include <functional>

#include "core/archive/archive.h"
#include "core/archive/meta.h"
#include "core/archive/sha256.h"
#include "core/archive/tar.h"
#include "core/archive/writer_text.h"
#include "core/state/backup/lineage.h"
#include "core/state/cluster/regions.h"
#include "core/state/subject.h"
#include "core/state/views.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"
#include "storage/store/row_bytes.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kChunkBytes = std::size_t{256} * 1024;

Result<void> visit_archived(
    const store::Reader& state,
    const std::function<Result<void>(std::string_view key, std::string_view value)>& visit) {
  Result<void> visited;
  auto scanned = state.scan("", "\xff", [&](std::string_view key, std::string_view value) {
    if (!state::is_archived(key)) return true;
    visited = visit(key, value);
    return visited.has_value();
  });
  return scanned ? visited : scanned;
}

Result<std::string> describe_restrictions(const store::Reader& state) {
  constexpr int kNamedDrainsLimit = 20;
  std::vector<std::string> parts;
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(state));
  if (pause) parts.emplace_back("the scheduler was paused");
  DK_ASSIGN(const auto cluster, state::read_cluster(state));
  if (cluster.paused()) parts.emplace_back("job submissions were paused");
  DK_ASSIGN(const auto drained, state::read_drained_nodes(state));
  for (const store::DrainedNode& node : drained.list() | std::views::take(kNamedDrainsLimit))
    parts.push_back("node " + node.name() + " was drained");
  if (const int others = drained.list_size() - kNamedDrainsLimit; others > 0)
    parts.push_back(std::to_string(others) + " more nodes were drained");
  return joined(parts);
}

// The size of state.bin, which stands in front of it; and the counts.
Result<std::uint64_t> measure(const store::Reader& state, Meta* meta) {
  auto applied = state.get(store::keys::kApplied);
  if (!applied) return fail(applied.error());
  meta->index = *applied ? store::keys::read_u64(**applied) : 0;
  DK_ASSIGN(const auto regions, state::read_regions(state));
  meta->region = regions.active();
  DK_ASSIGN(meta->restrictions, describe_restrictions(state));
  DK_ASSIGN(const auto lineage, state::Lineage::read(state));
  meta->tenure = lineage.current().id();
  meta->key_generation = lineage.tenures().key_generation();
  meta->written_by = describe_writer(lineage.current());
  const auto& tenures = lineage.tenures().list();
  for (auto earlier = std::next(tenures.rbegin()); earlier != tenures.rend(); ++earlier) {
    if (meta->earlier_tenures.size() == Meta::kEarlierTenuresLimit) break;
    meta->earlier_tenures[earlier->id()] = earlier->last_index();
  }
  std::uint64_t size = 0;
  meta->jobs = meta->executions = 0;
  auto visited =
      visit_archived(state, [&](std::string_view key, std::string_view value) -> Result<void> {
        if (key.size() > kKeyLimitBytes || value.size() > kValueLimitBytes) {
          return fail(ErrorCode::TooLarge, "a row of the state is too large for a snapshot");
        }
        size += store::kRowHeaderBytes + key.size() + value.size();
        if (key.starts_with("j/")) ++meta->jobs;
        if (key.starts_with("x/")) ++meta->executions;
        return {};
      });
  if (!visited) return fail(visited.error());
  return size;
}

// Its checksum.
Result<std::string> write_state(const store::Reader& state, std::uint64_t size, Tar* tar) {
  if (auto begun = tar->begin("state.bin", size); !begun) return fail(begun.error());
  Sha256 sum;
  std::string chunk;
  const auto hand_over = [&]() -> Result<void> {
    sum.add(chunk);
    auto added = tar->add(chunk);
    chunk.clear();
    return added;
  };
  auto written =
      visit_archived(state, [&](std::string_view key, std::string_view value) -> Result<void> {
        store::append_row(&chunk, key, value);
        return chunk.size() < kChunkBytes ? Result<void>() : hand_over();
      });
  if (written) written = hand_over();
  if (!written) return fail(written.error());
  return sum.hex();
}

}  // namespace

Result<Meta> write(const store::Reader& state, Meta meta, int file, const Path& path) {
  meta.format = kFormat;
  auto size = measure(state, &meta);
  if (!size) return fail(size.error());
  Tar tar(file, meta.time, path.string());
  const std::string description = to_json(meta) + "\n";
  if (auto added = tar.add_member("meta.json", description); !added) return fail(added.error());
  auto state_sum = write_state(state, *size, &tar);
  if (!state_sum) return fail(state_sum.error());
  Sha256 meta_sum;
  meta_sum.add(description);
  const std::string sums = meta_sum.hex() + "  meta.json\n" + *state_sum + "  state.bin\n";
  if (auto added = tar.add_member("SHA256SUMS", sums); !added) return fail(added.error());
  if (auto closed = tar.close(); !closed) return fail(closed.error());
  return meta;
}

}  // namespace dkron::archive
