#include "core/archive/verify.h"

#include "core/state/invariants.h"
#include "core/state/subject.h"
#include "lib/base/scratch.h"

#include <unistd.h>

#include <cstdlib>

namespace dkron::archive {
namespace {

constexpr std::size_t kLoadBytes = std::size_t{4} * 1024 * 1024;

using Visit = std::function<Result<void>(const Row&)>;

struct Source {
  Result<std::unique_ptr<Reader>> reader;
  std::string name;  // Empty for bytes: who sent them knows what they are.
  std::uint64_t size_bytes = 0;
};

Source open_source_at(const Path& path) {
  std::error_code ignored;
  return {Reader::open(path), path.string(), std::filesystem::file_size(path, ignored)};
}

std::unexpected<Error> named(const std::string& name, const Error& error) {
  const bool is_named = name.empty() || error.message.starts_with(name);
  return fail(error.code, is_named ? error.message : name + ": " + error.message);
}

Result<Contents> read_all(const Source& source, const Visit& visit) {
  const auto& [reader, name, size_bytes] = source;
  if (!reader) return named(name, reader.error());
  Contents contents;
  contents.file_bytes = size_bytes;
  contents.meta = (*reader)->meta();
  Row row;
  while (true) {
    auto found = (*reader)->next(&row);
    if (!found) return named(name, found.error());
    if (!*found) break;
    if (!state::is_readable_row(row.key, row.value)) {
      return named(name, {ErrorCode::Corrupt, "the snapshot is damaged: a row cannot be decoded"});
    }
    Contents::Kind& kind = contents.kinds[state::find_row_kind(row.key)->prefix];
    ++kind.rows;
    kind.bytes += row.key.size() + row.value.size();
    if (store::Execution execution; row.key.starts_with("x/") &&
                                    execution.ParseFromString(row.value) &&
                                    !execution.short_output().empty()) {
      ++contents.kinds["o/"].rows;
      contents.kinds["o/"].bytes += execution.short_output().size();
      kind.bytes -= execution.short_output().size();
    }
    state::count_secret(row.key, row.value, &contents.secrets);
    DK_TRY(visit(row));
  }
  if (contents.kinds["j/"].rows != contents.meta.jobs ||
      contents.kinds["x/"].rows != contents.meta.executions) {
    return named(name, {ErrorCode::Corrupt, "the rows in the snapshot do not match meta.json"});
  }
  return contents;
}

Result<Verified> verify_all(const Source& source, const Path& parent, Depth depth) {
  DK_ASSIGN(const auto scratch, Scratch::make(parent));
  DK_ASSIGN(auto store, store::Store::open(scratch->path()));
  std::size_t loaded = 0;
  DK_ASSIGN(auto contents, read_all(source, [&](const Row& row) -> Result<void> {
              store->batch().put(row.key, row.value);
              loaded += row.key.size() + row.value.size();
              if (loaded < kLoadBytes) return {};
              loaded = 0;
              return store->commit();
            }));
  DK_TRY(store->commit());
  DK_ASSIGN(auto report, state::check_state(store->reader(), TimeZone::local()));
  Verified verified{std::move(contents), std::move(report)};
  if (depth == Depth::Invariants && verified.report.problems.empty()) {
    DK_ASSIGN(verified.violations, state::check_invariants(store->reader()));
  }
  return verified;
}

}  // namespace

Result<Contents> decode(const Path& path, const std::function<void(const Row&)>& on_row) {
  return read_all(open_source_at(path), [&on_row](const Row& row) -> Result<void> {
    if (on_row) on_row(row);
    return {};
  });
}

Result<Verified> verify(const Path& path, const Path& scratch, Depth depth) {
  return verify_all(open_source_at(path), scratch, depth);
}

Result<Verified> verify_bytes(std::string_view bytes, const Path& scratch) {
  return verify_all({Reader::open_bytes(bytes), "", bytes.size()}, scratch, Depth::Restorable);
}

}  // namespace dkron::archive
