# Sourced by the launch scripts. Needs JDK 25 and Maven; JAVA_HOME selects the JDK.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
# The JVM flags are defined once, in the root pom.
read -r -a flags < <(sed -n 's:.*<flotilla.jvm.flags>\(.*\)</flotilla.jvm.flags>.*:\1:p' "$root/pom.xml")

# Limits inlining, so that a server on few cores is warm sooner. The deployment files have the same flags.
few_cores='-XX:MaxInlineLevel=5 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000'

# By default glibc keeps freed memory in up to eight arenas for each core, beyond every limit that is set.
export MALLOC_ARENA_MAX=${MALLOC_ARENA_MAX:-2}

# Java decodes its arguments by the locale. macOS has no C.UTF-8, and always uses UTF-8.
use_utf8() { [ "$(uname)" = Darwin ] || [ "$(locale charmap 2>/dev/null)" = UTF-8 ] || export LC_ALL=C.UTF-8; }

# default_collector NAME [OPTIONS]: prints the flag that selects the garbage collector NAME. Prints nothing if OPTIONS or
# the variables that every JVM reads select a collector, because the JVM refuses to start with two.
default_collector() {
  local selects='-XX:\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC'
  [[ "${2:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" =~ $selects ]] || echo "-XX:+Use$1GC"
}

# Reduces Maven's output to errors, one line per module and a download count.
show_progress() {
  local line downloads=0 building='^\[INFO\] Building (.*) [^ ]+ +(\[[0-9]+/[0-9]+\])$'
  while IFS= read -r line; do
    if [[ $line =~ $building ]]; then
      echo "  ${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    elif [[ $line = '[INFO] Downloaded '* ]]; then
      ((++downloads % 50)) || echo "        downloaded $downloads files"
    elif [[ $line = '[ERROR]'* ]]; then
      echo "$line"
    fi
  done
}

# exec_cached ARGUMENT ...: runs java on the jars of $module, from an AOT cache. Without arguments, makes that cache.
exec_cached() {
  local jar
  jar=$(ls -t "$module"/target/flotilla-*[0-9].jar | head -n 1)
  exec "$root/raft-core/cli/src/dist/bin/flotilla-java" -cp "$jar:$module/target/lib/*" ${1+"${flags[@]}"} "$@"
}

# use_example NAME DESCRIPTION [OTHER ...]: as use_module, for examples/NAME and the OTHER examples it depends on.
use_example() {
  local name=$1 description=$2
  shift 2
  use_module "examples/$name" "$description" examples/verification/infrastructure "${@/#/examples/}"
}

use_benchmark() { use_example benchmark "the benchmark" ondisk orders verification/compatibility/orders documents; }

# use_module PATH DESCRIPTION [OTHER ...]: builds the module at PATH if it, the library or the OTHER paths have changed.
# Sets $module and $classpath.
use_module() {
  local path=$1 description=$2
  shift 2
  local sources=(statemachine raft-core raft-logdb raft-transport "$path" "$@")
  module=$root/$path
  classpath="$module/target/classes:$module/target/lib/*"
  local stamp=$module/target/.built
  if [ -f "$stamp" ] && [ -z "$(cd "$root" && find pom.xml "${sources[@]}" \
      \( -path '*/src/main/*' -o -name pom.xml \) -newer "$stamp" -print -quit)" ]; then
    return 0
  fi
  echo "building $description (without tests; mvn -B verify runs them)" >&2
  rm -rf "$module/target/lib" # keeps outdated jars off the class path
  mkdir -p "$module/target"
  touch "$stamp.new" # files that change during the build trigger the next one
  local log=$module/target/build.log started=$SECONDS
  rm -f "$stamp"
  if ! (cd "$root" && mvn -B package "-Dflotilla.launch=${path#examples/}" -pl "$path" -am) | tee "$log" | show_progress >&2; then
    echo "the build failed; it needs JDK 25 or later and Maven 3.10 or later. Full output: $log" >&2
    exit 1
  fi
  echo "built in $((SECONDS - started)) s" >&2
  mv "$stamp.new" "$stamp"
}
