#!/usr/bin/env bash
# Runs a document store on RocksDB in three server processes, on loopback. Under a client's load, a leader is killed and
# a fourth server joins. Then every write is read, and the replicas are compared. The last line is JSON.
# With --shared, each server has one database for all its groups.
# With --sharded, a sharded store grows from 2 groups on three servers to 8 on four, and shrinks to 3, under load.
# With --serve FILE, it runs one server with these settings.
# With --benchmark, it measures the named workloads or all of them, and prints a line of JSON for each.
# Data and logs are kept in examples/documents/target/run until the next run.
set -euo pipefail
main=documents.demo.DocumentsDemo
if [ "${1:-}" = --benchmark ]; then
  main=benchmark.documents.DocumentsBenchmark
  shift
elif [ "${1:-}" = --sharded ] && [ $# = 1 ]; then
  main=documents.demo.ShardedDemo
elif [ "${1:-}" = --serve ] && [ $# = 2 ]; then
  main=documents.DocumentsServer
elif [ $# -gt 0 ] && [ "$*" != --shared ]; then
  echo "usage: examples/documents.sh [--shared | --sharded | --serve FILE | --benchmark [join] [files] [puts] [groups] [backup] [shards] [resize] [space] [limit] [names]]" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

case $main in
  benchmark.*) use_benchmark ;;
  *) use_example documents "the document store" ;;
esac
if [ "$main" = documents.DocumentsServer ]; then
  exec "$java" "${flags[@]}" -cp "$classpath" "io.flotilla.example.$main" "$2"
fi
data=$root/examples/documents/target/run
rm -rf "$data"
exec "$java" "${flags[@]}" -cp "$classpath" "io.flotilla.example.$main" "$data" "$@"
