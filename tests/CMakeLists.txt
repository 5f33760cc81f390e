find_package(doctest REQUIRED)

add_library(kz_test_main OBJECT unit/main.cc)
target_link_libraries(kz_test_main PUBLIC kz_options doctest::doctest)
# Tests run in the root of the repository.
target_compile_definitions(kz_test_main PUBLIC KZ_SOURCE_DIR=".")
target_precompile_headers(kz_test_main PRIVATE ../core/precompiled.h <doctest/doctest.h> <filesystem> <fstream> <future>)
set_source_files_properties(unit/main.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
target_sources(kz_test_main PRIVATE unit/precompiled.cc)
set_target_properties(kz_test_main PROPERTIES UNITY_BUILD OFF)

# The simulated disk, network and clock.
kz_library(kz_simlib FOLDERS sim/lib LINKS kz_storage kz_zab)

# kz_unit(FOLDER LIBRARY...): one test program from every .cc file below unit/FOLDER. Its cases in the test suite
# "slow" are a test of their own, which `make test` leaves to `make test-long`.
add_custom_target(kz_unit_tests)
function(kz_unit name)
  add_executable(kz_test_${name})
  kz_sources(kz_test_${name} unit/${name})
  target_link_libraries(kz_test_${name} PRIVATE kz_test_main ${ARGN})
  target_precompile_headers(kz_test_${name} REUSE_FROM kz_test_main)
  add_dependencies(kz_unit_tests kz_test_${name})
  set(command kz_test_${name} ${arguments_${name}})
  add_test(NAME unit_${name} COMMAND ${command} --test-suite-exclude=slow WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  add_test(NAME unit_${name}_slow COMMAND ${command} --test-suite=slow WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endfunction()

if(KZ_SANITIZE STREQUAL thread)  # these cases take minutes and have only one thread
  set(arguments_storage "--source-file-exclude=*failed_operations*,*power_loss*,*losses*,*zk_snapshot*")
endif()
if(CMAKE_CROSSCOMPILING_EMULATOR)  # qemu 7.2 leaks 280 KB for each thread, and these cases start so many that 23 GB are not enough
  set(arguments_deploy "--test-case-exclude=*kill* at any *" "--source-file-exclude=*host_states*")
endif()
kz_unit(base kz_bytes)
kz_unit(jmx kz_jmx)
kz_unit(tls kz_tls)
kz_unit(sasl kz_sasl)
kz_unit(kafka kz_kafka)
kz_unit(schema kz_record_schema)
kz_unit(log kz_log_state)
kz_unit(zk kz_simlib)
kz_unit(election kz_zk_election)
kz_unit(zab kz_simlib)
set_target_properties(kz_test_zab PROPERTIES UNITY_BUILD OFF)  # its files import namespaces that share names
kz_unit(storage kz_simlib)
kz_unit(net kz_net)
kz_unit(client kz_admin)
kz_unit(broker kz_broker kz_simlib)
kz_unit(server kz_server kz_simlib)
kz_unit(cmd kz_cmd)
kz_unit(deploy kz_cmd)

# Whole servers on simulated hosts. The linker replaces the reactor, the disk threads, the socket calls and the clocks by
# the simulator's, which is why this is an object library.
if(KZ_PLANTED_BUGS)
  add_library(kz_simulator OBJECT)
  kz_sources(kz_simulator sim/os sim/ensemble sim/cluster)
  target_link_libraries(kz_simulator PUBLIC kz_server kz_admin kz_simlib)
  target_precompile_headers(kz_simulator REUSE_FROM kz_base)
  foreach(symbol socket close bind listen getsockname accept4 connect setsockopt getsockopt recv sendmsg
          _ZNSt6chrono3_V212steady_clock3nowEv _ZNSt6chrono3_V212system_clock3nowEv _ZN2kz3net12next_conn_idEv)
    target_link_options(kz_simulator INTERFACE LINKER:--wrap=${symbol})
  endforeach()

  add_executable(kz_sim sim/main.cc)
  target_link_libraries(kz_sim PRIVATE kz_simulator)
  kz_unit(ensemble kz_simulator)
  kz_unit(cluster kz_simulator)
  set_tests_properties(unit_cluster_slow unit_ensemble_slow PROPERTIES COST 100)  # start the longest tests first
endif()

add_subdirectory(fuzz)
if(NOT KZ_SANITIZE)
  add_subdirectory(bench)
endif()
