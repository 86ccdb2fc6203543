dkron_library(archive
  SOURCES compare.cpp meta.cpp new_cluster.cpp pages.cpp read.cpp s3_client.cpp s3_files.cpp sha256.cpp snapshot_destination.cpp snapshot_files.cpp
          tar.cpp verify.cpp write.cpp
  DEPS dkron_config dkron_discovery pugixml::pugixml re2::re2 dkron_raft dkron_state dkron_store Boost::json PkgConfig::LIBARCHIVE PkgConfig::OPENSSL_)
dkron_test(archive
  SOURCES archive_test.cpp s3_test.cpp
  DEPS dkron_archive dkron_memory_store)
