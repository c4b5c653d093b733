#!/usr/bin/env bash
# upgrade.sh COMMIT: builds that release, and upgrades three of its servers to this checkout, as the manual says.
# The release's tool deploys, its client places orders throughout, and no call may fail. The run includes a full rollback,
# resizes, a kill, a restore and names. The servers listen on 127.0.0.1, from the port PORT (27700).
# Data and logs are kept in examples/verification/compatibility/target/upgrade until the next run.
set -euo pipefail
[ $# = 1 ] || { sed -n '2,5s/^# //p' "${BASH_SOURCE[0]}" >&2; exit 2; }
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$here/../../../common.sh"

# This example depends on the shards and the tool in both releases.
use_example documents "this checkout"
work=$root/examples/verification/compatibility/target/upgrade sources=$(mktemp -d) port=${PORT:-27700}
trap 'kill -KILL $(jobs -p) 2>/dev/null || true; rm -rf "$sources"' EXIT
old=$work-$(git -C "$root" rev-parse --short "$1") new=$module/target/lib
if [ ! -d "$old" ]; then
  git -C "$root" archive "$1" | tar -x -C "$sources"
  (. "$sources/examples/common.sh" && use_example documents "release $1")
  mkdir -p "${old%/*}"
  mv "$sources/examples/documents/target/lib" "$old"
fi
rm -rf "$work"
mkdir "$work"
cd "$work"
"${java}c" -d classes -cp "$old/*" "$here/Upgrade.java"

# Each release runs with the JVM flags of its own POM.
git -C "$root" show "$1:pom.xml" | sed -n 's:.*<flotilla.jvm.flags>\(.*\)</flotilla.jvm.flags>.*:\1:p' >"$old/jvm.options"
echo "${flags[*]}" >"$work/jvm.options"
options() { if [ "$1" = "$old" ]; then echo "@$old/jvm.options"; else echo "@$work/jvm.options"; fi; }
jvm=("$java" -Xmx256m -XX:TieredStopAtLevel=1 "-Djava.io.tmpdir=$sources")
declare -A pids addresses=([a]=127.0.0.1:$port [b]=127.0.0.1:$((port + 1)) [c]=127.0.0.1:$((port + 2)))
export FLOTILLA_SEEDS=${addresses[a]},${addresses[b]},${addresses[c]}

flotilla() {
  echo "== flotilla $*"
  timeout 300 "${jvm[@]}" "$(options "$tool")" -cp "$tool/*" io.flotilla.cli.Flotilla "$@"
}

configure() {
  local id
  export FLOTILLA_DEPLOYMENT=$1
  for id in a b c; do
    printf '%s\n' "deployment = $1" "id = $id" "directory = $1-$id" "listen = ${addresses[$id]}" \
      "initial.members = a=${addresses[a]},b=${addresses[b]},c=${addresses[c]}" >$id.conf
  done
}

# Arguments: the server, and the directory of its jars.
start() {
  sed -i '/^allow.rollback/d' "$1.conf"
  [ "$2" = "$old" ] || echo 'allow.rollback = true' >>"$1.conf"
  "${jvm[@]}" "$(options "$2")" -cp "classes:$2/*" Upgrade "${mode:-serve}" "$1.conf" >>"$1.log" 2>&1 &
  pids[$1]=$!
}

stop() {
  kill "-$2" "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
}

deploy() {
  flotilla drain "$1"
  flotilla check-stop "$1"
  stop "$1" TERM
  start "$1" "$2"
  flotilla status --wait
}

audit() {
  "${jvm[@]}" "$(options "$new")" -cp "classes:$new/*" Upgrade audit | grep -v ' DEBUG '
  flotilla check
}

tool=$old
configure upgraded
for id in a b c; do start $id "$old"; done
flotilla status --wait
"${jvm[@]}" "$(options "$old")" -cp "classes:$old/*" Upgrade load >load.log 2>&1 &
load=$!
deploy a "$new"
deploy b "$new"
flotilla resize 4
flotilla check
deploy c "$new"
for id in a b c; do deploy $id "$old"; done
flotilla check
for id in a b c; do deploy $id "$new"; done
flotilla backup backup-by-release
flotilla check

tool=$new
flotilla resize 3
stop b KILL
start b "$new"
flotilla status --wait
touch stop
wait $load || { tail -n 30 load.log; exit 1; }
flotilla backup backup | tee backup.out
grep -q '; one point in time; a consistent cut' backup.out
audit

for id in a b c; do stop $id TERM; done
configure restored
for id in a b c; do flotilla restore backup --settings $id.conf; done
for id in a b c; do start $id "$new"; done
flotilla status --wait
audit
for id in a b c; do stop $id TERM; done

# Names work in a mixed cluster, also after a server's return to the release, and with either tool.
mode=serve-plain
configure named
start a "$new"
start b "$new"
start c "$old"
tool=$old
flotilla status --wait
flotilla create-group acme
deploy c "$new"
deploy a "$old"
tool=$new
flotilla create-group other
stop a KILL
start a "$new"
flotilla status --wait
flotilla check
for tool in "$old" "$new"; do [ "$(flotilla names | grep -c 'acme\|other')" = 2 ]; done
for id in a b c; do stop $id TERM; done
echo "the upgrade from $1 has passed"
