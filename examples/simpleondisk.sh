#!/usr/bin/env bash
# simpleondisk.sh: starts three counter nodes, runs the test client twice, and stops the nodes.
# simpleondisk.sh -node N -port N ...: runs one node until stopped; -help lists the flags. -dir defaults to a directory in
# examples/target.
# simpleondisk.sh client HOST:PORT ...: runs only the test client, against the nodes' HTTP ports.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/servers.sh"

if [ "${1:-}" = client ]; then exec "${program[@]}" "$package.simple.CounterClient" "${@:2}"; fi
[ $# -eq 0 ] || exec "${program[@]}" "$package.simple.SimpleOnDisk" -dir "$root/examples/target/raftdata-simpleondisk" "$@"
begin simpleondisk
for node in 10000 10001 10002; do serve simple.SimpleOnDisk -node $node -port 0 -dir "$data"; done
await_servers
"${program[@]}" "$package.simple.CounterClient" "${addresses[@]}"
"${program[@]}" "$package.simple.CounterClient" "${addresses[@]}"
