#!/usr/bin/env bash
# scale.sh: three key-value nodes under load grow to six; one is killed and its replicas are rebuilt; the cluster
# shrinks to three. Then every acknowledged key is read. The last line is JSON, with "lost" and "errors".
# scale.sh writes: measures batches and the Java client. scale.sh scans: measures scans and heap with ten times the keys.
# Builds on first use; needs JDK 25 and Maven.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
case "$*" in
  '') main=Scale ;;
  writes | scans) main=Throughput ;;
  *) sed -n '2,5s/^# //p' "${BASH_SOURCE[0]}"; [ "$*" = --help ]; exit ;;
esac

use_example kv/demo "the key-value store and its demos" kv
exec "$java" "${flags[@]}" -Xmx512m $(default_collector Serial) -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -cp "$classpath" "io.flotilla.example.kv.demo.$main" "$root/examples/target/scale" "$@"
