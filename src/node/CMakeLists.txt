dkron_library(node
  SOURCES disk.cpp journal.cpp kept_outputs.cpp node_runs.cpp output.cpp own_runs.cpp records.cpp
          run_check.cpp run_spans.cpp run_streams.cpp spool_keeper.cpp take_up.cpp
  DEPS dkron_cluster dkron_executor dkron_model dkron_net dkron_process dkron_proto dkron_telemetry)
dkron_test(node
  SOURCES journal_test.cpp kept_outputs_test.cpp node_runs_journal_test.cpp node_runs_test.cpp
          output_test.cpp own_runs_test.cpp returned_output_test.cpp run_secrets_test.cpp spool_keeper_test.cpp
  DEPS dkron_node)
