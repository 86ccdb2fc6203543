dkron_library(base DEPS PkgConfig::FMT PkgConfig::XXHASH absl::time Threads::Threads)
dkron_test(base DEPS dkron_base)
