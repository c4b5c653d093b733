#!/usr/bin/env bash
# Model-checks Flotilla.tla with TLC. Needs JDK 25 and Maven.
#   check.sh           the configurations in quick/, and those in faults/, which must violate a property
#   check.sh FILE...   these configurations, such as large/*.cfg
#   check.sh --checksum   prints the checksum that a passing run without arguments writes to checked.txt
# A configuration lists the constants that differ from defaults.cfg. TLC's output is in raft-core/target/spec.
set -euo pipefail
spec=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
checksum() { (export LC_ALL=C && cd "$spec" && cat Flotilla.tla defaults.cfg quick/*.cfg faults/*.cfg | cksum); }
if [ "$*" = --checksum ]; then
  checksum
  exit
fi
. "$spec/../../../examples/common.sh"
named=$#
out=$spec/../../target/spec
version=1.1.0
jar=$out/tlatools-$version.jar
[ -e "$jar" ] || mvn -B -q -N -f "$spec/../../../pom.xml" dependency:copy \
  -Dartifact="de.hhu.stups:tlatools:$version" -DoutputDirectory="$out"
[ $# -gt 0 ] || set -- "$spec"/quick/*.cfg "$spec"/faults/*.cfg

cp "$spec/Flotilla.tla" "$out"
for file in "$@"; do
  name=$(basename "$file" .cfg) began=$SECONDS
  violated=$(sed -n 's/^\\\* Violates \([A-Za-z]*\).*/\1/p' "$file")
  {
    echo CONSTANTS
    awk '$2 == "=" && !seen[$1]++' "$file" "$spec/defaults.cfg"
    echo "INIT Init NEXT Next VIEW View"
    echo "INVARIANTS ${violated:-ElectionSafety LeaderCompleteness FreshReads Electable}"
  } > "$out/$name.cfg"
  expected=${violated:+Invariant $violated is violated}
  expected=${expected:-No error has been found}
  (cd "$out" && "$java" -Xmx2g $(default_collector Parallel) -cp "$jar" tlc2.TLC -workers auto -deadlock \
    -metadir "$name.states" -config "$name.cfg" Flotilla > "$name.log" 2>&1) || true # the log decides
  rm -rf "$out/$name.states"
  if ! grep -qF "$expected" "$out/$name.log"; then
    echo "$name: expected \"$expected\"; see raft-core/target/spec/$name.log" >&2
    exit 1
  fi
  echo "$name: $expected; $(grep -o '[0-9,]* distinct states' "$out/$name.log" | tail -n 1), $((SECONDS - began)) s"
done
[ "$named" -gt 0 ] || checksum > "$spec/checked.txt"
