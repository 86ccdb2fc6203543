dkron_library(jobfile
  SOURCES canonical.cpp check.cpp definitions.cpp diff.cpp job_graph.cpp plan.cpp schema_file.S tree.cpp
          convert/conversion.cpp convert/cron_jobs.cpp convert/cron_times.cpp convert/crontab.cpp
          convert/on_calendar.cpp convert/service_command.cpp convert/systemd.cpp convert/times.cpp
          convert/unit_loader.cpp convert/unit_syntax.cpp
  DEPS dkron_base dkron_codec dkron_executor dkron_model)
set_source_files_properties(schema_file.S PROPERTIES
  COMPILE_OPTIONS "-I${PROJECT_SOURCE_DIR}/docs/reference"
  OBJECT_DEPENDS "${PROJECT_SOURCE_DIR}/docs/reference/job-file.schema.json")
dkron_test(jobfile
  SOURCES canonical_test.cpp definitions_test.cpp plan_test.cpp convert/conversion_test.cpp
  DEPS dkron_jobfile)
