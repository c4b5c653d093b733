#!/usr/bin/env bash
# The Python beside this script and the Java in the client module are written by it, from ../main/thrift/flotilla-kv.thrift, with the Thrift compiler 0.17.0 (Debian's
# thrift-compiler). Run it after a change there, and commit what it writes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

[ "$(thrift --version)" = "Thrift version 0.17.0" ] || { echo "needs the Thrift compiler 0.17.0" >&2; exit 1; }
java=../../client/src/generated/java
rm -rf "$java" python
mkdir "$java" python
thrift --gen java:generated_annotations=suppress,unsafe_binaries -out "$java" ../main/thrift/flotilla-kv.thrift
thrift --gen py -out python ../main/thrift/flotilla-kv.thrift

# What this compiler writes for libthrift's own servers does not compile with libthrift 0.21 and later; the node does not use it.
service=$java/io/flotilla/example/kv/thrift/KeyValue.java
sed -i -e '/^  public static class Processor</,/^  }$/d' -e '/^  public static class AsyncProcessor</,/^  }$/d' "$service"
# Nor does anything here use Java serialization, which the build bans.
for indent in '  ' '    '; do
  sed -i "/^${indent}private void \\(write\\|read\\)Object(/,/^${indent}}\$/d" "$java"/io/flotilla/example/kv/thrift/*.java
done
# A script that only prints what it could call, and an empty file.
rm -f python/flotilla_kv/KeyValue-remote python/__init__.py
