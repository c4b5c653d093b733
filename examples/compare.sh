#!/usr/bin/env bash
# compare.sh --peers=DIR [--rows=a,b] [--runs=3] [--systems=default,flotilla,jraft,pebble,tan,etcd] [--results=DIR]
#   Runs Flotilla and other Raft systems in turn and writes one JSON line per run to examples/benchmark/results/ROW.jsonl.
#   Then updates the table in examples/benchmark/SPEED.md, or prints it if --results is given.
#   examples/benchmark/rows.txt defines the rows; all run by default. "default" is Flotilla with default settings,
#   "flotilla" with the state machine on the protocol thread.
# compare.sh --table
#   Regenerates the table and the chart from existing results.
#
# --peers is a writable copy of the other systems' drivers (run.sh, dragonboat.sh, kvload.sh) on the disk under test.
# Systems that cannot be built are skipped and listed at the end. WARMUP (20) and SECONDS_MEASURED (10) set the length of
# a run in seconds. HEAP (4g) is Flotilla's heap size, PEER_HEAP (6g) that of SOFAJRaft. NATIVE_WARMUP (WARMUP) applies to
# dragonboat and the key-value rows, which run no optimizing JIT compiler.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/common.sh"
module=$here/benchmark
rows_file=$module/rows.txt

peers=
rows=all
runs=3
systems=default,flotilla,jraft,pebble,tan,etcd
results=$module/results
table_only=false
warmup=${WARMUP:-20}
seconds=${SECONDS_MEASURED:-10}
native_warmup=${NATIVE_WARMUP:-$warmup}
skipped=()

usage() {
  sed -n '2,13s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2
  exit 2
}

say() { printf '%s\n' "$*" >&2; }

for argument in "$@"; do
  case $argument in
    --peers=*) peers=${argument#*=} ;;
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
    kv-*:flotilla) [ -x "$peers/kvload.sh" ] || echo "no kvload.sh in the peers' directory"; return ;;
    kv-*:etcd)
      [ -x "$peers/kvload.sh" ] || { echo "no kvload.sh in the peers' directory"; return; }
      command -v etcd >/dev/null || echo "etcd is not installed"
      return ;;
    kv-*:* | *:etcd) echo "$other_kind"; return ;; # a library and a key-value store have no row in common
  esac
  case $system in
    flotilla | default) ;;
    jraft)
      [ -x "$peers/run.sh" ] || { echo "no run.sh in the peers' directory"; return; }
      [ "$workload" != idle ] || echo "cannot start 1,000 groups on a machine of this size" ;;
    pebble | tan)
      [ -x "$peers/dragonboat.sh" ] || { echo "no dragonboat.sh in the peers' directory"; return; }
      command -v go >/dev/null || [ -x "${DRAGONBOAT_BIN:-}" ] || { echo "needs Go"; return; }
      [ "$system" = pebble ] || [ "$groups" -lt 500 ] || { echo "needs over 75 GB of disk from 500 groups on"; return; }
      [ "$system" = pebble ] || [ "$workload" = write ] || echo "$workload does not touch its log store" ;;
    *) echo "no such system" ;;
  esac
}

# All systems get the same warm-up for idle groups, so that the steady state is measured.
idle_warmup=$warmup

# True once a node answers at $1; false after a minute.
answers() {
  local tries
  for ((tries = 0; tries < 600; tries++)); do
    ! curl -sf -o /dev/null "$1" || return 0
    sleep 0.1
  done
  return 1
}

# Runs kvload.sh against three nodes: puts, puts without a warm-up, or reads of earlier puts.
run_kv() {
  local system=$1 op=${2#kv-} data=$module/target/kv from=$native_warmup for=$seconds addresses members n pids=()
  rm -rf "$data"
  mkdir -p "$data"
  if [ "$system" = etcd ]; then
    addresses=127.0.0.1:17102,127.0.0.1:17104,127.0.0.1:17106
    "$peers/kvload.sh" etcd "$data" 17101 >&2 &
    pids=($!)
  else
    addresses=127.0.0.1:17002,127.0.0.1:17012,127.0.0.1:17022
    members=n1=127.0.0.1:17001,n2=127.0.0.1:17011,n3=127.0.0.1:17021
    for n in 1 2 3; do
      "$here/kv/bin/flotilla-kv" "--host.id=n$n" "--data.dir=$data/n$n" "--members=$members" >&2 &
      pids+=($!)
    done
  fi
  local load=("$peers/kvload.sh" "-kind=${system/flotilla/http}" "-addrs=$addresses" "-size=$4" "-c=$5")
  for n in ${addresses//,/ }; do answers "$n/$([ "$system" = etcd ] && echo health || echo readyz)" || break; done
  case $op in
    start) op=put from=0 for=12 ;;
    get | stale) "${load[@]}" -op=put -w=0 -s=3 >&2 ;;
  esac
  # Renames the fields to those that the table uses.
  "${load[@]}" "-op=$op" "-w=$from" "-s=$for" \
    | sed -E 's/^\{(.*"p50_ms":([0-9]+)(\.([0-9]{1,3}))?[^0-9].*"per_s":([0-9]+).*)/{"ops_per_s":\5,"p50_us":\2.\4e3,\1/' || true
  kill "${pids[@]}"
  wait "${pids[@]}" || true
  rm -rf "$data"
}

run_etcd() { run_kv etcd "$@"; }

run_flotilla() {
  if [[ $1 = kv-* ]]; then
    run_kv flotilla "$@"
    return
  fi
  local settings=(--warmup="$warmup")
  [ "$1" != idle ] || settings=(--warmup="$idle_warmup")
  HEAP=${HEAP:-4g} JOPTS="-XX:+UseTransparentHugePages ${JOPTS:-}" \
    "$here/benchmark.sh" "$1" --groups="$2" --payload="$3" --window="$4" --seconds="$seconds" "${settings[@]}" "${@:5}"
}

run_default() { run_flotilla "$@" --apply-with-step=false --apply-workers=2 --machine=memory; }

# Settings as in the peers' README: fewer send threads for two cores, a smaller memtable for larger payloads.
run_jraft() {
  local memtable=()
  [ "$3" -lt 1024 ] || memtable=(--memtablemb=16)
  HEAP=${PEER_HEAP:-6g} \
    JOPTS="-Djraft.append.entries.threads.send=2 -XX:+AlwaysPreTouch -XX:+UseTransparentHugePages" \
    "$peers/run.sh" PeerBench --peer=jraft --mode="$1" --groups="$2" --payload="$3" --window="$4" \
    --warmup="$warmup" --seconds="$seconds" "${memtable[@]}"
}

run_dragonboat() {
  local store=$1
  shift
  local settings=(--workers 4 --shards 4 --driver ring --store "$store" --logdb default --warmup "$native_warmup")
  # The same timeouts with a tenth of the ticks, which otherwise take all the CPU.
  [ "$2" -lt 500 ] || settings+=(--rtt 50 --election 20 --heartbeat 2)
  [ "$1" != idle ] || settings=(--workers 4 --shards 4 --store "$store" --logdb tiny --rtt 50 --election 20 --heartbeat 2 --warmup "$idle_warmup")
  (cd "$peers" && ./dragonboat.sh --mode "$1" --groups "$2" --payload "$3" --window "$4" --seconds "$seconds" "${settings[@]}")
}

run_pebble() { run_dragonboat pebble "$@"; }
run_tan() { run_dragonboat tan "$@"; }

label() {
  case $1 in
    jraft) echo sofa-jraft ;;
    default) echo flotilla-default ;;
    pebble | tan) echo "dragonboat-$1" ;;
    *) echo "$1" ;;
  esac
}

# Prints the JSON line of one run, tagged with row, run and system. A run without output is reported and skipped.
measure() {
  local row=$1 run=$2 system=$3 line
  local -a what
  what=("$(cell "$row" 2)" "$(cell "$row" 3)" "$(cell "$row" 4)" "$(cell "$row" 5)")
  line=$("run_$system" "${what[@]}" 2>"$module/target/compare.err" | grep '^{' | tail -n 1) || true
  if [ -z "$line" ]; then
    say "  $system printed no result:"
    tail -n 5 "$module/target/compare.err" >&2
    skipped+=("$row run $run of $system: no result")
    return 0
  fi
  line=${line/'"system":"flotilla",'/}
  printf '{"row":"%s","run":%s,"system":"%s",%s\n' "$row" "$run" "$(label "$system")" "${line#\{}"
}

compare_row() {
  local row=$1 system run reason
  local -a fit=()
  [ -n "$(cell "$row" 2)" ] || { say "no row \"$row\" in $rows_file; available rows:" $(all_rows); exit 2; }
  for system in ${systems//,/ }; do
    reason=$(unfit "$system" "$(cell "$row" 2)" "$(cell "$row" 3)")
    case $reason in
      '') fit+=("$system") ;;
      "$other_kind") ;;
      *) skipped+=("$row: $system skipped: $reason") ;;
    esac
  done
  : > "$results/$row.jsonl.new"
  for ((run = 1; run <= runs; run++)); do
    for system in "${fit[@]}"; do
      say "$row, run $run of $runs: $system"
      measure "$row" "$run" "$system" | tee -a "$results/$row.jsonl.new" | figures >&2
    done
  done
  mv "$results/$row.jsonl.new" "$results/$row.jsonl"
}

figures() { grep -oE '"(ops_per_s|p50_us|cpu_us_per_op|cpu_pct_of_one_core|all_leaders_ms|failed)":("[^"]*"|[^,}]*)' | tr '\n' ' ' | sed 's/^/  /;s/$/\n/' || true; }

table() {
  local page=()
  [ "$results" != "$module/results" ] || page=("$module/SPEED.md")
  "$java" -cp "$module/target/classes:$module/target/lib/*" io.flotilla.example.benchmark.ResultTable \
    "$rows_file" "$results" "${page[@]}"
}

"$here/benchmark.sh" build
mkdir -p "$results"
if ! $table_only; then
  if [ -n "$peers" ]; then
    peers=$(cd "$peers" && pwd)
  elif [[ ! $systems =~ ^((flotilla|default),?)+$ ]]; then
    say "the other systems' drivers are missing: pass --peers=DIR, or --systems=flotilla to run without them"
    exit 2
  fi
  [ "$rows" != all ] || rows=$(all_rows | paste -sd,)
  for row in ${rows//,/ }; do compare_row "$row"; done
fi
table
if [ ${#skipped[@]} -gt 0 ]; then
  say "" "NOT EVERYTHING WAS COMPARED:"
  printf '  %s\n' "${skipped[@]}" >&2
fi
