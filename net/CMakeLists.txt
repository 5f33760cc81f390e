kz_library(kz_net FOLDERS . LINKS kz_kafka kz_zab OpenSSL::SSL)
target_link_libraries(kz_net PRIVATE Boost::url PkgConfig::kerberos)

# The simulator links its own definitions in place of these files', so each must be an object of its own.
set_source_files_properties(reactor.cc socket.cc watch.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
