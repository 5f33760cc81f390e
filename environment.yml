# The compiler and the libraries for a Linux system whose own packages scripts/packages.sh cannot use. See docs/install.md.
name: kz
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx>=16
  - cmake>=4.4
  - ninja
  - pkg-config
  - nodejs>=26
  - cli11
  - krb5
  - libboost-devel>=1.81
  - libdeflate
  - libedit
  - libprotobuf
  - lz4-c
  - openssl>=3
  - re2
  - snappy
  - spdlog>=1.15
  - tomlplusplus
  - yaml
  - zlib
  - zstd
