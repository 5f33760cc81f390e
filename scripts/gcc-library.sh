# shellcheck shell=bash
# Clang has no C++ library of its own, and would take the system's, which may be older than that of the g++ in PATH.

gcc_directory() { dirname "$(realpath -sm "$(g++ -print-file-name="$1")")"; }  # FILE

clang_compile_option() { echo "--gcc-install-dir=$(gcc_directory libgcc.a)"; }

clang_link_option() { echo "-Wl,-rpath,$(gcc_directory libstdc++.so)"; }
