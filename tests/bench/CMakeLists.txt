# Programs for `make bench B=NAME`. The load generators are skipped if their client libraries are missing.
add_executable(kz_null_broker null_broker.cc)
target_link_libraries(kz_null_broker PRIVATE kz_net)

add_executable(kz_ceilings ceilings.cc)
target_link_libraries(kz_ceilings PRIVATE kz_net)

add_executable(kz_log_cleaner log_cleaner.cc)
target_link_libraries(kz_log_cleaner PRIVATE kz_storage)

add_executable(kz_zk_pump zk_pump.cc)
target_link_libraries(kz_zk_pump PRIVATE kz_options)

pkg_check_modules(RDKAFKA IMPORTED_TARGET rdkafka)
if(RDKAFKA_FOUND)
  add_executable(kz_kafka_load kafka_load.cc)
  target_link_libraries(kz_kafka_load PRIVATE kz_options PkgConfig::RDKAFKA Threads::Threads)
endif()
find_library(ZOOKEEPER_MT zookeeper_mt)
find_path(ZOOKEEPER_INCLUDE zookeeper/zookeeper.h)
if(ZOOKEEPER_MT AND ZOOKEEPER_INCLUDE)
  add_executable(kz_zk_load zk_load.cc)
  target_link_libraries(kz_zk_load PRIVATE kz_options ${ZOOKEEPER_MT} Threads::Threads)
  target_compile_definitions(kz_zk_load PRIVATE THREADED)
endif()

get_directory_property(programs BUILDSYSTEM_TARGETS)
add_custom_target(kz_bench DEPENDS ${programs})
