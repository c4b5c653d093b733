#!/usr/bin/env bash
# Without arguments, a demo: it shows the HTTP API, and then three server processes take orders while a leader is killed
# and the service is resized. It checks every order, timer and event. The last line is JSON, and "good" is the verdict.
# With --serve, runs one server on 127.0.0.1:8080, with its data in ./orders-data. Further arguments are Spring Boot's.
# With --benchmark, measures the named workloads or all of them, and prints a line of JSON for each.
# With --warm, measures the named phases or all of them on warm servers. JOPTS replaces the compiler's flags.
# With --entities, compares the entities with a typed machine, in the same way. BASELINE names a built checkout
# whose entities take that machine's place. The phase busy measures keys with slow handlers under a steady load.
# Data and logs are kept in examples/orders/target/run until the next run.
set -euo pipefail
if ! { [ $# = 0 ] || [ "$1" = --benchmark ] || [ "$1" = --warm ] || [ "$1" = --entities ] || [ "$1" = --serve ]; }; then
  echo "usage: examples/orders.sh [--serve [--NAME=VALUE ...] | --benchmark [rate] [steady] [million] [transfers] [hot] [backlog] [fanout] [groups] [backup] [json] | --warm [small] [rate] [fixed] [large] | --entities [rate] [latency] [hot] [throwing] [slow] [distant] [payments] [busy]]" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

run() { exec "$java" "${flags[@]}" -cp "$classpath" "${@}"; }
case ${1:-} in
  --benchmark | --warm | --entities) use_benchmark ;;
  *) use_example orders "the orders service" ;;
esac
[ "${1:-}" != --serve ] || run io.flotilla.example.orders.OrdersApplication "${@:2}"
data=$root/examples/orders/target/run benchmarks=io.flotilla.example.benchmark.orders
rm -rf "$data"
if [ "${1:-}" = --warm ] || [ "${1:-}" = --entities ]; then
    main=$([ "$1" = --warm ] && echo WarmBenchmark || echo EntityBenchmark)
  read -r -a extra <<<"${JOPTS-$few_cores}"
  run -Xms1g -Xmx1g $(default_collector Parallel "${JOPTS:-}") -XX:+UseTransparentHugePages "${extra[@]}" \
    "$benchmarks.$main" "$data" "${@:2}"
fi
[ $# = 0 ] || run $benchmarks.OrdersBenchmark "$data" "${@:2}"
# The run is too short to repay the optimizing compiler.
run -XX:TieredStopAtLevel=1 -Dorders.log.level=ERROR io.flotilla.example.orders.demo.OrdersDemo "$data"
