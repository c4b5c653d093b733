#!/usr/bin/env bash
# Runs the orders service of release 0.9 on 127.0.0.1:8080, with its data in ./orders-data. Arguments are Spring Boot's.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
use_example verification/compatibility/orders "the orders service of release 0.9"
exec "$java" "${flags[@]}" -cp "$classpath" io.flotilla.compatibility.orders.OrdersApplication "$@"
