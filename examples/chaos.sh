#!/usr/bin/env bash
# chaos.sh [--seconds=N] [--seed=N] [--nodes=3|5] [--replicas=3] [--history=FILE]: runs key-value nodes as processes with
# a proxy on each link, injects seeded faults, and checks that the clients' history is linearizable.
# chaos.sh --workload=operator: five nodes with placement are removed, added, wiped, drained, restarted, backed up and
# checked during the faults. Batches and the Java client join the load, and a ready node must serve.
# --operations=A,B selects among remove_and_add, wipe, wipe_two, rolling_restart, drain, backup and check.
# chaos.sh --workload=coordination: adds transactions, TTLs, locks and watchers, under kills and partitions, and with
# --replicas also moves. Money must be conserved, lock holders must not overlap, fencing tokens must grow, keys must
# expire but not early, and watchers must get each change once and in order. "rescans" counts their 410 answers.
# --coordination adds the same load and checks to the two above. For a long run with all faults:
#   chaos.sh --coordination --nodes=5 --replicas=3 --seconds=1800
# --round-trip-ms, --bandwidth-mbit and --flush-ms slow the links between the nodes, and their log stores.
# chaos.sh --workload=service: document servers with TLS, plain groups and shards, under the load of a ClusterClient. The
# tool flotilla adds and removes servers, replaces a wiped disk, restarts all in turn, resizes, backs up during a resize,
# and restores onto another number of servers. A server is killed during each operation, and each runs at least once. A
# restore must have every write that was acknowledged before its backup began. Timers must fire once and not early, events
# must arrive in order, searches must find each key, and request ids must hold. --operations=A,B selects among
# add_and_remove, replace_dead, wipe, rolling_restart, resize, lose_majority and backup_and_restore. It takes neither --coordination nor
# the three options that slow things down.
# chaos.sh --workload=entities: the same, but the shards have entities that draw random numbers and throw at random.
# The last line is JSON: "good" is the verdict. On failure, "wrong" gives the reason and "kept" the directory with the
# nodes' data, their logs and the history.
# chaos.sh build: builds without running. chaos.sh check-history FILE: same as examples/check-history.
# Builds on first use; needs JDK 25 and Maven.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example verification/chaos "chaos" kv documents
[ "${1:-}" != build ] || exit 0
if [ "${1:-}" = check-history ]; then
  shift
  exec "$java" $(default_collector Serial) -XX:TieredStopAtLevel=1 -cp "$classpath" io.flotilla.history.CheckHistory "$@"
fi
exec "$java" "${flags[@]}" -Xmx1g $(default_collector Serial) -cp "$classpath" io.flotilla.example.chaos.Chaos \
  --directory="$root/examples/target/chaos" "$@"
