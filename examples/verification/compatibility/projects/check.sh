#!/usr/bin/env bash
# Builds and runs three Maven projects against the installed artifacts, so run "mvn install" first.
# Each must work, or fail at the start with the lines that its POM needs. It must then work with those lines.
# It also runs spring.sh with Maven and Gradle, also on the JDK in NEWER_JAVA_HOME.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' "$here/../../../../pom.xml")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() {
  cat output
  printf 'projects: %s\n' "$*" >&2
  exit 1
}

dependency() { echo "<dependency><groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version>${4:-}</dependency>"; }
flotilla() { dependency io.flotilla "flotilla-$1" "$version"; }

# Arguments: the main class, the dependencies, and the managed dependencies. Returns the program's exit code.
run() {
  rm -rf src target data
  mkdir -p src/main/java
  cp "$here/$1.java" src/main/java
  cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId><artifactId>project</artifactId><version>1.0</version>
  <properties><maven.compiler.release>25</maven.compiler.release></properties>
  <dependencyManagement><dependencies>${3:-}</dependencies></dependencyManagement>
  <dependencies>$2</dependencies>
  <build><plugins>
    <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
    <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
  </plugins></build>
</project>
END
  mvn -B -q compile dependency:build-classpath -Dmdep.outputFile=target/path >output 2>&1 || fail "the project does not build"
  timeout 180 java -cp "target/classes:$(cat target/path)" "$1" >output 2>&1
}

# The POM lines in the first error of the last run.
advice() { sed -n '/^\tat /q; /^ *</p' output; }

echo "== protobuf-java-util, with Gson 2.8.9, before the server"
listed=$(dependency com.google.protobuf protobuf-java-util 3.25.5)$(flotilla server)$(flotilla rocksdb)
run Server "$listed" || fail "the server has failed beside the old Gson"

echo "== a client with only the shaded transport"
run Client "$(flotilla raft-transport-shaded)" || fail "the client has failed"

echo "== Netty 4.1, the server and the shaded transport"
bom=$(dependency io.netty netty-bom 4.1.118.Final '<type>pom</type><scope>import</scope>')
listed=$(dependency io.netty netty-handler 4.1.118.Final)$(flotilla rocksdb)
if run Server "$listed$(flotilla server)$(flotilla raft-transport-shaded)" "$bom"; then fail "the old Netty was not refused"; fi
advice | grep . || fail "the error has no lines for the POM"
run Server "$listed$(advice)" "$bom" || fail "these lines do not help"

passed=3
tools=(maven)
if command -v gradle >/dev/null; then tools+=(gradle); else echo "== skipped: the Gradle projects, because Gradle is not installed"; fi
jdks=("${JAVA_HOME:-}")
if [ -n "${NEWER_JAVA_HOME:-}" ]; then jdks+=("$NEWER_JAVA_HOME"); else echo "== skipped: a newer JDK, because NEWER_JAVA_HOME is not set"; fi
for tool in "${tools[@]}"; do
  for jdk in "${jdks[@]}"; do
    echo "== Spring Boot with $tool, on ${jdk:-the default JDK}"
    env ${jdk:+"JAVA_HOME=$jdk"} "$here/spring.sh" "$tool"
    passed=$((passed + 1))
  done
done

echo "$passed passed, 0 failed"
