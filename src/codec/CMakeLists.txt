dkron_library(codec
  SOURCES compact_json.cpp document.cpp dotenv.cpp json.cpp lzw.cpp msgpack.cpp source_text.cpp toml.cpp yaml.cpp
          yaml_input.cpp
  DEPS dkron_base Boost::json PkgConfig::YAML)
dkron_test(codec
  SOURCES document_test.cpp json_test.cpp lzw_test.cpp msgpack_test.cpp
  DEPS dkron_codec Boost::json)
