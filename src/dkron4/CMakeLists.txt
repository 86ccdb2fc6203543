dkron_library(dkron4
  SOURCES bolt_file.cpp data_directory.cpp raft_directory.cpp results.cpp stored_job.cpp
  DEPS dkron_base dkron_codec dkron_model dkron_proto Boost::json)
dkron_test(dkron4 SOURCES results_test.cpp stored_job_test.cpp DEPS dkron_dkron4)
