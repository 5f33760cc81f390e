// Empty: CMake builds the tests' precompiled header for this file, because main.cc cannot use it.
