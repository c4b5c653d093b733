#!/usr/bin/env bash
# last-release.sh: builds the last release's tutorials and teaching examples against this checkout, and runs them.
# Each patch in upgrade-steps is the upgrade step of a break, and is first applied to that copy.
# The copy is in a temporary directory, which a failure leaves behind.
set -euo pipefail
shopt -s nullglob
[ $# = 0 ] || { sed -n '2,4s/^# //p' "${BASH_SOURCE[0]}" >&2; exit 2; }
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
root=$(git -C "$here" rev-parse --show-toplevel)
release=$("$root/.ci/selected-tests" --last-release)

examples=(hello counters orders ledger tenants documents verification/integration)
# The tests that run the tutorials, or that the manual shows. The others test the library, and may use its internals.
tests=(HelloTest EmbeddingPageTest CounterSimulationTest CountersTest TutorialTest RoutesTest LedgerTest
  NotesDatabaseTest TenantSimulationTest ManualTest)
# These only compile.
compiled=(OrdersTest ExpiryTest DocumentsTest Calling Greetings ThreeHosts ManualBlocks FileTotal RealHosts)

version() { sed -n 's|^  <version>\(.*\)</version>|\1|p'; }

work=$(mktemp -d)
echo "== the copy is in $work"
cd "$work"
git -C "$root" ls-files -z -co --exclude-standard -- . ':!examples' ':!raft-core/docs' ':!README.md' |
  tar -C "$root" --null --ignore-failed-read -T - -c | tar -x
git -C "$root" archive "$release" examples raft-core/docs README.md | tar -x
old=$(git -C "$root" show "$release:pom.xml" | version)
grep -rlF --include='*.xml' --include='*.md' "$old" examples raft-core/docs | xargs sed -i "s/${old//./\\.}/$(version <pom.xml)/g"
# The release's examples keep their own versions of the libraries that the root POM no longer names.
git -C "$root" show "$release:pom.xml" | grep -oE '<[a-z0-9-]+\.version>[^<]*</[^>]*>' | while read -r property; do
  grep -qF "${property%%>*}>" pom.xml || sed -i "0,/<properties>/s|<properties>|&$property|" pom.xml
done
for step in "$here"/upgrade-steps/*.patch; do
  echo "== the upgrade step ${step##*/}"
  patch -p1 --no-backup-if-mismatch <"$step"
done
kept=$(IFS='|' && echo "${tests[*]}|${compiled[*]}")
find examples -path '*/src/test/*.java' | grep -vE "/($kept)[.]java$" | xargs rm
# The library's test jars are needed only for its test kits.
find raft-* statemachine -path '*/src/test/*.java' -delete

modules=$(IFS=, && echo "${examples[*]/#/examples/}")
mvn -B verify -T1 -Pquick -pl "$modules" -am "-Dtest=$(IFS=, && echo "${tests[*]}")"
for name in hello ledger tenants documents; do
  echo "== examples/$name.sh of $release"
  touch "examples/$name/target/.built"
  "examples/$name.sh"
done
rm -rf "$work"
echo "the examples of $release work with this checkout"
