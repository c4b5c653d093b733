#!/usr/bin/env bash
# Builds and runs one of the other systems of examples/compare.sh. Each run prints one JSON line.
#   run.sh jraft|ratis|aeron write|read [--groups= --payload= --window= --warmup= --seconds=]   needs JDK 25 and Maven
#   run.sh rheakv build|server|client ...                    one process of the store- rows; needs the same
#   run.sh dragonboat [--workload= --store= --groups= ...]   needs Go, like the next three
#   run.sh jraft-host|dragonboat-host build|ARGUMENTS        one process of the failover- rows; see FailoverBench
#   run.sh kvload [--system= --addresses= ...]               the clients of the kv- rows
#   run.sh storeload [--addresses= ...]                      etcd's client in the store- rows
#   run.sh etcd [etcd's flags]                               one etcd member
# HEAP (6g) sets the JVM's heap, and JOPTS adds JVM options.
set -euo pipefail
peers=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$peers/../../common.sh"
ulimit -n "$(ulimit -Hn)" 2>/dev/null || true

# Creates $data on this checkout's disk, and $memory for Aeron's buffers. Both are deleted when the script ends.
make_directories() {
  mkdir -p "$peers/target"
  data=$(mktemp -d "$peers/target/data.XXXXXX")
  memory=$(mktemp -d /dev/shm/flotilla-peers.XXXXXX 2>/dev/null || mktemp -d)
  trap 'rm -rf "$data" "$memory"' EXIT
}

# build_with_go PROGRAM [ITS DIRECTORY]
build_with_go() {
  command -v go >/dev/null || { echo "$1 needs Go: https://go.dev/dl" >&2; exit 1; }
  (cd "$peers/${2:-$1}" && go build -o "$peers/target/$1" .) >&2
}

# Builds the Java drivers, and sets $jvm to their command without a main class.
# Aeron's buffers and the Netty of the others use the JDK's internals.
use_drivers() {
  use_example benchmark/peers "the drivers of SOFAJRaft, RheaKV, Ratis and Aeron" benchmark ondisk orders documents
  read -r -a extra <<< "${JOPTS:-}"
  jvm=("$java" "-Xms${HEAP:-6g}" "-Xmx${HEAP:-6g}" $(default_collector Parallel "${JOPTS:-}")
    -XX:+AlwaysPreTouch -XX:+UseTransparentHugePages
    "${flags[@]}" --sun-misc-unsafe-memory-access=allow
    --add-opens=java.base/{jdk.internal.misc,java.nio,sun.nio.ch,java.util.zip}=ALL-UNNAMED -Dio.netty.tryReflectionSetAccessible=true
    "-Dlogback.configurationFile=$peers/logback.xml" "${extra[@]}" -cp "$classpath")
}

case ${1:-} in
  jraft | ratis | aeron)
    use_drivers
    make_directories
    "${jvm[@]}" "-Dpeers.shared.memory=$memory" "-Duser.home=$data" \
      io.flotilla.example.benchmark.PeerBenchmark "$@" "--dir=$data/run" ;;
  rheakv)
    use_drivers
    [ "${2:-}" != build ] || exit 0
    # Its serializer sets the fields of the JDK's classes.
    exec "${jvm[@]}" --add-opens=java.base/java.lang=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED \
      -cp "$module/target/lib/rheakv/*:$classpath" "-Duser.home=$peers/target" io.flotilla.example.benchmark.RheaStore "${@:2}" ;;
  jraft-host)
    use_drivers
    [ "${2:-}" != build ] || exit 0
    exec "${jvm[@]}" "-Duser.home=$peers/target" io.flotilla.example.benchmark.JRaftHost "${@:2}" ;;
  dragonboat-host)
    [ "${2:-}" != build ] || { build_with_go dragonboat; exit 0; }
    mkdir -p "$3"
    cd "$3"
    cp "$peers/dragonboat/small-queues.json" dragonboat-soft-settings.json
    exec "$peers/target/dragonboat" --workload=failover "--dir=$3" "--groups=$4" "$2" "${@:5}" ;;
  storeload)
    build_with_go storeload kvload/storeload
    exec "$peers/target/storeload" "${@:2}" ;;
  dragonboat)
    build_with_go dragonboat
    make_directories
    cd "$data"
    # The default queues take 1 MB for each replica, which slows the busy- rows. Dragonboat reads this file when it loads.
    [[ " $* " != *' --restart '* ]] || cp "$peers/dragonboat/small-queues.json" dragonboat-soft-settings.json
    "$peers/target/dragonboat" "--dir=$data" "${@:2}" ;;
  kvload | etcd)
    build_with_go "$1"
    exec "$peers/target/$1" "${@:2}" ;;
  *)
    sed -n '2,10s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2 ;;
esac
