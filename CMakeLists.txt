# kz: what is built. How people ask for it is in the Makefile.
cmake_minimum_required(VERSION 3.25)
project(kz VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(KZ_WERROR "Treat warnings as errors" OFF)
set(KZ_UNITY 30 CACHE STRING "How many sources of a folder are compiled at once; 0: each alone")
option(KZ_FUZZ "Build the libFuzzer entries (clang only)" OFF)
set(KZ_SANITIZE "" CACHE STRING "Comma separated sanitizers: address,undefined or thread")

find_program(CCACHE ccache)
if(CCACHE)
  # Every checkout on a machine finds the same objects, and what is not found is preprocessed once, not twice.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
      CCACHE_SLOPPINESS=pch_defines,time_macros,locale ${CCACHE})
endif()

find_package(Threads REQUIRED)

add_library(kz_flags INTERFACE)
target_include_directories(kz_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(kz_flags INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wshadow $<$<BOOL:${KZ_WERROR}>:-Werror>)
target_compile_definitions(kz_flags INTERFACE KZ_VERSION="${PROJECT_VERSION}" BOOST_ALL_NO_LIB)
if(KZ_UNITY)  # types of an anonymous namespace seem to come from a header
  target_compile_options(kz_flags INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # When it optimises, g++ 12 takes values in std::expected for uninitialised. It collects its own garbage from 512 MB on, not 128.
  target_compile_options(kz_flags INTERFACE -Wno-maybe-uninitialized --param=ggc-min-heapsize=524288)
else()
  # Clang builds for the sanitizers and the fuzzer, in a third of the time. Warnings are g++'s and clang-tidy's.
  target_compile_options(kz_flags INTERFACE -w)
  target_link_options(kz_flags INTERFACE -fuse-ld=lld)
endif()
if(KZ_SANITIZE)
  set(KZ_SANITIZE_OPTIONS -fsanitize=${KZ_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  if(KZ_SANITIZE MATCHES undefined AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    configure_file(tests/tools/ubsan.ignore ubsan.ignore COPYONLY)  # by a name that is the same in every checkout
    list(APPEND KZ_SANITIZE_OPTIONS -fsanitize-ignorelist=ubsan.ignore)
  endif()
  target_compile_options(kz_flags INTERFACE ${KZ_SANITIZE_OPTIONS})
  target_link_options(kz_flags INTERFACE -fsanitize=${KZ_SANITIZE})
endif()

# Where requests, records and transactions pass is optimised whole: these folders, but for the files that serve operators and the start.
# The rest, three quarters of the program, is built in half the time with -Og, and is no larger. Regular expressions, without ".cc".
set(KZ_HOT "core/(base|bytes|broker/replica|client|kafka|kafka/record|kafka/schema|log|zab|zk)/[^/]+"
    "(net|storage|storage/kafka|storage/zk)/[^/]+" "core/broker/api/(fetch|list_groups|list_offsets|metadata|offset_commit|offset_fetch|produce|table)"
    "core/broker/group/coordinator_overview" "storage/kafka/dump/batch_text" "cmd/kafka/groups/(group_lag|offset_table)")
set(KZ_HOT_BUT "core/base/(java_regex.*|json_fields|properties|unicode)"
    "core/client/(admin.*|broker_release|consumer_positions|controllers|find_coordinator|group_member.*|peer_.*|sasl_login|transactions|zk_.*)"
    "core/zk/(admin_commands|.*config.*|digest_md5|four_letter|jaas|jackson|jvm_flags|monitor|pipeline_info|secrets)"
    "core/broker/replica/(isr_changes|isr_in_zookeeper|log_dir_moves|replication)"
    "net/(address_listeners|election_guests|http_.*|lookup|quorum_.*|tls_context|tls_handshake)")
include(tests/tools/units.cmake)

# One library a layer; the link order mirrors docs/design.md, and tests/tidy checks the include lines.
function(kz_layer name dir)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${dir}/*.cc)
  if(sources)
    kz_sources(sources ${name} ${sources})
    add_library(${name} STATIC ${sources})
    target_link_libraries(${name} PUBLIC kz_flags ${ARGN})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE kz_flags ${ARGN})
  endif()
endfunction()

# Libraries' bodies, and what the simulator or a test puts its own in the place of, are objects of their own.
foreach(source core/base/fmt.cc core/base/json.cc cmd/spdlog.cc net/reactor.cc net/watch.cc net/socket.cc storage/disk_pool.cc)
  set_source_files_properties(${CMAKE_SOURCE_DIR}/${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()
# Loading shared libraries took most of a tool's time. So they are linked in, but for those whose updates must arrive without a new
# build: the C library and OpenSSL.
kz_layer(kz_base core/base)
kz_layer(kz_bytes core/bytes kz_base -l:libdeflate.a)
kz_layer(kz_tls core/tls kz_bytes crypto)
kz_layer(kz_sasl core/sasl kz_bytes crypto)
kz_layer(kz_kafka core/kafka kz_bytes -l:liblz4.a -l:libzstd.a -l:libsnappy.a -l:libz.a)
kz_layer(kz_log core/log kz_kafka)
kz_layer(kz_zk core/zk kz_tls kz_bytes crypto)
kz_layer(kz_election core/election kz_zk)
kz_layer(kz_zab core/zab kz_election kz_zk)
kz_layer(kz_client core/client kz_kafka kz_zk kz_sasl)
kz_layer(kz_config core/config kz_log kz_kafka kz_zk)
kz_layer(kz_broker core/broker kz_config kz_client kz_log kz_kafka kz_zk kz_sasl kz_tls)
kz_layer(kz_storage storage kz_log kz_kafka kz_zk Threads::Threads)
kz_layer(kz_net net kz_tls kz_kafka kz_zk kz_zab Threads::Threads ssl crypto)
string(TIMESTAMP KZ_BUILT_ON "%Y-%m-%d 00:00 UTC" UTC)
set_source_files_properties(${CMAKE_SOURCE_DIR}/cmd/process/release.cc PROPERTIES COMPILE_DEFINITIONS KZ_BUILT_ON="${KZ_BUILT_ON}"
                            SKIP_UNITY_BUILD_INCLUSION ON)
kz_layer(kz_server cmd/server kz_net kz_storage kz_broker kz_zab kz_client)

file(GLOB KZ_CMD_SOURCES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/cmd/*.cc ${CMAKE_SOURCE_DIR}/cmd/doctor/*.cc
     ${CMAKE_SOURCE_DIR}/cmd/kafka/*.cc ${CMAKE_SOURCE_DIR}/cmd/kafka/*/*.cc ${CMAKE_SOURCE_DIR}/cmd/zookeeper/*.cc)
list(REMOVE_ITEM KZ_CMD_SOURCES ${CMAKE_SOURCE_DIR}/cmd/main.cc)
kz_sources(KZ_CMD_SOURCES kz_cmd ${KZ_CMD_SOURCES})
add_library(kz_cmd STATIC ${KZ_CMD_SOURCES})
target_link_libraries(kz_cmd PUBLIC kz_server kz_client -l:libedit.a -l:libtinfo.a -l:libbsd.a -l:libmd.a)
target_compile_definitions(kz_cmd PRIVATE SPDLOG_FMT_EXTERNAL SPDLOG_COMPILED_LIB)
kz_compile_as(cold cmd/main.cc)
# Of an inline function the linker keeps the first copy that it sees: the optimised one.
foreach(layer kafka log zk zab client broker storage net)
  list(APPEND KZ_HOT_OBJECTS $<FILTER:$<TARGET_OBJECTS:kz_${layer}>,INCLUDE,/hot_>)
endforeach()
add_executable(kz cmd/main.cc ${KZ_HOT_OBJECTS})
if(NOT KZ_SANITIZE)
  target_link_options(kz PRIVATE -static-libstdc++ -static-libgcc LINKER:-z,pack-relative-relocs,--as-needed)
  # OpenSSL is loaded at its first call. Should another layer come to call it, it is loaded with the program again, and a test says so.
  find_package(OpenSSL 3 REQUIRED)
  set(callers kz_tls kz_sasl kz_zk kz_broker kz_net kz_server kz_cmd)
  list(TRANSFORM callers REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE archives)
  set(list_calls ${CMAKE_SOURCE_DIR}/tests/tools/openssl_calls.sh)
  add_custom_command(OUTPUT openssl_calls.inc DEPENDS ${callers} ${list_calls}
                     COMMAND ${list_calls} openssl_calls.inc ${OPENSSL_SSL_LIBRARY} ${OPENSSL_CRYPTO_LIBRARY} ${archives})
  add_library(kz_openssl OBJECT cmd/dynamic/openssl.cc openssl_calls.inc)
  target_include_directories(kz_openssl PRIVATE ${CMAKE_BINARY_DIR})
  target_compile_options(kz_openssl PRIVATE ${KZ_OPTIONS_cold})
  target_link_libraries(kz_openssl PRIVATE kz_flags)
  target_link_libraries(kz PRIVATE kz_openssl)
endif()
target_link_libraries(kz PRIVATE kz_cmd)
install(TARGETS kz RUNTIME DESTINATION bin)

# `make release`: the same objects in one file that needs nothing of the system on which it runs.
add_executable(kz_static EXCLUDE_FROM_ALL cmd/main.cc ${KZ_HOT_OBJECTS} cmd/static/system.cc)
target_link_libraries(kz_static PRIVATE kz_cmd)
target_link_options(kz_static PRIVATE -static-pie -s)

include(CTest)
if(BUILD_TESTING)
  add_subdirectory(tests)
endif()
