#!/usr/bin/env bash
# ondisk.sh: starts three attribute store nodes, sends a request to each route, and stops the nodes.
# ondisk.sh -node N -port N ...: runs one node until stopped; -help lists the flags. -dir defaults to a directory in
# examples/target.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/servers.sh"

[ $# -eq 0 ] || exec "${program[@]}" "$package.OnDisk" -dir "$root/examples/target/raftdata-ondisk" "$@"
begin ondisk
for node in 10000 10001 10002; do serve OnDisk -node $node -port 0 -dir "$data"; done
await_servers
"${program[@]}" "$package.Tour" "${addresses[@]}"
