#!/usr/bin/env bash
# Runs a document store on RocksDB in three host processes, on loopback. Under load, the leader is killed and a fourth
# host joins. Then every write is checked on every host. The last line is JSON.
# With --benchmark, it measures the named workloads or all of them, and prints a line of JSON for each.
# Data and logs are kept in examples/documents/target/run until the next run.
set -euo pipefail
main=demo.DocumentsDemo
if [ "${1:-}" = --benchmark ]; then
  main=benchmark.DocumentsBenchmark
  shift
elif [ $# -gt 0 ]; then
  echo "usage: examples/documents.sh [--benchmark [join] [files] [puts] [groups]]" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example documents "the document store"
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -cp "$classpath" "io.flotilla.example.documents.$main" "$module/target/run" "$@"
