#!/usr/bin/env bash
# demo.sh [--records N] [--groups N] [--input FILE] [--clients N] [--keep] [--help]: writes to three node processes over
# HTTP, kills one with SIGKILL, restarts it, and reads every acknowledged key from every node.
# Builds on first use; needs JDK 25 and Maven.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# Resolves a relative path against the caller's directory.
absolute() { case $1 in /* | '') echo "$1" ;; *) echo "$PWD/$1" ;; esac; }
arguments=()
while [ $# -gt 0 ]; do
  case $1 in
    --input=*) arguments+=(--input "$(absolute "${1#*=}")") ;;
    --input) arguments+=(--input "$(absolute "${2:-}")"); [ $# -lt 2 ] || shift ;;
    *) arguments+=("$1") ;;
  esac
  shift
done

use_example kv/demo "the key-value store and its demos" kv
# UTF-8 allows any file name. Only the C1 compiler is used, because the run is short; see NodeProcess.
use_utf8
exec "$java" "${flags[@]}" -Xmx1g $(default_collector Serial) -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -cp "$classpath" io.flotilla.example.kv.demo.Demo \
  --directory "$root/examples/target/demo" ${arguments[@]+"${arguments[@]}"}
