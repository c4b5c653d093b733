#!/usr/bin/env bash
# Embeds three hosts in one JVM, on the ports 7101 to 7103. One host proposes a greeting, and another reads and prints it.
# Their logs are kept in examples/hello/target/run, so a second run restarts the same group.
set -euo pipefail
[ $# = 0 ] || { echo "usage: examples/hello.sh" >&2; exit 2; }
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example hello "the embedding example"
exec "$java" "${flags[@]}" "-Dlogback.configurationFile=$module/logback.xml" -cp "$classpath" io.flotilla.example.hello.Hello "$module/target/run"
