#!/usr/bin/env bash
# Runs a job queue on five host processes, on loopback. Tenants come and go while hosts are killed, wiped and drained.
# The last line is JSON.
# Data and logs are kept in examples/jobs/target/run until the next run.
set -euo pipefail
if [ $# -gt 0 ]; then
  echo "usage: examples/jobs.sh (it takes no arguments)" >&2
  exit 2
fi
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

use_example jobs "the job queue"
rm -rf "$module/target/run"
exec "$java" "${flags[@]}" -XX:TieredStopAtLevel=1 -cp "$classpath" io.flotilla.example.jobs.demo.JobsDemo "$module/target/run"
