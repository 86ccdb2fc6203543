dkron_library(state UNITS jobs owed runs start
  COLD_FOLDERS access alerts backfill backup nodes reports secrets
  DEPS dkron_alerts dkron_auth dkron_model dkron_secrets dkron_store)
dkron_test(state DEPS dkron_state dkron_memory_store
  DATA docs/reference/scheduling-rules.md docs/reference/waiting-rules.md ui/src/lib/reason-table.ts)
