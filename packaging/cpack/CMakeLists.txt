# Makes a deb or an rpm of a finished binary. It is a project of its own, so that packaging needs no compiler and no libraries.
# scripts/dist.sh configures it and runs cpack.
cmake_minimum_required(VERSION 4.4)
set(KZ_BINARY "" CACHE FILEPATH "The binary to package")
set(KZ_VERSION "" CACHE STRING "Its version")
set(KZ_MACHINE "" CACHE STRING "Its processor, as `uname -m` prints it")
set(KZ_DOCS "" CACHE PATH "A directory with additional files for /usr/share/doc/kz")
set(KZ_FORMAT DEB CACHE STRING "DEB or RPM")
set(KZ_RELEASE 1 CACHE STRING "The revision of the package")
set(KZ_MAINTAINER "" CACHE STRING "NAME <ADDRESS>")
project(kz VERSION ${KZ_VERSION} LANGUAGES NONE)

set(CMAKE_INSTALL_LIBDIR lib)  # unused, but GNUInstallDirs cannot find it without a compiler
include(GNUInstallDirs)
install(PROGRAMS ${KZ_BINARY} TYPE BIN RENAME kz)
install(DIRECTORY ../etc/ DESTINATION /etc/kz)
install(DIRECTORY ${KZ_DOCS}/ TYPE DOC)
add_subdirectory(.. common)

set(CPACK_GENERATOR ${KZ_FORMAT})
set(CPACK_SET_DESTDIR ON)  # the units then name /usr/bin/kz, not the staging directory
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_CONTACT ${KZ_MAINTAINER})
set(CPACK_PACKAGE_VENDOR "The kz authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "ZooKeeper and Kafka servers and tools in one binary")
set(description "kz is a ZooKeeper server, a Kafka broker for ZooKeeper mode, the command-line
tools of both, and a web console. It is compatible with Apache's programs on
the wire, on disk and in configuration, and it needs no Java.

The services kz-zookeeper, kz-kafka and kz-ui do not run until you enable them.")

if(KZ_FORMAT STREQUAL DEB)
  install(FILES deb/lintian-overrides DESTINATION share/lintian/overrides RENAME kz)
  install(FILES deb/needrestart.conf DESTINATION /etc/needrestart/conf.d RENAME kz.conf)
  string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)  # honors SOURCE_DATE_EPOCH
  configure_file(deb/changelog.in changelog.Debian @ONLY)
  install(FILES deb/copyright ${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian TYPE DOC)

  set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
  if(KZ_MACHINE STREQUAL aarch64)  # the default is this system's architecture
    set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE arm64)
  endif()
  set(CPACK_DEBIAN_PACKAGE_RELEASE ${KZ_RELEASE})
  set(CPACK_DEBIAN_PACKAGE_DESCRIPTION ${description})
  set(CPACK_DEBIAN_COMPRESSION_TYPE gzip)
  set(CPACK_DEBIAN_PACKAGE_SECTION net)
  set(CPACK_DEBIAN_PACKAGE_DEPENDS adduser)
  set(CPACK_DEBIAN_PACKAGE_SUGGESTS "bash-completion, ca-certificates")
  set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA conffiles postinst prerm postrm)
  list(TRANSFORM CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/deb/)
  set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
  # The release binary is static. Any other needs its libraries.
  execute_process(COMMAND readelf --dynamic ${KZ_BINARY} OUTPUT_VARIABLE dynamic_section ERROR_QUIET)
  if(dynamic_section MATCHES NEEDED)
    set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  endif()
else()
  set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
  set(CPACK_RPM_PACKAGE_ARCHITECTURE ${KZ_MACHINE})
  set(CPACK_RPM_PACKAGE_RELEASE ${KZ_RELEASE})
  set(CPACK_RPM_PACKAGE_DESCRIPTION ${description})
  set(CPACK_RPM_PACKAGE_LICENSE Apache-2.0)
  set(CPACK_RPM_PACKAGE_GROUP "System Environment/Daemons")
  set(CPACK_RPM_PACKAGE_RELOCATABLE OFF)
  set(CPACK_PACKAGE_RELOCATABLE OFF)
  set(CPACK_RPM_PACKAGE_REQUIRES_PRE "/usr/sbin/groupadd, /usr/sbin/useradd")
  set(CPACK_RPM_PRE_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/pre)
  set(CPACK_RPM_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/post)
  set(CPACK_RPM_PRE_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/preun)
  set(CPACK_RPM_POST_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/postun)
  file(GLOB configuration RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/../etc ../etc/*)
  list(TRANSFORM configuration PREPEND "%config(noreplace) /etc/kz/")
  file(STRINGS ../script-names.txt scripts)  # users edit them too
  list(TRANSFORM scripts PREPEND "%config(noreplace) /usr/bin/")
  set(CPACK_RPM_USER_FILELIST "%dir %attr(0750,root,_kz) /etc/kz" ${configuration} ${scripts})
  # Other packages own these directories.
  set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION /usr/lib/systemd /usr/lib/systemd/system /usr/lib/sysusers.d /usr/share/man
    /usr/share/man/man1)
  # Package the files as they are, and make the package depend only on them and on SOURCE_DATE_EPOCH.
  set(CPACK_RPM_SPEC_MORE_DEFINE "%define __os_install_post %{nil}
%define _binary_payload w6.gzdio
%define _build_id_links none
%define _buildhost localhost
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1")
endif()

install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY
  COMMAND \"${CMAKE_CURRENT_SOURCE_DIR}/finish-tree.sh\" ${KZ_FORMAT} \"\$ENV{DESTDIR}\")")
include(CPack)
