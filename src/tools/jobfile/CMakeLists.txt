dkron_library(jobfile COLD DEPS dkron_base dkron_codec dkron_executor dkron_model)
target_sources(dkron_jobfile PRIVATE schema_file.S)
set_source_files_properties(schema_file.S PROPERTIES
  COMPILE_OPTIONS "-I${PROJECT_SOURCE_DIR}/docs/reference"
  OBJECT_DEPENDS "${PROJECT_SOURCE_DIR}/docs/reference/job-file.schema.json")
dkron_test(jobfile DEPS dkron_jobfile)
