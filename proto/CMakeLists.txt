# The generated code of the files below, without our warnings.
set(GENERATED ${CMAKE_CURRENT_BINARY_DIR})

# dkron_generate(<variable> <path without .proto> <suffix> <arguments of protoc>...): sets the variable
# to the generated source.
function(dkron_generate variable name suffix)
  set(outputs ${GENERATED}/${name}.${suffix}.cc ${GENERATED}/${name}.${suffix}.h)
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN}
            ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto
    DEPENDS ${name}.proto store.proto types/v1/dkron.proto
    VERBATIM)
  set(${variable} ${${variable}} ${outputs} PARENT_SCOPE)
endfunction()

foreach(name outbox findings node_report store security secrets journal reaper cluster health otlp plugin types/v1/dkron types/dkron
             types/v1/pro types/pro migration backfill dispatch trust history restore backup reports needs deadlines outages
             due_index owed alerts)
  dkron_generate(MESSAGES ${name} pb --cpp_out=${GENERATED})
endforeach()
# The messages that no execution needs are cold (see dkron_library), and share one unit. Each generated file has the same
# private names.
set(hot ${MESSAGES})
list(FILTER hot INCLUDE REGEX "/(store|journal|dispatch|v1/dkron)\\.pb\\.cc$|\\.h$")
set(cold ${MESSAGES})
list(REMOVE_ITEM cold ${hot})
set(content "")
foreach(file ${cold})
  file(RELATIVE_PATH path ${GENERATED} ${file})
  string(MAKE_C_IDENTIFIER ${path} suffix)
  foreach(private schemas file_default_instances)
    string(APPEND content "#undef ${private}\n#define ${private} ${private}_${suffix}\n")
  endforeach()
  string(APPEND content "#include \"${path}\"\n")
endforeach()
file(CONFIGURE OUTPUT cold_unit.cpp CONTENT "${content}")
set_source_files_properties(${cold} PROPERTIES HEADER_FILE_ONLY ON)
set_source_files_properties(${GENERATED}/cold_unit.cpp PROPERTIES
  COMPILE_OPTIONS "${DKRON_COLD_OPTIONS}" OBJECT_DEPENDS "${cold}")

add_library(dkron_proto STATIC ${MESSAGES} ${GENERATED}/cold_unit.cpp)
target_include_directories(dkron_proto SYSTEM PUBLIC ${GENERATED})
target_link_libraries(dkron_proto PUBLIC protobuf::libprotobuf)

# The program calls and serves gRPC methods by name. Only a test's stand-in for an old Dkron server needs stubs.
dkron_generate(STUBS types/dkron grpc.pb --grpc_out=${GENERATED} --plugin=protoc-gen-grpc=${DKRON_GRPC_PLUGIN})
add_library(dkron_test_stubs STATIC EXCLUDE_FROM_ALL ${STUBS})
target_link_libraries(dkron_test_stubs PUBLIC dkron_proto gRPC::grpc++ PRIVATE dkron_unoptimised)

# What lint needs in order to parse our sources.
add_custom_target(dkron_generated DEPENDS ${MESSAGES} ${STUBS})
