dkron_library(jobfile
  SOURCES definitions.cpp tree.cpp
  DEPS dkron_base dkron_codec dkron_model)
