# The Debian package: `./dev package`.
install(TARGETS dkron RUNTIME DESTINATION bin)
install(FILES ${DKRON_RUNTIME_LIBRARIES} DESTINATION lib/dkron)
install(CODE [[
  execute_process(COMMAND patchelf --set-rpath "${CMAKE_INSTALL_PREFIX}/lib/dkron"
                          "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/bin/dkron" COMMAND_ERROR_IS_FATAL ANY)
]])
install(FILES dkron.service dkron-jobs.service DESTINATION lib/systemd/system)
install(FILES dkron.yml DESTINATION share/dkron)
install(PROGRAMS package-hook DESTINATION share/dkron)
install(DIRECTORY DESTINATION /etc/dkron)
set(CPACK_PACKAGE_CONTACT "the dkron authors <dkron@example.invalid>")
string(TIMESTAMP build_date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(debian/changelog.in changelog @ONLY)
install(FILES debian/copyright ${CMAKE_CURRENT_BINARY_DIR}/changelog DESTINATION share/doc/dkron)
install(FILES ${PROJECT_SOURCE_DIR}/CHANGELOG.md DESTINATION share/doc/dkron RENAME NEWS)
install(DIRECTORY ${DKRON_MANUAL}/ DESTINATION share/doc/dkron/html)
install(CODE "set(program \"$<TARGET_FILE:dkron>\")\nset(root \"${PROJECT_SOURCE_DIR}\")")
install(CODE [[
  set(share "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share")
  execute_process(COMMAND python3 -B "${root}/packaging/documents.py" "${program}" "${share}" COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND gzip -9nf "${share}/doc/dkron/NEWS" "${share}/doc/dkron/changelog" COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND chmod -R u=rwX,go=rX "${share}/doc/dkron" "${share}/man" "${share}/bash-completion"
                          "${share}/fish" "${share}/zsh" COMMAND_ERROR_IS_FATAL ANY)
]])

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME dkron)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "distributed, fault-tolerant job scheduler")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "dkron runs jobs on a schedule across a cluster of machines. If the leader
fails, another server takes over, and no attempt is started twice.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
# Without the epoch: apt takes a file with a colon in its name for none, and installs nothing.
execute_process(COMMAND dpkg --print-architecture OUTPUT_VARIABLE debian_architecture OUTPUT_STRIP_TRAILING_WHITESPACE)
if(CMAKE_CROSSCOMPILING)
  set(debian_architecture ${CPACK_DEBIAN_PACKAGE_ARCHITECTURE})
endif()
set(CPACK_DEBIAN_FILE_NAME "dkron_${PROJECT_VERSION}_${debian_architecture}.deb")
# Above the versions of the original, which has a package of the same name.
set(CPACK_DEBIAN_PACKAGE_EPOCH 1)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS tzdata)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst ${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
