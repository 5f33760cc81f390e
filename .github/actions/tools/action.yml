name: Tools
description: Installs the GCC, CMake, Node.js, Python, Java, Maven and Go that Debian 12 lacks, where the user of .ci/laptop finds them.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-root-path: /opt/tools
        environment-name: kz
        create-args: gxx>=16 cmake>=4.4 nodejs>=26 python=3.15 openjdk=25 maven go
        init-shell: none
    - run: ln -s /opt/tools/envs/kz/bin/{g++,cmake,cpack,ctest,node,npm,npx,python3.15,java,javac,mvn,go} /usr/local/bin
      shell: bash
