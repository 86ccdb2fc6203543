dkron_library(base
  SOURCES assert.cpp base64.cpp checksum.cpp clock.cpp duration_text.cpp error.cpp file.cpp go_json.cpp go_text.cpp heap.cpp log.cpp open_files.cpp random.cpp saved_text.cpp scratch.cpp
          time_text.cpp time_zone.cpp zone_names.cpp
  DEPS PkgConfig::FMT PkgConfig::XXHASH absl::time Threads::Threads)
dkron_test(base
  SOURCES base64_test.cpp file_test.cpp go_json_test.cpp go_text_test.cpp log_test.cpp saved_text_test.cpp time_test.cpp time_zone_test.cpp
          zone_names_test.cpp
  DEPS dkron_base)
