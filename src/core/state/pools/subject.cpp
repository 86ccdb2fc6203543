// The descriptor of pools.
#include "core/state/features.h"
#include "core/state/invariants.h"
#include "core/state/pools/pools.h"
#include "core/state/pools/rules.h"
#include "core/state/subject_builder.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {
namespace {

bool is_pool_row(std::string_view key, std::string_view value) {
  store::Pool pool;
  return parse_into(value, &pool) && key == pool_key(pool.name()) && validate_pool(pool);
}

std::string pool_content(std::string_view value) {
  auto pool = parse_as<store::Pool>(value);
  pool.clear_jobs();
  pool.clear_changed_at();
  pool.clear_changed_by();
  pool.clear_resumed_at();
  if (pool.has_pause()) pool.mutable_pause()->Clear();
  return to_row_bytes(pool);
}

std::string pool_summary(std::string_view value) {
  const auto pool = parse_as<store::Pool>(value);
  return changed_at_text(pool.changed_at()) + (pool.has_pause() ? ", paused" : "");
}

Write copy_pool(std::string_view, std::string_view value) {
  return make_write(Kind::SetPool, parse_as<store::Pool>(value));
}

Result<void> check_pool_users(InvariantCheck& check) {
  std::map<std::string, std::uint64_t> users;
  DK_TRY(
      scan_prefix<store::JobDefinition>(check.reader, "j/", [&](std::string_view, const auto& job) {
        if (!job.pool().empty()) ++users[job.pool()];
        return true;
      }));
  DK_ASSIGN(const auto pools, list_pools(check.reader));
  for (const store::Pool& pool : pools) {
    check.expect_count(users[pool.name()], pool.jobs(), "jobs in pool " + pool.name());
    users.erase(pool.name());
  }
  check.expect(users.empty(), "a pool is in use but does not exist");
  return {};
}

}  // namespace

Subject pools_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_pool, prepare_set_pool>(
          Kind::SetPool, "SetPool", 9, Origin::User,
          [](auto&, auto& c) { return "pool " + go::quote(c.name()) + " saved"; }),
      command_row<apply_delete_pool, prepare_as_sent>(
          Kind::DeletePool, "DeletePool", 9, Origin::User,
          [](auto&, auto& c) { return "pool " + go::quote(c.name()) + " deleted"; }),
      command_row<apply_pause_pool, prepare_pause_pool>(
          Kind::PausePool, "PausePool", kPoolPauseVersion, Origin::User,
          [](auto&, auto& c) {
            return "pool " + go::quote(c.name()) + (c.paused() ? " paused" : " resumed");
          }),
      command_row<apply_end_wait>(Kind::EndWait, "EndWait", 9, Origin::Cluster,
                                  [](auto& teller, auto& c) {
                                    return "waiting run of " + teller.job(c.uid()) +
                                           (c.chosen_node().empty() ? " dropped" : " dispatched");
                                  }),
  };
  subject.rows = {
      {.prefix = kPoolRows,
       .is_readable = is_pool_row,
       .noun = "pool",
       .json_name = "pools",
       .content = pool_content,
       .summary = pool_summary,
       .copy = copy_pool},
  };
  subject.check = check_pool_users;
  subject.merge = carry_over_pool_pauses;
  return subject;
}

}  // namespace dkron::state
