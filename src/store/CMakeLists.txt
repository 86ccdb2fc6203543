dkron_library(store
  SOURCES generations.cpp keys.cpp kind_partitioner.cpp offline.cpp overlay.cpp rebuild.cpp rocks_reads.cpp
          row_bytes.cpp row_cache.cpp store.cpp
  DEPS dkron_base RocksDB::rocksdb)
dkron_library(memory_store SOURCES memory_store.cpp DEPS dkron_store)
dkron_test(store
  SOURCES generations_test.cpp keys_test.cpp large_store_test.cpp row_cache_test.cpp store_test.cpp store_test_main.cpp
  DEPS dkron_memory_store dkron_store)
