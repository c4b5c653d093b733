#!/usr/bin/env bash
# Builds and runs one of the other systems of examples/compare.sh. Each run prints one JSON line.
#   run.sh jraft|ratis|aeron write|read [--groups= --payload= --window= --warmup= --seconds=]   needs JDK 17 and Maven
#   run.sh dragonboat [--workload= --store= --groups= ...]   needs Go, like the next two
#   run.sh kvload [--system= --addresses= ...]               the clients of the key-value rows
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

build_with_go() {
  command -v go >/dev/null || { echo "$1 needs Go: https://go.dev/dl" >&2; exit 1; }
  (cd "$peers/$1" && go build -o "$peers/target/$1" .) >&2
}

case ${1:-} in
  jraft | ratis | aeron)
    use_example benchmark/peers "the drivers of SOFAJRaft, Ratis and Aeron" benchmark ondisk
    make_directories
    read -r -a extra <<< "${JOPTS:-}"
    "$java" "-Xms${HEAP:-6g}" "-Xmx${HEAP:-6g}" $(default_collector Parallel "${JOPTS:-}") \
      -XX:+AlwaysPreTouch -XX:+UseTransparentHugePages \
      "${flags[@]}" --add-opens=java.base/java.util.zip=ALL-UNNAMED -Dio.netty.tryReflectionSetAccessible=true \
      "-Dpeers.shared.memory=$memory" "-Dlogback.configurationFile=$peers/logback.xml" "-Duser.home=$data" "${extra[@]}" \
      -cp "$classpath" io.flotilla.example.benchmark.PeerBenchmark "$@" "--dir=$data/run" ;;
  dragonboat)
    build_with_go dragonboat
    make_directories
    "$peers/target/dragonboat" "--dir=$data" "${@:2}" ;;
  kvload | etcd)
    build_with_go "$1"
    exec "$peers/target/$1" "${@:2}" ;;
  *)
    sed -n '2,7s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
    exit 2 ;;
esac
