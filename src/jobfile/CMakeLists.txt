dkron_library(jobfile
  SOURCES definitions.cpp
  DEPS dkron_base dkron_codec dkron_model)
