dkron_library(store OMIT memory_store.cpp DEPS dkron_base RocksDB::rocksdb)
dkron_library(memory_store SOURCES memory_store.cpp DEPS dkron_store)
dkron_test(store ALONE DEPS dkron_memory_store dkron_store)
