# Sourced by ondisk.sh, simpleondisk.sh and tcp.sh. Needs JDK 25 and Maven; JAVA_HOME selects the JDK.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"
export LC_ALL=C.UTF-8
use_example ondisk "the on-disk examples"
program=("$java" "${flags[@]}" -Xmx512m $(default_collector Serial) -cp "$classpath")
# On few processors the optimizing compiler costs several JVMs more than it saves them.
[ "$(getconf _NPROCESSORS_ONLN)" -gt 3 ] || program+=(-XX:TieredStopAtLevel=1)
# Huge pages reduce TLB misses. The JVM rejects the flag on other systems, and warns if the kernel has them turned off.
! grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled || program+=(-XX:+UseTransparentHugePages)
program+=(-Dio.netty.leakDetection.level=disabled)
package=io.flotilla.example.ondisk
servers=()

# begin NAME: makes an empty directory for this run, $data. On exit, the script stops all servers and deletes it.
begin() {
  mkdir -p "$root/examples/target"
  data=$(mktemp -d "$root/examples/target/$1.XXXXXX")
  trap 'kill "${servers[@]}" 2>/dev/null || true; wait; rm -rf "$data"' EXIT
}

# serve CLASS ARGUMENTS ...: starts a server in the background.
serve() {
  "${program[@]}" "$package.$1" "${@:2}" > "$data/server${#servers[@]}.log" 2>&1 &
  servers+=($!)
}

# await_servers: waits up to 120 s until all started servers are listening, and sets $addresses.
await_servers() {
  local i address deadline=$((SECONDS + 120))
  addresses=()
  for i in "${!servers[@]}"; do
    until address=$(sed -n 's/.*: listening on \([0-9.:]*\)$/\1/p' "$data/server$i.log") && [ -n "$address" ]; do
      if ! kill -0 "${servers[$i]}" 2>/dev/null || [ $SECONDS -ge $deadline ]; then
        echo "a server did not start:" >&2
        tail -n 5 "$data/server$i.log" >&2
        exit 1
      fi
      sleep 0.2
    done
    addresses+=("$address")
  done
}
