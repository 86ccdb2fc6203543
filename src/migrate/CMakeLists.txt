dkron_library(migrate
  SOURCES check.cpp cutover.cpp handover.cpp history.cpp job_trees.cpp marks.cpp rest_cluster.cpp
          rollback.cpp source_address.cpp
  DEPS dkron_base dkron_codec dkron_model dkron_net)
dkron_test(migrate SOURCES check_test.cpp handover_test.cpp rest_cluster_test.cpp DEPS dkron_migrate)
