#!/usr/bin/env bash
# grow.sh [--help]: changes the membership of a three-node cluster under load. A fourth node joins, a leader is removed
# and stopped, and another node loses its disk and rejoins. Then every acknowledged key is read from every member.
# The last line is JSON. Builds on first use; needs JDK 25 and Maven.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
if [ $# -gt 0 ]; then
  sed -n '2,4s/^# //p' "${BASH_SOURCE[0]}"
  [ "$*" = --help ]
  exit
fi

use_example kv/demo "the key-value store and its demos" kv
export LC_ALL=C.UTF-8
exec "$java" "${flags[@]}" -Xmx512m $(default_collector Serial) -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -cp "$classpath" io.flotilla.example.kv.demo.Grow "$root/examples/target/grow"
