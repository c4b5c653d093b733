#!/usr/bin/env bash
# Runs a sharded ledger on five host processes with 200 groups, on loopback. Under load, groups are created, moved and
# destroyed, one host is killed and one is drained. Then every account is audited. The last line is JSON.
# Data and logs are kept in examples/ledger/target/run until the next run.
set -euo pipefail
if [ $# -gt 0 ]; then
  echo "usage: examples/ledger.sh (it takes no arguments)" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example ledger "the ledger"
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -XX:TieredStopAtLevel=1 -cp "$classpath" io.flotilla.example.ledger.demo.LedgerDemo "$module/target/run"
