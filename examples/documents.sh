#!/usr/bin/env bash
# Runs a document store on RocksDB in three server processes, on loopback. Under a client's load, a leader is killed and
# a fourth server joins. Then every write is read, and the replicas are compared. The last line is JSON.
# With --sharded, a sharded store grows from 2 groups on three servers to 8 on four, and shrinks to 3, under load.
# With --serve FILE, it runs one server with these settings.
# With --benchmark, it measures the named workloads or all of them, and prints a line of JSON for each.
# Data and logs are kept in examples/documents/target/run until the next run.
set -euo pipefail
main=demo.DocumentsDemo
if [ "${1:-}" = --benchmark ]; then
  main=benchmark.DocumentsBenchmark
  shift
elif [ "${1:-}" = --sharded ] && [ $# = 1 ]; then
  main=demo.ShardedDemo
elif [ "${1:-}" = --serve ] && [ $# = 2 ]; then
  main=DocumentsServer
elif [ $# -gt 0 ]; then
  echo "usage: examples/documents.sh [--sharded | --serve FILE | --benchmark [join] [files] [puts] [groups] [backup] [shards] [resize] [space] [limit]]" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example documents "the document store"
if [ "$main" = DocumentsServer ]; then
  exec "$java" "${flags[@]}" -cp "$classpath" "io.flotilla.example.documents.$main" "$2"
fi
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -cp "$classpath" "io.flotilla.example.documents.$main" "$module/target/run" "$@"
