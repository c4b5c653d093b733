#!/usr/bin/env bash
# benchmark.sh write|read|idle [--name=value ...]: runs one workload on three hosts in one JVM; prints one JSON line.
#   --round-trip-ms, --bandwidth-mbit and --flush-ms slow its links and log stores.
#   --rate=N --reads=50 --distribution=zipf, after write, is an uneven load with random arrivals and reads on any host.
#   --production, right after the workload, selects TLS, metrics and the G1 collector.
# benchmark.sh build: builds without running.
# benchmark.sh save [--name=value ...]: compares log store commits with a plain LMDB layout; one JSON line per case.
# benchmark.sh snapshots [--name=value ...]: measures how snapshots affect concurrent writes; one JSON line.
# benchmark.sh scale [--groups=100000]: starts, idles, restarts and fails over very many groups; one JSON line.
# benchmark.sh overload [--groups=10000]: overloads many busy groups, then kills and restarts a host; one JSON line.
# benchmark.sh busy [--groups=2000]: keeps groups on RocksDB busy on three processes, then kills one; one JSON line.
#   --machine=shared keeps all groups of a host in one database. --starts times the first start and a restart instead.
#   --kill-all kills all three hosts after the load.
# benchmark.sh failover [--groups=10 --fault=KILL|SILENCE|PAUSE]: times a client's writes after a host process is lost; one JSON line.
# benchmark.sh soak [--seconds=900]: a long run in which a host fails and returns; one JSON line per interval, and a chart.
# benchmark.sh timers [--groups=100000]: measures the idle cost of timers and how late they fire; one JSON line.
# benchmark.sh subscribe [--seconds=8]: measures how far a subscriber on a follower is behind the proposer; one JSON line.
# benchmark.sh create [--groups=10000]: compares Groups.create with a bulk start of replicas; one JSON line.
# benchmark.sh destroyed [--groups=150000 --direct]: measures an idle server after that many groups were destroyed; one JSON line.
# benchmark.sh operations [--groups=10000]: runs each administrative call as a loop over all groups; one JSON line each.
#   --rows=100 keeps the states in one database, and measures a join and the space after deletions.
# benchmark.sh damage [--groups=10000]: flips a bit in each host's shared store, and times the repair; one JSON line.
# benchmark.sh large [--payload=16777216]: measures large commands, and small writes beside them; one JSON line.
# benchmark.sh service [process|failover|crowd|churn|status ...]: clients and the tool against server processes; JSON lines.
# benchmark.sh store server|client ...: one process of the store- rows of compare.sh.
# benchmark.sh jmh [JMH options]: microbenchmarks of the protocol, the save path and serialization, with allocation rates.
#
# JAVA_HOME selects the JDK. HEAP sets and pre-touches the heap (default 4g, not pre-touched). JOPTS adds JVM options.
# The hosts of busy and failover start from an AOT cache, which their first run makes; JOPTS=-XX:AOTMode=off leaves it out.
# LOG=info prints the hosts' logs to standard error.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_benchmark
[ "${1:-}" != build ] || exit 0
read -r -a extra <<< "${JOPTS:-}"
ulimit -n "$(ulimit -Hn)" 2>/dev/null || true

cd "$root"
if [ "${1:-}" = jmh ]; then
  shift
  exec "$java" "${flags[@]}" "${extra[@]}" -cp "$classpath" io.flotilla.example.benchmark.jmh.SmallBenchmarks "$@"
fi

collector=Parallel
if [ "${2:-}" = --production ]; then
  collector=G1
  set -- "$1" --tls=true --metrics=true "${@:3}"
fi
# Without MetaspaceSize, loading classes triggers a full collection of 100 to 200 ms during some runs.
heap=("-Xms${HEAP:-4g}" "-Xmx${HEAP:-4g}" $(default_collector "$collector" "${JOPTS:-}") -XX:MetaspaceSize=128m)
[ -z "${HEAP:-}" ] || heap+=(-XX:+AlwaysPreTouch)
main=Benchmark
case "${1:-}" in
  scale) shift; main=ScaleBench ;;
  overload) shift; main=OverloadBench ;;
  busy) shift; main=BusyBench ;;
  failover) shift; main=FailoverBench ;;
  soak) shift; main=SoakBench ;;
  timers) shift; main=TimerBench ;;
  subscribe) shift; main=SubscribeBench ;;
  create) shift; main=CreateBench ;;
  destroyed) shift; main=DestroyedBench ;;
  operations) shift; main=OperationsBench ;;
  damage) shift; main=DamageBench ;;
  service) shift; main=ServiceBench ;;
  store) shift; main=ShardStore ;;
  large) shift; main=LargeBench ;;
  save) shift; main=SaveBench ;;
  # Off-heap memory can be measured only if the whole heap is pre-touched.
  snapshots) shift; main=SnapshotBench; heap+=(-XX:+AlwaysPreTouch) ;;
esac
if [ $main = BusyBench ] || [ $main = FailoverBench ]; then
  # Their hosts inherit the class path and the flags.
  [ -n "$(find "$module/target" -maxdepth 1 -name '*.aot' -newer "$module/target/.built")" ] || (exec_cached)
  exec_cached "${heap[@]}" "${extra[@]}" "io.flotilla.example.benchmark.$main" "$@"
fi
exec "$java" "${heap[@]}" "${flags[@]}" "${extra[@]}" -cp "$classpath" "io.flotilla.example.benchmark.$main" "$@"
