#!/usr/bin/env bash
# Runs a SQLite database for each of 200 tenants on three server processes, on loopback. Under load, a server is killed,
# a tenant is dropped and another is restored. Then every acknowledged write is checked. The last line is JSON.
# Data and logs are kept in examples/tenants/target/run until the next run.
set -euo pipefail
if [ $# -gt 0 ]; then
  echo "usage: examples/tenants.sh (it takes no arguments)" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example tenants "the tenants' service"
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -XX:TieredStopAtLevel=1 -cp "$classpath" io.flotilla.example.tenants.demo.TenantsDemo "$module/target/run"
