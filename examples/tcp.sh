#!/usr/bin/env bash
# tcp.sh: runs the whole TCP benchmark (a plain server, three Raft servers, both clients, this disk's fsync latency),
# prints a Markdown table that compares the results with mraft's published figures, and stops the servers.
# tcp.sh plain-server|raft-server|plain-client|raft-client ...: runs one program; -help lists its arguments.
# By default a Raft server keeps its data in examples/target.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/servers.sh"

case ${1:-} in
  '') ;;
  plain-server) exec "${program[@]}" "$package.tcp.PlainServer" "${@:2}" ;;
  raft-server)
    [ $# -ne 3 ] || set -- "$@" "$root/examples/target/raftdata-tcp"
    exec "${program[@]}" "$package.tcp.RaftServer" "${@:2}"
    ;;
  plain-client) exec "${program[@]}" "$package.tcp.PlainClient" "${@:2}" ;;
  raft-client) exec "${program[@]}" "$package.tcp.RaftClient" "${@:2}" ;;
  *) sed -n '2,5s/^# \{0,1\}//p' "${BASH_SOURCE[0]}" >&2; exit 2 ;;
esac
begin tcp
serve tcp.PlainServer 0
for node in 10000 10001 10002; do serve tcp.RaftServer $node 0 "$data"; done
await_servers
"${program[@]}" "$package.tcp.Comparison" "$data" "${addresses[@]}"
echo
echo "$(nproc) cores ($(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)), $(uname -sr), $("$java" -version 2>&1 | grep ' version "')"
