# The generated code of the files below, without our warnings. dkron_proto is what the model needs,
# dkron_services what speaks gRPC.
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

foreach(name store security secrets journal reaper cluster health otlp plugin types/v1/dkron types/dkron
             types/v1/pro types/pro migration backfill dispatch)
  dkron_generate(MESSAGES ${name} pb --cpp_out=${GENERATED})
endforeach()
add_library(dkron_proto STATIC ${MESSAGES})
target_include_directories(dkron_proto SYSTEM PUBLIC ${GENERATED})
target_link_libraries(dkron_proto PUBLIC protobuf::libprotobuf)

foreach(name cluster types/v1/dkron types/dkron types/v1/pro types/pro)
  dkron_generate(SERVICES ${name} grpc.pb --grpc_out=${GENERATED}
                 --plugin=protoc-gen-grpc=${DKRON_GRPC_PLUGIN})
endforeach()
add_library(dkron_services STATIC ${SERVICES})
target_link_libraries(dkron_services PUBLIC dkron_proto gRPC::grpc++)
# What lint needs in order to parse our sources.
add_custom_target(dkron_generated DEPENDS ${MESSAGES} ${SERVICES})
# Generated files have the same private names.
set_target_properties(dkron_proto dkron_services PROPERTIES UNITY_BUILD OFF)
