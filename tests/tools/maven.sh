# shellcheck shell=bash
# Shared by the download scripts, which source it from the root of the repository.
peers=build/peers
mkdir -p $peers

# Downloads jars and their dependencies. Usage: maven DIRECTORY GROUP:ARTIFACT:VERSION...
maven() {
  local dir=$peers/$1 group artifact release pom
  shift
  pom=$(
    echo '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>'
    echo '<groupId>kz</groupId><artifactId>peers</artifactId><version>1</version><dependencies>'
    for wanted in "$@"; do
      IFS=: read -r group artifact release <<< "$wanted"
      echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$release</version></dependency>"
    done
    echo '</dependencies></project>'
  )
  [ -e "$dir/.complete" ] && [ "$(cat "$dir/pom.xml")" = "$pom" ] && return
  rm -rf "$dir"  # it may have the jars of other releases
  mkdir -p "$dir"
  echo "$pom" > "$dir/pom.xml"
  echo "fetching ${dir##*/}"
  # A run is too short for the optimizing compiler to pay off.
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" mvn -q -B -f "$dir/pom.xml" dependency:copy-dependencies -DoutputDirectory=libs -DexcludeArtifactIds="${exclude:-none}" \
    > "$dir/mvn.log" 2>&1 || { tail -5 "$dir/mvn.log" >&2; exit 1; }
  touch "$dir/.complete"
}
