dkron_library(state
  SOURCES access_admin.cpp access_rows.cpp apply_access.cpp apply_audit.cpp audit_rows.cpp job_access.cpp
          apply_groups.cpp apply_import.cpp apply_secrets.cpp secret_rows.cpp
          apply_backfill.cpp apply_failures.cpp backfill_plan.cpp backfill_rows.cpp
          applier.cpp apply_admission.cpp apply_calendars.cpp apply_cancel.cpp apply_deleted_runs.cpp
          apply_done.cpp apply_family.cpp apply_jobs.cpp apply_launch.cpp apply_ledger.cpp apply_nodes.cpp
          apply_restore.cpp apply_scheduler.cpp apply_transaction.cpp apply_version.cpp
          calendars.cpp changes.cpp check.cpp
          command_table.cpp command_teller.cpp definition_cache.cpp features.cpp job_index.cpp job_versions.cpp
          filter_sets.cpp job_terms.cpp
          load_index.cpp machine.cpp manifest.cpp name_order.cpp recent_requests.cpp
          restore_step.cpp run_history.cpp scheduler_pause.cpp transaction.cpp views.cpp
  DEPS dkron_auth dkron_model dkron_secrets dkron_store)
dkron_test(state
  SOURCES apply_access_test.cpp apply_groups_test.cpp apply_import_test.cpp apply_secrets_test.cpp
          apply_admission_test.cpp apply_calendars_test.cpp apply_cancel_test.cpp apply_deleted_runs_test.cpp
          apply_done_test.cpp apply_family_test.cpp apply_jobs_test.cpp apply_launch_test.cpp
          apply_ledger_test.cpp apply_nodes_test.cpp apply_restore_test.cpp apply_scheduler_test.cpp
          command_teller_test.cpp determinism_test.cpp filter_sets_test.cpp
          features_test.cpp job_index_test.cpp job_versions_test.cpp machine_test.cpp
          retention_test.cpp snapshot_files_test.cpp transaction_test.cpp views_test.cpp
  DEPS dkron_state dkron_memory_store)
