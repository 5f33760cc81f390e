# kz_web_assets: the web console, bundled and compressed, as the definition of cmd/ui/assets.h.
# Everything is written to the build tree, including node_modules.

find_program(KZ_NODE NAMES node nodejs)
find_program(KZ_NPM npm)
execute_process(COMMAND ${KZ_NODE} --print process.versions.node OUTPUT_VARIABLE node_version OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT node_version VERSION_GREATER_EQUAL 26 OR NOT KZ_NPM)
  message(FATAL_ERROR "The web console needs Node.js 26 or later and npm. Install them, or configure with -DKZ_UI=OFF to build kz without it.")
endif()

set(package_files package.json package-lock.json .npmrc)
list(TRANSFORM package_files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
add_custom_command(
  OUTPUT packages.stamp
  COMMAND ${CMAKE_COMMAND} -E copy ${package_files} .
  COMMAND ${KZ_NPM} ci --omit=dev --prefer-offline --loglevel=error
  COMMAND ${CMAKE_COMMAND} -E touch packages.stamp
  DEPENDS ${package_files}
  COMMENT "Installing the web console's npm packages (-DKZ_UI=OFF builds without them)"
  VERBATIM)

file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS src/*)
add_custom_command(
  OUTPUT assets.cc
  COMMAND ${KZ_NODE} ${CMAKE_CURRENT_SOURCE_DIR}/build.mjs ${CMAKE_CURRENT_BINARY_DIR}
  DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/packages.stamp build.mjs tsconfig.json ${web_sources}
  COMMENT "Bundling the web console"
  VERBATIM)

add_library(kz_web_assets STATIC ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
target_link_libraries(kz_web_assets PRIVATE kz_options)
set_target_properties(kz_web_assets PROPERTIES UNITY_BUILD OFF)
