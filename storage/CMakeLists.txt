kz_library(kz_storage FOLDERS . LINKS kz_log_state kz_zk)

# The simulator links its own definitions in place of this file's, so it must be an object of its own.
set_source_files_properties(disk_pool.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
