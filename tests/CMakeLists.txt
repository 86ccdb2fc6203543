add_subdirectory(fuzz)
if(DKRON_SANITIZE STREQUAL "thread")
  add_subdirectory(tsan)
endif()
if(DKRON_BENCH)
  add_subdirectory(bench)
endif()
if(NOT DKRON_TESTS)
  return()
endif()
add_subdirectory(serf_peer)
add_subdirectory(plugins)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Static checks, and the tests of the tools. The labels are explained in docs/internals/testing.md.
set(python Python3::Interpreter -B)
add_test(NAME tidy COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy.py)
add_test(NAME lint COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint/lint.py --changed --build ${CMAKE_BINARY_DIR})
add_test(NAME tools.tidy COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tidy/test_version_floor.py)
add_test(NAME tools.lint COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint/test_lint.py)
add_test(NAME tools.runner COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/runner/test_runner.py)
add_test(NAME tools.check COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/runner/test_check.py)
add_test(NAME tools.shared_objects COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/runner/test_shared_objects.py)
add_test(NAME tools.harness COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/integration/support/test_supervision.py)
set_tests_properties(tidy lint tools.tidy tools.lint tools.check tools.shared_objects PROPERTIES TIMEOUT 1800 LABELS "static;batch")
# These test time limits, so they must not wait for the CPU at the lowest priority.
set_tests_properties(tools.runner tools.harness PROPERTIES TIMEOUT 1800 LABELS static)
dkron_test_inputs(lint NEEDS dkron_generated ui_packages)
dkron_test_inputs(tools.tidy SOURCES tests/tidy)
dkron_test_inputs(tools.lint SOURCES tests/lint)
dkron_test_inputs(tools.runner tools.check SOURCES tests/runner)
dkron_test_inputs(tools.shared_objects SOURCES tests/runner)
dkron_test_inputs(tools.harness SOURCES tests/integration/support/harness.py)
# At the lowest priority, linting many changed files lasts nearly as long as the whole suite.
set_tests_properties(lint PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 3000)

set(programs "DKRON_BINARY=$<TARGET_FILE:dkron>" "DKRON_GOSSIP_PEER=$<TARGET_FILE:dkron_gossip_peer>"
             PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/integration/support)

if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_test(NAME counts COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/bench/count/count.py --check)
  set_tests_properties(counts PROPERTIES
    TIMEOUT 900 SKIP_RETURN_CODE 77 LABELS "integration;measured" ENVIRONMENT "${programs}")
endif()
add_test(NAME tools.count COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/bench/count/test_count.py)
set_tests_properties(tools.count PROPERTIES TIMEOUT 1800 LABELS "static;batch"
  ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/integration/support)
dkron_test_inputs(tools.count SOURCES tests/bench/count)

# dkron_soak_test(<name> <file> [ARGUMENTS ...] [ENVIRONMENT ...]): a test that only ./dev soak runs.
function(dkron_soak_test name file)
  cmake_parse_arguments(ARG "" "" "ARGUMENTS;ENVIRONMENT" ${ARGN})
  file(GLOB script integration/*/test_${file}.py)
  add_test(NAME soak.${name} CONFIGURATIONS soak COMMAND ${python} "${script}" ${ARG_ARGUMENTS})
  set(environment ${programs} TEST_TIMEOUT_S=3600 ${ARG_ENVIRONMENT})
  set_tests_properties(soak.${name} PROPERTIES LABELS soak SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
endfunction()

# dkron_integration_test(<name> TIMEOUT <s> [SMOKE] [MEASURED] [NEEDS <target>...]
#                        [ARGUMENTS ...] [ENVIRONMENT ...] [SOURCES <path>...]):
# runs tests/integration/<subject>/test_<name>.py as "integration.<name>", and with its full sizes and without the
# ARGUMENTS as "soak.<name>". TIMEOUT is the time limit of each case. docs/internals/testing.md explains the rest.
function(dkron_integration_test name)
  cmake_parse_arguments(ARG "SMOKE;MEASURED" "TIMEOUT" "ARGUMENTS;ENVIRONMENT;NEEDS;SOURCES" ${ARGN})
  file(GLOB script ${PROJECT_SOURCE_DIR}/tests/integration/*/test_${name}.py)
  if(NOT script)
    message(FATAL_ERROR "No folder of tests/integration has test_${name}.py")
  endif()
  add_test(NAME integration.${name} COMMAND ${python} ${script} ${ARG_ARGUMENTS})
  set(environment ${programs} TEST_TIMEOUT_S=${ARG_TIMEOUT} ${ARG_ENVIRONMENT})
  string(REGEX REPLACE "^.*/([^/]+)/[^/]+$" "\\1" subject "${script}")
  set(labels integration subject=${subject})
  if(ARG_SMOKE)
    list(APPEND labels smoke)
  endif()
  if(ARG_MEASURED)
    list(APPEND labels measured)
  endif()
  set_tests_properties(integration.${name} PROPERTIES LABELS "${labels}" ENVIRONMENT "${environment}")
  dkron_test_inputs(integration.${name} NEEDS ${ARG_NEEDS} SOURCES ${ARG_SOURCES})

  dkron_soak_test(${name} ${name} ENVIRONMENT ${ARG_ENVIRONMENT})
  set_tests_properties(soak.${name} PROPERTIES RUN_SERIAL ${ARG_MEASURED})
  dkron_test_inputs(soak.${name} NEEDS ${ARG_NEEDS})
endfunction()

dkron_integration_test(jobs TIMEOUT 120 SMOKE
  SOURCES core/state/jobs core/state/definitions core/state/index domain/model roles/api)
dkron_integration_test(golden_rest TIMEOUT 300
  SOURCES domain/model roles/api lib/net/http tests/golden/rest tests/golden/executions)
dkron_integration_test(round_trip TIMEOUT 120
  SOURCES core/state domain/model lib/codec roles/api/jobs)
dkron_integration_test(clients TIMEOUT 180 SOURCES roles/api lib/net/http)
dkron_integration_test(runs TIMEOUT 180 SMOKE
  SOURCES core/state core/runner roles/node roles/leader extensions/executor/shell lib/process)
dkron_integration_test(live_runs TIMEOUT 180
  SOURCES core/state/runs roles/api/runs roles/node roles/leader extensions/executor/shell)
dkron_integration_test(retries TIMEOUT 180 SOURCES core/state/runs core/runner roles/leader)
dkron_integration_test(news TIMEOUT 240
  SOURCES extensions/notify extensions/processor roles/leader/notifications core/state/outbox)
dkron_integration_test(calendars TIMEOUT 180
  SOURCES core/state/calendars domain/model/calendars core/scheduler roles/api/calendars tools/cli/calendars)
dkron_integration_test(manual TIMEOUT 180
  SOURCES roles/api/pages docs ui/manual ui/pack.mjs CHANGELOG.md)
dkron_integration_test(traces TIMEOUT 120 SOURCES lib/telemetry agent/metrics)
dkron_integration_test(recurrence TIMEOUT 180
  SOURCES domain/model/calendars tests/integration/calendars/recurrence_oracle.py)
dkron_integration_test(apply_connections TIMEOUT 120 SOURCES tools/cli/jobs)
dkron_integration_test(job_files TIMEOUT 180
  SOURCES tools/jobfile tools/cli/jobs core/state/definitions docs/reference/job-file.schema.json
  tests/integration/jobs/job_files_oracle.py)
dkron_integration_test(job_convert TIMEOUT 180 SOURCES tools/jobfile tools/cli/jobs lib/cron)
dkron_integration_test(job_create TIMEOUT 180 SOURCES tools/jobfile tools/cli/jobs)
dkron_integration_test(safe_defaults TIMEOUT 180 SOURCES tools/jobfile tools/cli/jobs lib/cron)
dkron_integration_test(job_defaults TIMEOUT 180
  SOURCES domain/model/jobs core/needs extensions/executor roles/leader/jobs tools/jobfile tools/cli/jobs)
dkron_integration_test(demo TIMEOUT 300 SOURCES tools/cli/demo examples/jobs)
dkron_integration_test(timers TIMEOUT 120
  SOURCES core/scheduler core/runner/expiry core/state/jobs domain/model/jobs)
dkron_integration_test(many_timers TIMEOUT 400
  SOURCES core/scheduler core/state/index core/runner/due)
dkron_integration_test(bulk TIMEOUT 180 SOURCES roles/api/jobs core/state/index)
dkron_integration_test(pool_access TIMEOUT 120
  SOURCES core/state/pools roles/api/pools tools/cli/pools)
dkron_integration_test(notify_commands TIMEOUT 180 SOURCES core/state/outbox roles/api/outbox)
dkron_integration_test(cluster_alerts TIMEOUT 400 ARGUMENTS Findings Heartbeat
  SOURCES coordination/cluster/alerts coordination/cluster/health agent/health)
dkron_integration_test(durable_alerts TIMEOUT 500
  SOURCES core/state/outbox roles/leader/notifications)
dkron_integration_test(dry_run TIMEOUT 120
  SOURCES roles/api tools/jobfile docs/operations/teams.md)
dkron_integration_test(surprises TIMEOUT 180
  SOURCES domain/model/jobs roles/api/jobs core/needs lib/cron)
dkron_integration_test(services TIMEOUT 120
  SOURCES extensions/notify extensions/processor extensions/executor/http lib/net
  tests/integration/support/smtp_server.py)
dkron_integration_test(pro_processors TIMEOUT 120
  SOURCES extensions/processor tests/integration/support/smtp_server.py)
dkron_integration_test(plugins TIMEOUT 180 NEEDS dkron_test_plugins
  ENVIRONMENT DKRON_TEST_PLUGINS=${CMAKE_CURRENT_BINARY_DIR}/plugins
  SOURCES extensions/plugin agent/plugins tests/plugins examples/plugins)
dkron_integration_test(grpc_executor TIMEOUT 180 NEEDS dkron_test_plugins
  ENVIRONMENT DKRON_TEST_PLUGINS=${CMAKE_CURRENT_BINARY_DIR}/plugins
  SOURCES extensions/executor/grpc tests/plugins tests/integration/support/grpc_server.go)
dkron_integration_test(files TIMEOUT 180
  SOURCES domain/config lib/codec tools/jobfile roles/api/backup)
dkron_integration_test(mistakes TIMEOUT 180 SOURCES coordination/recover agent/recovery)
dkron_integration_test(ledger TIMEOUT 180 SMOKE
  SOURCES core/state core/runner core/scheduler roles/api/history)
dkron_integration_test(backfill TIMEOUT 180
  SOURCES core/state/backfill roles/api/backfill tools/cli/backfill)
dkron_integration_test(daily_commands TIMEOUT 120 SMOKE
  SOURCES core/state/history roles/api/history tools/cli/history tools/cli/jobs)
dkron_integration_test(burst TIMEOUT 180 SOURCES core/runner/due core/runner/slots)
dkron_integration_test(overload TIMEOUT 180 SOURCES core/runner/due core/runner/slots)
dkron_integration_test(pools TIMEOUT 180 SOURCES core/state/pools core/runner/slots)
dkron_integration_test(starting TIMEOUT 180
  SOURCES core/state core/runner roles/api/runs roles/api/warnings.cpp)
dkron_integration_test(pool_pause TIMEOUT 120
  SOURCES core/state/pools roles/api/pools tools/cli/pools)
dkron_integration_test(cancel_many TIMEOUT 180 SOURCES core/state/runs roles/api/runs)
dkron_integration_test(returning_agent TIMEOUT 120
  SOURCES core/state/nodes core/state/reports roles/node roles/leader)
dkron_integration_test(wrong_clock TIMEOUT 180
  SOURCES core/scheduler core/runner/due tests/integration/support/clock_ahead.c)
dkron_integration_test(life TIMEOUT 180 SMOKE SOURCES agent domain/config roles/server)
dkron_integration_test(interruption TIMEOUT 180 SOURCES roles/node lib/process)
dkron_integration_test(processes TIMEOUT 180
  SOURCES roles/node lib/process extensions/executor/shell)
dkron_integration_test(members TIMEOUT 120 SOURCES coordination/gossip coordination/cluster)
dkron_integration_test(cloud_join TIMEOUT 180 SOURCES extensions/discovery lib/cloud)
dkron_integration_test(original_settings TIMEOUT 120 SOURCES domain/config agent)
dkron_integration_test(completion TIMEOUT 60 SOURCES tools/cli)
dkron_integration_test(conventions TIMEOUT 300 SOURCES tools/cli docs README.md tests/docs/links.py)
dkron_integration_test(output TIMEOUT 180 SOURCES tools/cli)
dkron_integration_test(help_examples TIMEOUT 400
  SOURCES tools/cli/help tools/cli/conventions tools/cli/demo)
dkron_integration_test(golden_cli TIMEOUT 180 SOURCES tools/cli domain/config tests/golden/cli)
dkron_integration_test(golden_grpc TIMEOUT 180
  SOURCES coordination/rpc roles/server tests/golden/grpc)
dkron_integration_test(golden_metrics TIMEOUT 180
  SOURCES lib/telemetry agent/metrics tests/golden/metrics)
dkron_integration_test(metrics TIMEOUT 180 SOURCES lib/telemetry agent/metrics)
dkron_integration_test(job_metrics TIMEOUT 120 SOURCES agent/metrics)
dkron_integration_test(monitoring TIMEOUT 180
  SOURCES agent/metrics deploy/monitoring docs/operations/prometheus.md docs/reference/alert-rules.md)
dkron_integration_test(openapi TIMEOUT 120 SOURCES roles/api ui/lint-openapi.mjs)
dkron_integration_test(keys TIMEOUT 180 SOURCES coordination/gossip tools/cli/cluster)
dkron_integration_test(cluster TIMEOUT 400
  SOURCES coordination/cluster coordination/rpc storage/raft roles/server)
dkron_integration_test(cluster_version TIMEOUT 180 SOURCES core/state roles/server)
dkron_integration_test(operators TIMEOUT 400
  SOURCES coordination/cluster storage/raft tools/cli/cluster)
dkron_integration_test(tls TIMEOUT 120 SOURCES lib/net coordination/rpc agent/credentials)
dkron_integration_test(damage TIMEOUT 300 SOURCES storage coordination/recover)
dkron_integration_test(migration TIMEOUT 240 SOURCES tools/migrate tools/cli/jobs)
dkron_integration_test(dkron4_data TIMEOUT 120 SOURCES tools/dkron4 tools/migrate)
dkron_integration_test(recovery TIMEOUT 600
  SOURCES coordination/recover agent/recovery tests/golden/recovery)
dkron_integration_test(online_recovery TIMEOUT 400 SOURCES coordination/recover agent/recovery)
dkron_integration_test(settled_work TIMEOUT 300
  SOURCES core/state/reports core/state/owed core/state/pipelines coordination/recover)
dkron_integration_test(doubt TIMEOUT 300
  SOURCES core/state/start core/state/reports core/state/owed coordination/recover roles/leader)
dkron_integration_test(restore_location TIMEOUT 120 SOURCES core/archive tools/cli/backup)
dkron_integration_test(partial_restore TIMEOUT 300
  SOURCES core/state/backup roles/api/backup tools/cli/backup)
dkron_integration_test(newer_backup TIMEOUT 300
  SOURCES core/archive/continuous coordination/recover)
dkron_integration_test(stored_objects TIMEOUT 300
  SOURCES core/state core/archive coordination/recover)
dkron_integration_test(recovery_kill TIMEOUT 400 SOURCES coordination/recover storage)
dkron_integration_test(lost_runs TIMEOUT 120
  SOURCES core/state/reports roles/node coordination/recover)
dkron_integration_test(guarantee TIMEOUT 180
  SOURCES core/state/reports core/state/start roles/node)
dkron_integration_test(drills TIMEOUT 400 SOURCES coordination/recover tests/golden/recovery)
dkron_integration_test(guide TIMEOUT 120
  SOURCES coordination/recover tools/cli/cluster docs/operations)
dkron_integration_test(open_runs TIMEOUT 400 MEASURED)
dkron_integration_test(snapshot TIMEOUT 300
  SOURCES core/archive agent/backup roles/api/backup tools/cli/backup storage/store)
dkron_integration_test(backup_copies TIMEOUT 300
  SOURCES core/archive core/state/backup agent/backup)
dkron_integration_test(backup_drill TIMEOUT 300
  SOURCES core/archive agent/backup tools/cli/backup tests/integration/backup/chains)
dkron_integration_test(continuous TIMEOUT 300
  SOURCES core/archive core/state/backup agent/backup tests/integration/backup/chains)
dkron_integration_test(disk TIMEOUT 180 SOURCES storage)
dkron_integration_test(systemd TIMEOUT 180 SOURCES agent packaging/dkron.service)
dkron_integration_test(directories TIMEOUT 180 SOURCES agent/directories lib/process)
dkron_integration_test(hosts TIMEOUT 180 SOURCES storage/raft roles/node)
dkron_integration_test(partition TIMEOUT 600 SOURCES storage/raft coordination/rpc)
dkron_integration_test(replication TIMEOUT 300 SOURCES storage/raft)
dkron_integration_test(default_addresses TIMEOUT 120 SOURCES tools/cli)
dkron_integration_test(split_sites TIMEOUT 300
  SOURCES coordination/cluster/regions tools/cli/regions)
dkron_integration_test(meeting TIMEOUT 600 SOURCES agent/recovery coordination/recover)
dkron_integration_test(failover TIMEOUT 400 ARGUMENTS --rounds 4 SMOKE
  SOURCES core/state core/runner roles/leader storage/raft)
dkron_integration_test(life_kill TIMEOUT 600 ARGUMENTS --rounds 12 SOURCES roles/node lib/process)
dkron_integration_test(outage TIMEOUT 900 ARGUMENTS --rounds 1 SOURCES coordination/recover)
dkron_integration_test(kill TIMEOUT 600 ARGUMENTS --rounds 6 SOURCES storage core/state/runs)
dkron_integration_test(packaging_scripts TIMEOUT 60 SOURCES packaging dev domain/config)
dkron_integration_test(doors TIMEOUT 120
  SOURCES agent domain/config packaging Containerfile deploy/compose.yaml)
set_tests_properties(integration.disk integration.partition integration.meeting integration.packaging_scripts
                     integration.replication integration.default_addresses integration.split_sites
                     integration.doors PROPERTIES SKIP_RETURN_CODE 77)
dkron_integration_test(serf_peer TIMEOUT 300 NEEDS dkron_gossip_peer ENVIRONMENT TEST_WORKERS=16
  SOURCES coordination/gossip tests/serf_peer tests/golden/gossip)
dkron_integration_test(dkron4_agents TIMEOUT 180 SOURCES core/needs coordination/rpc)
dkron_integration_test(replacing TIMEOUT 300 SOURCES coordination/cluster)
dkron_integration_test(arguments TIMEOUT 120 SOURCES tools/cli)
dkron_integration_test(api_commands TIMEOUT 120 SOURCES tools/cli/cluster roles/api/cluster)
dkron_integration_test(pause_and_drain TIMEOUT 120
  SOURCES core/state/cluster core/state/nodes roles/api/nodes)
dkron_integration_test(access TIMEOUT 180 SMOKE
  SOURCES domain/auth core/state/access roles/api/access tools/cli/access)
dkron_integration_test(setup_mistakes TIMEOUT 120
  SOURCES coordination/trust agent/credentials tools/cli/setup)
dkron_integration_test(access_matrix TIMEOUT 400
  SOURCES domain/auth roles/api/access coordination/rpc)
dkron_integration_test(init TIMEOUT 180
  SOURCES tools/cli/setup coordination/trust packaging/dkron.yml)
dkron_integration_test(joining TIMEOUT 240
  SOURCES tools/cli/setup coordination/trust agent/credentials)
dkron_integration_test(renewal TIMEOUT 400 SOURCES coordination/trust agent/credentials)
dkron_integration_test(managed_recovery TIMEOUT 300 SOURCES coordination/trust agent/recovery)
dkron_integration_test(regions TIMEOUT 300
  SOURCES coordination/cluster/regions core/state/cluster tools/cli/regions)
dkron_integration_test(witness TIMEOUT 240 SOURCES coordination/cluster/sites)
dkron_integration_test(safe_access TIMEOUT 120
  SOURCES domain/auth domain/model/credentials core/state/access tools/cli/access)
dkron_integration_test(guards TIMEOUT 180 SOURCES domain/auth roles/api/access)
dkron_integration_test(health TIMEOUT 180 SOURCES coordination/cluster/health agent/health)
dkron_integration_test(attention TIMEOUT 120
  SOURCES roles/api/attention coordination/cluster/outages core/state/cluster)
dkron_integration_test(owed TIMEOUT 120
  SOURCES core/state/owed core/runner/owed roles/api/owed roles/api/attention tools/cli/owed)
dkron_integration_test(owed_repairs TIMEOUT 120
  SOURCES core/state/owed core/state/pipelines roles/api/pipelines roles/api/attention)
dkron_integration_test(status TIMEOUT 120 SMOKE
  SOURCES coordination/cluster/health agent/health roles/api/cluster tools/cli/cluster)
dkron_integration_test(simulate TIMEOUT 120 SOURCES tools/simulate core/scheduler)
dkron_integration_test(secrets TIMEOUT 120
  SOURCES domain/secrets core/state/secrets roles/api/secrets tools/cli/secrets)
dkron_integration_test(pipelines TIMEOUT 120 SMOKE
  SOURCES core/state/pipelines roles/api/pipelines tools/cli/runs)
dkron_integration_test(pipeline_commands TIMEOUT 120
  SOURCES core/state/pipelines roles/api/pipelines tools/cli/runs)
dkron_integration_test(repairs TIMEOUT 180
  SOURCES core/state/pipelines roles/api/pipelines roles/api/backfill tools/cli/history)
dkron_integration_test(job_status TIMEOUT 120 SOURCES tools/cli/jobs roles/api/jobs)
dkron_integration_test(run_ids TIMEOUT 120 SOURCES tools/cli/conventions roles/api/runs)
dkron_integration_test(queued_runs TIMEOUT 180
  SOURCES core/runner core/state/pipelines core/state/start roles/api/history roles/leader)
dkron_integration_test(key_order TIMEOUT 120 SOURCES core/runner)
dkron_integration_test(values TIMEOUT 120
  SOURCES core/state/pipelines core/state/runs roles/node extensions/executor)
dkron_integration_test(step_attention TIMEOUT 120
  SOURCES core/state/pipelines roles/api/attention roles/api/jobs)
dkron_integration_test(needs TIMEOUT 180 SOURCES core/state/needs core/state/start)
dkron_integration_test(finish_by TIMEOUT 180 SOURCES core/state/deadlines core/runner/deadlines)
dkron_integration_test(alerts TIMEOUT 120 SMOKE
  SOURCES extensions/notify core/state/outbox roles/leader/notifications)
dkron_integration_test(messages TIMEOUT 180 SOURCES extensions/notify roles/leader/notifications)
dkron_integration_test(holds TIMEOUT 120
  SOURCES core/state/start core/state/jobs roles/api/attention roles/api/jobs)
dkron_integration_test(catch_up TIMEOUT 120
  SOURCES core/state/backfill core/state/history roles/api/backfill tools/cli/backfill)
dkron_integration_test(unstarted_runs TIMEOUT 120
  SOURCES core/state/runs core/state/start core/state/history core/runner)
dkron_integration_test(brokers TIMEOUT 300
  SOURCES extensions/executor/nats extensions/executor/rabbitmq)
dkron_integration_test(pubsub TIMEOUT 180 SOURCES extensions/executor/pubsub lib/cloud)
dkron_integration_test(incidents TIMEOUT 400
  SOURCES roles/leader/incidents roles/api/alerts core/state/alerts domain/alerts agent/health)
dkron_integration_test(destination_access TIMEOUT 180 SOURCES roles/api/alerts domain/alerts)
dkron_integration_test(receivers TIMEOUT 180 SOURCES extensions/notify domain/alerts)
dkron_integration_test(http_receivers TIMEOUT 180
  SOURCES extensions/executor/http extensions/notify lib/net)
dkron_integration_test(node_load TIMEOUT 180
  SOURCES core/runner/slots core/state/nodes roles/api/nodes)
dkron_integration_test(raft_stalls TIMEOUT 600 MEASURED)
dkron_integration_test(stalls TIMEOUT 400 MEASURED)

# In parts, because a job's ledger keeps 1,000 rows and the tests need to see them all.
foreach(part RANGE 1 5)
  dkron_soak_test(kill.${part} kill ARGUMENTS --rounds 200)
  dkron_soak_test(failover.${part} failover ARGUMENTS --rounds 100)
  dkron_soak_test(life_kill.${part} life_kill ARGUMENTS --rounds 200)
  dkron_soak_test(mixed.${part} mixed)
  dkron_soak_test(outage.${part} outage ARGUMENTS --rounds 40)
endforeach()
foreach(part RANGE 1 20)
  dkron_soak_test(owed.${part} owed_operator)
endforeach()
dkron_soak_test(recovery_operator recovery_operator)
dkron_soak_test(recovery_kill.all recovery_kill ARGUMENTS --all)
dkron_soak_test(starts cluster ARGUMENTS BringUp.test_starting_at_the_same_moment_forms_one_cluster_again_and_again
                ENVIRONMENT ROUNDS=100)
dkron_soak_test(partition.chance partition ARGUMENTS --rounds 50 Chance)
dkron_soak_test(replication.cuts replication ARGUMENTS --rounds 30 Replication)
dkron_soak_test(meeting.rounds meeting ARGUMENTS --rounds 50 Meetings.test_one_history_goes_on)
foreach(gossip plain encrypted)
  dkron_soak_test(serf_peer.${gossip} serf_peer ENVIRONMENT DKRON_GOSSIP=${gossip} TEST_WORKERS=16)
  dkron_test_inputs(soak.serf_peer.${gossip} NEEDS dkron_gossip_peer)
endforeach()
dkron_soak_test(slow_clients slow_clients)
dkron_soak_test(sites.rates site_costs ARGUMENTS Rates ENVIRONMENT ROUNDS=5)
dkron_soak_test(sites.lag site_costs ARGUMENTS Lag ENVIRONMENT ROUNDS=6)
dkron_soak_test(sites.switches site_faults ARGUMENTS Switches ENVIRONMENT ROUNDS=100)
dkron_soak_test(sites.losses site_faults ARGUMENTS Losses ENVIRONMENT ROUNDS=50)
dkron_soak_test(sites.failover.losses site_failover ARGUMENTS Losses ENVIRONMENT ROUNDS=50)
dkron_soak_test(sites.failover.cuts site_failover ARGUMENTS OneWayCuts ENVIRONMENT ROUNDS=20)
set_tests_properties(soak.sites.rates soak.sites.lag soak.sites.switches soak.sites.losses
  soak.sites.failover.losses soak.sites.failover.cuts PROPERTIES RUN_SERIAL TRUE)
dkron_soak_test(removals removals ENVIRONMENT ROUNDS=20)
dkron_soak_test(portable portable)
dkron_soak_test(image image)  # Also needs buildah and podman.
set_tests_properties(soak.starts soak.serf_peer soak.serf_peer.plain soak.serf_peer.encrypted soak.slow_clients
  soak.image PROPERTIES RUN_SERIAL TRUE)
foreach(name backup helm kubernetes)
  add_test(NAME soak.${name} CONFIGURATIONS soak
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peers/run ${CMAKE_CURRENT_SOURCE_DIR}/peers/soak_${name}.py)
endforeach()
set_tests_properties(soak.backup soak.helm soak.kubernetes PROPERTIES
  LABELS soak RUN_SERIAL TRUE ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>;TEST_TIMEOUT_S=3600;TEST_WORKERS=2")
add_test(NAME soak.sim CONFIGURATIONS soak COMMAND dkron_sim --all --seconds=3600)
set_tests_properties(soak.sim PROPERTIES TIMEOUT 7200 LABELS "soak;sim;batch")
dkron_test_inputs(soak.sim NEEDS dkron_sim)

add_subdirectory(sim)
add_subdirectory(checker)
add_subdirectory(gossip_sim)
add_subdirectory(upgrade)
add_subdirectory(docs)
