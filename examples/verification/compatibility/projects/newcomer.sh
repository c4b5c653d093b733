#!/usr/bin/env bash
# newcomer.sh: starts the tutorial's servers outside the checkout, from the installed artifacts, so run "mvn install" first.
# It then runs server a in both ways of "Ship a service" in install.md. All commands come from those two pages.
set -euo pipefail
[ $# = 0 ] || { sed -n '2,3s/^# //p' "${BASH_SOURCE[0]}" >&2; exit 2; }
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../../.." && pwd)
version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' "$root/pom.xml")
work=$(mktemp -d)
trap 'status=$?; kill -9 $(jobs -p) 2>/dev/null || true; [ $status = 0 ] || tail -n 30 "$work"/orders/*.log; rm -rf "$work"' EXIT
export PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
# The optimizing compiler would slow these short runs, and a killed server leaves its native libraries behind.
export JDK_JAVA_OPTIONS="-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=$work ${JDK_JAVA_OPTIONS:-}"
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" MAVEN_ARGS="-q ${MAVEN_ARGS:-}"

fail() {
  printf 'newcomer: %s\n' "$*" >&2
  exit 1
}

# Prints a code block. Arguments: the page, the language, and the block's number among those of that language.
block() {
  awk -v fence='```'"$2" -v wanted="$3" '/^```/ { inside = $0 == fence && ++seen == wanted; next } inside' \
    "$root/raft-core/docs/start/$1.md"
}

# Replaces server a by the last command of a block of install.md, after the others. Arguments: its number and a name.
ship() {
  echo "== $2"
  kill "$(cat a.pid)"
  wait "$(cat a.pid)" || true
  eval "$(block install sh "$1" | sed '$d')"
  eval "exec $(block install sh "$1" | tail -n 1)" >"$2.log" 2>&1 &
  echo $! >a.pid
  flotilla status --wait --ready a
  [ "$(order place "$2")" = "$2 is UNPAID" ] || fail "the order $2 was not placed"
  grep -q ' INFO ' "$2.log" || fail "the $2 has no log"
  if grep '^WARNING' "$2.log"; then fail "the JVM warns about the $2"; fi
}

for example in hello orders; do
  grep -q "<flotilla.version>$version<" "$root/examples/$example/tutorial-pom.xml" ||
    fail "examples/$example/tutorial-pom.xml does not name version $version"
done

echo "== the tutorial"
mkdir "$work/flotilla" # the tutorial makes its project beside the checkout
cd "$work/flotilla"
ln -s "$root/examples" "$root/raft-core" .
eval "$(block tutorial sh 1 | grep -v '^mvn -B install')"
eval "$(block tutorial sh 2)" >tutorial.log
[ "$(tail -n 2 tutorial.log)" = "$(block tutorial text 1)" ] || fail "the tutorial prints other lines than its page"

block install xml 1 | sed -i '/<plugins>/r /dev/stdin' pom.xml
ship 1 jar
[ "$(jar tf target/orders.jar | grep -c librocksdbjni)" = 1 ] || fail "the jar lacks RocksDB, or has it for other platforms"

block install java 1 >src/main/java/module-info.java
ship 2 module
kill $(cat ?.pid)
wait
echo "3 passed, 0 failed"
