#!/usr/bin/env bash
# compare.sh [--rows=a,b] [--runs=3] [--systems=default,production,rocksdb,jraft,ratis,aeron,pebble,tan,pebble-disk,etcd,rheakv,postgres] [--results=DIR]
#   Runs Flotilla and other Raft systems in turn and writes one JSON line per run to examples/benchmark/results/ROW.jsonl.
#   Then updates the table in examples/benchmark/SPEED.md, or prints it if --results is given.
#   examples/benchmark/rows.txt defines the rows; all run by default. "default" is Flotilla with default settings, and
#   "production" adds TLS, metrics and G1. "flotilla" runs the state machine on the protocol thread, and "rocksdb" stores each write.
#   "pebble" and "tan" are dragonboat's log stores, and "pebble-disk" also stores each write.
# compare.sh --table
#   Regenerates the tables and the chart from existing results.
#
# The other systems' drivers are in examples/benchmark/peers; --peers=DIR is accepted and ignored. A system whose toolchain
# is missing is skipped and listed at the end. WARMUP (20) and SECONDS_MEASURED (10) set the length of a run in seconds.
# HEAP (4g) is Flotilla's heap size, PEER_HEAP (6g) that of the other JVM libraries. NATIVE_WARMUP (WARMUP) applies to
# dragonboat, etcd and the kv- rows, which run no optimizing JIT compiler.
# The store- rows share one cluster in each run, with KEYS (400000) keys. Their SECONDS_MEASURED is 45. Without WARMUP,
# their JVMs warm up until the compilers take under a tenth of the CPU time. JOPTS replaces the compiler's flags of all JVM systems, in every row.
# The orders- rows also share one cluster, and run examples/orders.sh --warm and peers/postgres.sh. Their SECONDS_MEASURED is 60.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/common.sh"
module=$here/benchmark
rows_file=$module/rows.txt

peers=$module/peers/run.sh
rows=all
runs=3
systems=default,production,rocksdb,jraft,ratis,aeron,pebble,tan,pebble-disk,etcd,rheakv,postgres
results=$module/results
table_only=false
warmup=${WARMUP:-20}
seconds=${SECONDS_MEASURED:-10}
native_warmup=${NATIVE_WARMUP:-$warmup}
skipped=()

usage() {
  sed -n '2,17s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
}

say() { printf '%s\n' "$*" >&2; }

for argument in "$@"; do
  case $argument in
    --peers=*) say "--peers is ignored: the drivers are in examples/benchmark/peers" ;;
    --rows=*) rows=${argument#*=} ;;
    --runs=*) runs=${argument#*=} ;;
    --systems=*) systems=${argument#*=} ;;
    --results=*) results=${argument#*=} ;;
    --table) table_only=true ;;
    *) say "unknown argument: $argument"; usage ;;
  esac
done

# Prints cell N (from 1) of the row with id $1.
cell() { awk -F'|' -v id="$1" -v n="$2" '!/^#/ { k = $1; gsub(/ /, "", k) } k == id { gsub(/^ +| +$/, "", $n); print $n; exit }' "$rows_file"; }

all_rows() { awk -F'|' '!/^#/ && NF > 1 { gsub(/ /, "", $1); print $1 }' "$rows_file"; }

other_kind="not of this kind"

# Prints why a system cannot run this row; nothing if it can.
unfit() {
  local system=$1 workload=$2 groups=$3
  case $workload:$system in
    kv-*:default | kv-*:flotilla | kv-*:etcd) needs_go "its clients"; return ;;
    store-*:default | store-*:rheakv) return ;;
    store-rewrite:etcd) echo "$other_kind"; return ;;
    store-*:etcd) needs_go etcd; return ;;
    orders-*:default) return ;;
    orders-*:postgres) [ -x "${PGBIN:-$(pg_config --bindir 2>/dev/null)}/initdb" ] || echo "PostgreSQL is not installed"; return ;;
    kv-*:* | store-*:* | orders-*:* | *:etcd | *:rheakv | *:postgres) echo "$other_kind"; return ;; # a library and a key-value store have no row in common
  esac
  case $workload:$system in
    failover-*:default | failover-*:jraft | failover-*:pebble) ;;
    failover-*:*) echo "$other_kind"; return ;;
    busy:default | busy:rocksdb) return ;;
    busy:pebble-disk) needs_go dragonboat; return ;;
    busy:pebble | busy:tan) workload=write ;;
    busy:* | *:rocksdb | *:pebble-disk) echo "$other_kind"; return ;;
  esac
  case $system in
    flotilla | default | production) ;;
    jraft | ratis) [ "$groups" -lt 500 ] || echo "cannot start that many groups on a machine of this size" ;;
    aeron) [ "$groups:$workload" = 1:write ] || echo "$other_kind" ;;
    pebble | tan)
      if [ "$system" = tan ] && [ "$workload" != write ]; then
        echo "$other_kind" # only writes touch the log store
      elif [ "$system" = tan ] && [ "$groups" -ge 500 ]; then
        echo "needs over 75 GB of disk from 500 groups on"
      else
        needs_go dragonboat
      fi ;;
    *) echo "no such system" ;;
  esac
}

needs_go() { command -v go >/dev/null || echo "Go is not installed, and is needed to build $1: https://go.dev/dl"; }

# True once a node answers at $1; false after a minute.
answers() {
  local tries
  for ((tries = 0; tries < 600; tries++)); do
    ! curl -sf -o /dev/null "$1" || return 0
    sleep 0.1
  done
  return 1
}

# Starts three etcd members in $data, with further flags. Sets $addresses, and adds to $pids.
start_etcd() {
  local n members=e1=http://127.0.0.1:17101,e3=http://127.0.0.1:17103,e5=http://127.0.0.1:17105
  addresses=127.0.0.1:17102,127.0.0.1:17104,127.0.0.1:17106
  "$peers" etcd --version >&2 # builds it
  for n in 1 3 5; do
    local peer=http://127.0.0.1:$((17100 + n)) client=http://127.0.0.1:$((17101 + n))
    "$peers" etcd "--name=e$n" "--data-dir=$data/e$n" "--initial-cluster=$members" --log-level=error \
      "--listen-peer-urls=$peer" "--initial-advertise-peer-urls=$peer" \
      "--listen-client-urls=$client" "--advertise-client-urls=$client" "$@" >&2 &
    pids+=($!)
  done
}

# Runs the clients against three nodes: puts, puts without a warm-up, or reads of earlier puts.
run_kv() {
  local system=$1 op=${2#kv-} data=$module/target/kv from=$native_warmup for=$seconds addresses members n pids=()
  rm -rf "$data"
  mkdir -p "$data"
  if [ "$system" = etcd ]; then
    start_etcd
  else
    addresses=127.0.0.1:17002,127.0.0.1:17012,127.0.0.1:17022
    members=n1=127.0.0.1:17001,n2=127.0.0.1:17011,n3=127.0.0.1:17021
    for n in 1 2 3; do
      "$here/kv/bin/flotilla-kv" "--host.id=n$n" "--data.dir=$data/n$n" "--members=$members" >&2 &
      pids+=($!)
    done
  fi
  local load=("$peers" kvload "--system=$system" "--addresses=$addresses" "--payload=$4" "--clients=$5")
  for n in ${addresses//,/ }; do answers "$n/$([ "$system" = etcd ] && echo health || echo readyz)" || break; done
  case $op in
    start) op=put from=0 for=10 ;;
    get | stale) "${load[@]}" --operation=put --warmup=0 --seconds=3 >&2 ;;
  esac
  "${load[@]}" "--operation=$op" "--warmup=$from" "--seconds=$for" || true
  kill "${pids[@]}"
  wait "${pids[@]}" || true
  rm -rf "$data"
}

# run_store SYSTEM ROW:LOAD:CALLERS...: fills three server processes, and prints a line for each row.
run_store() {
  local system=$1 data=$module/target/store addresses n pids=() program
  # Four JVMs must finish compiling, and a row must span flushes and compactions.
  local from=${WARMUP:-90}
  [ "$system" != etcd ] || from=${NATIVE_WARMUP:-$from}
  local load=("--keys=${KEYS:-400000}" "--warmup=$from" "--seconds=${SECONDS_MEASURED:-45}" "${@:2}")
  rm -rf "$data"
  mkdir -p "$data"
  if [ "$system" = etcd ]; then
    start_etcd --quota-backend-bytes=$((8 << 30)) --election-timeout=5000
    for n in ${addresses//,/ }; do answers "$n/health" || break; done
    "$peers" storeload "--addresses=$addresses" "${load[@]}" || true
  else
    if [ "$system" = rheakv ]; then
      "$peers" rheakv build
      program=("$peers" rheakv)
    else
      program=("$here/benchmark.sh" store)
    fi
    program=(env HEAP=1g "JOPTS=-XX:+UseTransparentHugePages ${JOPTS-$few_cores}" "${program[@]}")
    for n in 0 1 2; do
      "${program[@]}" server "$n" "$data/$n" >&2 &
      pids+=($!)
    done
    [ -n "${WARMUP:-}" ] || load=("--servers=$(IFS=,; echo "${pids[*]}")" "${load[@]}")
    "${program[@]}" client "${load[@]}" || true
  fi
  kill -KILL "${pids[@]}"
  wait "${pids[@]}" || true
  rm -rf "$data"
}

# run_orders SYSTEM ROW:PHASE:CONNECTIONS...: prints a line for each row, with the keys and units of the other rows.
run_orders() {
  local system=$1 length=${SECONDS_MEASURED:-60} each phase connections phases=()
  local program=(env "JOPTS=${JOPTS-$few_cores} -Dseconds=$length" "$here/orders.sh" --warm)
  [ "$system" != postgres ] || program=("$module/peers/postgres.sh")
  for each in "${@:2}"; do
    IFS=: read -r _ phase connections <<<"$each"
    case $system:$phase in
      postgres:rate) phases+=("rate:$connections:$length") ;;
      postgres:fixed) phases+=("fixed:$connections:$((length / 4))") ;;
      *) phases+=("$phase") ;;
    esac
  done
  "${program[@]}" "${phases[@]}" |
    sed -E 's/"bench":"/"row":"orders-/; s/"orders_per_s"/"ops_per_s"/; s/"failed":0,//
      s/"call_(p[0-9]+)_ms":0?([0-9]*)\.([0-9])/"\1_us":\2\300/g' || true
}

run_etcd() { run_kv etcd "$@"; }

# Arguments: the workload, groups, payload and window, and then options that must precede the others.
run_flotilla() {
  if [[ $1 = kv-* ]]; then
    run_kv flotilla "$@"
    return
  fi
  HEAP=${HEAP:-4g} JOPTS="-XX:+UseTransparentHugePages ${JOPTS-$few_cores}" \
    "$here/benchmark.sh" "$1" "${@:5}" --groups="$2" --payload="$3" --window="$4" --warmup="$warmup" --seconds="$seconds"
}

# run_busy MACHINE GROUPS
run_busy() {
  JOPTS="-XX:+UseTransparentHugePages ${JOPTS-$few_cores}" \
    "$here/benchmark.sh" busy --kill-all --machine="$1" --groups="$2" --warmup="$warmup" --seconds="$seconds"
}

# run_failover SYSTEM WORKLOAD GROUPS
run_failover() {
  local host=()
  case $1 in
    jraft) "$peers" jraft-host build; host=("$peers" jraft-host) ;;
    pebble) "$peers" dragonboat-host build; host=("$peers" dragonboat-host) ;;
  esac
  HEAP=512m JOPTS="-XX:+UseTransparentHugePages ${JOPTS-$few_cores}" "$here/benchmark.sh" failover "--fault=$(tr a-z A-Z <<<"${2#failover-}")" --groups="$3" \
    --warmup="$warmup" -- ${host[@]+"${host[@]}"}
}

defaults=(--apply-with-step=false --apply-workers=2 --machine=memory)
run_default() { if [ "$1" = busy ]; then run_busy memory "$2"; else run_flotilla "$@" "${defaults[@]}"; fi; }
run_rocksdb() { run_busy shared "$2"; }
run_production() { run_flotilla "$@" --production "${defaults[@]}"; }

run_on_jvm() {
  HEAP=${PEER_HEAP:-6g} JOPTS=${JOPTS-$few_cores} "$peers" "$1" "$2" --groups="$3" --payload="$4" --window="$5" --warmup="$warmup" --seconds="$seconds"
}

run_jraft() { run_on_jvm jraft "$@"; }
run_ratis() { run_on_jvm ratis "$@"; }
run_aeron() { run_on_jvm aeron "$@"; }

run_dragonboat() {
  local from=$native_warmup workload=("--workload=$2")
  [ "$2" != busy ] || workload=(--workload=write --restart)
  [ "$2" != idle ] || from=$warmup # all systems get the same time to settle
  "$peers" dragonboat --store="$1" "${workload[@]}" --groups="$3" --payload="$4" --window="$5" --warmup="$from" --seconds="$seconds" "${@:6}"
}

run_pebble() { run_dragonboat pebble "$@"; }
run_pebble-disk() { run_dragonboat pebble "$@" --on-disk; }
run_tan() { run_dragonboat tan "$@"; }

label() {
  case $1 in
    jraft) echo sofa-jraft ;;
    aeron) echo aeron-cluster ;;
    default | production | rocksdb) echo "flotilla-$1" ;;
    pebble | tan | pebble-disk) echo "dragonboat-$1" ;;
    *) echo "$1" ;;
  esac
}

# Prints the JSON line of one run, tagged with row, run and system. A run without output is reported and skipped.
measure() {
  local row=$1 run=$2 system=$3 line
  local -a what
  what=("$(cell "$row" 2)" "$(cell "$row" 3)" "$(cell "$row" 4)" "$(cell "$row" 5)")
  local run_it=("run_$system")
  [[ ${what[0]} != failover-* ]] || run_it=(run_failover "$system")
  line=$("${run_it[@]}" "${what[@]}" 2>"$module/target/compare.err" | grep '^{' | tail -n 1) || true
  if [ -z "$line" ]; then
    say "  $system printed no result:"
    tail -n 5 "$module/target/compare.err" >&2
    skipped+=("$row run $run of $system: no result")
    return 0
  fi
  line=${line/'"system":"flotilla",'/}
  printf '{"row":"%s","run":%s,"system":"%s",%s\n' "$row" "$run" "$(label "$system")" "${line#\{}"
}

# Sets $fit to the systems that can run the row $1.
choose_systems() {
  local row=$1 system reason
  fit=()
  [ -n "$(cell "$row" 2)" ] || { say "no row \"$row\" in $rows_file; available rows:" $(all_rows); exit 2; }
  for system in ${systems//,/ }; do
    reason=$(unfit "$system" "$(cell "$row" 2)" "$(cell "$row" 3)")
    case $reason in
      '') fit+=("$system") ;;
      "$other_kind") ;;
      *) skipped+=("$row: $system skipped: $reason") ;;
    esac
  done
}

compare_row() {
  local row=$1 system run fit
  choose_systems "$row"
  : > "$results/$row.jsonl.new"
  for ((run = 1; run <= runs; run++)); do
    for system in "${fit[@]}"; do
      say "$row, run $run of $runs: $system"
      measure "$row" "$run" "$system" | tee -a "$results/$row.jsonl.new" | figures >&2
    done
  done
  mv "$results/$row.jsonl.new" "$results/$row.jsonl"
}

# compare_on_one_cluster store|orders ROW...
compare_on_one_cluster() {
  local kind=$1 row system run fit line own loads pairs=" " output
  shift
  for row in "$@"; do
    choose_systems "$row"
    for system in "${fit[@]}"; do pairs+="$system:$row "; done
    : > "$results/$row.jsonl.new"
  done
  for ((run = 1; run <= runs; run++)); do
    for system in ${systems//,/ }; do
      own=() loads=()
      for row in "$@"; do
        [[ $pairs = *" $system:$row "* ]] || continue
        own+=("$row")
        loads+=("$row:$(cell "$row" 2 | cut -d- -f2):$(cell "$row" 5)")
      done
      [ ${#own[@]} -gt 0 ] || continue
      say "$kind rows, run $run of $runs: $system"
      output=$module/target/$kind-$system-$run.out
      "run_$kind" "$system" "${loads[@]}" > "$output" 2> "$module/target/compare.err"
      for row in "${own[@]}"; do
        if line=$(grep -F "\"row\":\"$row\"" "$output"); then
          printf '{"run":%s,"system":"%s",%s\n' "$run" "$(label "$system")" "${line#\{}" | tee -a "$results/$row.jsonl.new" | figures >&2
        else
          skipped+=("$row run $run of $system: no result")
          tail -n 5 "$module/target/compare.err" >&2
        fi
      done
    done
  done
  for row in "$@"; do mv "$results/$row.jsonl.new" "$results/$row.jsonl"; done
}

figures() { grep -oE '"(ops_per_s|p50_us|p99_us|cpu_us_per_op|cpu_pct_of_one_core|all_leaders_ms|restart_s|failover_ms|errors|failed)":("[^"]*"|[^,}]*)' | tr '\n' ' ' | sed 's/^/  /;s/$/\n/' || true; }

table() {
  local page=()
  [ "$results" != "$module/results" ] || page=("$module/SPEED.md")
  "$java" -cp "$module/target/classes:$module/target/lib/*" io.flotilla.example.benchmark.ResultTable \
    "$rows_file" "$results" "${page[@]}"
}

"$here/benchmark.sh" build
mkdir -p "$results"
if ! $table_only; then
  [ "$rows" != all ] || rows=$(all_rows | paste -sd,)
  stores=() orders=()
  for row in ${rows//,/ }; do
    case $row in
      store-*) stores+=("$row") ;;
      orders-*) orders+=("$row") ;;
      *) compare_row "$row" ;;
    esac
  done
  [ ${#stores[@]} = 0 ] || compare_on_one_cluster store "${stores[@]}"
  [ ${#orders[@]} = 0 ] || compare_on_one_cluster orders "${orders[@]}"
fi
table
if [ ${#skipped[@]} -gt 0 ]; then
  say "" "NOT EVERYTHING WAS COMPARED:"
  printf '  %s\n' "${skipped[@]}" >&2
fi
