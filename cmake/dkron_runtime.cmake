# The compiler's runtime libraries, which are newer than those of the systems that dkron runs on. The programs load them
# from a directory that holds nothing else, and the packages bring them along. Linked statically, libstdc++ would be
# loaded a second time by Debian's C++ libraries.
set(DKRON_RUNTIME_DIRECTORY ${CMAKE_BINARY_DIR}/runtime)
set(DKRON_RUNTIME_LIBRARIES "")
file(MAKE_DIRECTORY ${DKRON_RUNTIME_DIRECTORY})
find_program(DKRON_PATCHELF patchelf REQUIRED)
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
# By the name that the linker looks for: the system's own library may come first under the name that is loaded.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=libstdc++.so
  OUTPUT_VARIABLE linked OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(NOT IS_ABSOLUTE "${linked}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} cannot find its libstdc++")
endif()
file(REAL_PATH ${linked} linked)
foreach(name libstdc++.so.6 libgcc_s.so.1)
  cmake_path(REPLACE_FILENAME linked ${name} OUTPUT_VARIABLE library)
  set(copy ${DKRON_RUNTIME_DIRECTORY}/${name})
  execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${copy}.new ${library} COMMAND_ERROR_IS_FATAL ANY)
  # A search path that is relative to the compiler would lead out of the packages.
  execute_process(COMMAND ${DKRON_PATCHELF} --remove-rpath ${copy}.new COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${copy}.new ${copy})
  list(APPEND DKRON_RUNTIME_LIBRARIES ${copy})
endforeach()
# Not CMAKE_BUILD_RPATH, which CMake pads with empty entries. The loader takes those for the working directory.
set(CMAKE_SKIP_RPATH ON)
add_link_options(LINKER:--enable-new-dtags LINKER:-rpath,${DKRON_RUNTIME_DIRECTORY})
