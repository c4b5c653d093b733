#!/usr/bin/env bash
# With --serve FILE, runs one server of the orders service with these settings.
# With --benchmark, measures the named workloads or all of them, and prints a line of JSON for each.
# The benchmark's data and logs are kept in examples/orders/target/run until the next run.
set -euo pipefail
if ! { [ "${1:-}" = --benchmark ] || { [ "${1:-}" = --serve ] && [ $# = 2 ]; }; }; then
  echo "usage: examples/orders.sh --serve FILE | --benchmark [rate] [steady] [million]" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example orders "the orders service"
if [ "$1" = --serve ]; then
  exec "$java" "${flags[@]}" -cp "$classpath" io.flotilla.example.orders.OrdersServer "$2"
fi
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -cp "$classpath" io.flotilla.example.orders.benchmark.OrdersBenchmark "$module/target/run" "${@:2}"
