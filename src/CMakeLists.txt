# Each folder is one library (docs/internals/architecture.md).
file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
list(TRANSFORM folders REPLACE "/CMakeLists.txt" "")
# The program comes last, because it needs the list of all libraries.
list(REMOVE_ITEM folders tools/cli)
foreach(folder ${folders} tools/cli)
  add_subdirectory(${folder})
endforeach()
dkron_add_shared_tests()
