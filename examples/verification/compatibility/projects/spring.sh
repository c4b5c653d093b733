#!/usr/bin/env bash
# Builds and tests SpringService.java against the installed artifacts, as a project of its own, and runs its jar as a server
# and as a client. No JVM gets an access flag.
# Argument: maven or gradle. JAVA_HOME selects the JDK. Needs curl.
set -euo pipefail
tool=$1
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' "$here/../../../../pom.xml")
boot=$(sed -n 's|.*<spring-boot.version>\(.*\)<.*|\1|p' "$here/../../../../pom.xml")
readonly SERVER=26130 CLIENT=26131 RAFT=127.0.0.1:26132
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
trap 'kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$work"

fail() {
  tail -n 60 ./*.log
  printf 'Spring Boot %s with %s and %s: %s\n' "$boot" "$tool" "$java" "$*" >&2
  exit 1
}

build_with_maven() {
  cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>$boot</version><relativePath/></parent>
  <groupId>com.example</groupId><artifactId>service</artifactId><version>1.0</version>
  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-spring-boot-starter</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build><plugins>
    <plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin>
  </plugins></build>
</project>
END
  mvn -B -q package >build.log 2>&1 || fail "the project does not build"
  program=(-jar target/service-1.0.jar)
}

build_with_gradle() {
  echo 'rootProject.name = "service"' >settings.gradle
  cat >build.gradle <<END
plugins { id "application" }
repositories { mavenCentral(); mavenLocal() }
application { mainClass = "com.example.SpringService" }
dependencies {
  implementation platform("org.springframework.boot:spring-boot-dependencies:$boot")
  implementation "io.flotilla:flotilla-spring-boot-starter:$version"
  implementation "org.springframework.boot:spring-boot-starter-webmvc"
  implementation "org.springframework.boot:spring-boot-starter-actuator"
  testImplementation "org.springframework.boot:spring-boot-starter-test"
  testRuntimeOnly "org.junit.platform:junit-platform-launcher"
}
test { useJUnitPlatform() }
END
  gradle --no-daemon -q test installDist >build.log 2>&1 || fail "the project does not build"
  program=(-cp 'build/install/service/lib/*' com.example.SpringService)
}

# Arguments: the name of the log, and properties. $! is then the process.
start() { "$java" -XX:TieredStopAtLevel=1 "${program[@]}" "${@:2}" >"$1.log" 2>&1 & }
call() { curl -sS --noproxy '*' --max-time 60 "http://127.0.0.1:$1$2" "${@:3}" 2>&1; }
has() { [[ $(call "${@:2}") = *"$1"* ]]; }
eventually() {
  local deadline=$((SECONDS + 180))
  until "$@"; do
    [ $SECONDS -lt $deadline ] || fail "this stays false: $*"
    sleep 0.2
  done
}

mkdir -p src/{main,test}/java/com/example src/main/resources
cp "$here/SpringService.java" src/main/java/com/example
cp "$here/SpringServiceTest.java" src/test/java/com/example
cat >src/main/resources/application.properties <<END
server.address=127.0.0.1
management.endpoints.web.exposure.include=health,prometheus
management.endpoint.health.probes.enabled=true
management.endpoint.health.group.readiness.include=readinessState,flotilla
management.endpoint.health.group.liveness.include=livenessState,flotillaLiveness
flotilla.problem-details.enabled=true
#---
spring.config.activate.on-profile=!client
flotilla.directory=file:./data
flotilla.listen=$RAFT
flotilla.zone=\${NO_SUCH_ZONE:}
flotilla.election-timeout=PT2S
flotilla.state.memory.bytes=64MB
END
echo flotilla.replica=1 >src/main/resources/application-wrong.properties
"build_with_$tool"
[ "$(find . -name 'TEST-*.xml' -exec cat {} + | grep -c '<testcase ')" = 2 ] || fail "the two tests have not run"
[ ! -e data ] || fail "a test has used the server's directory"

start wrong --server.port=0 --spring.profiles.active=wrong
if wait $!; then fail "a wrong property was accepted"; fi
grep -q 'flotilla.replica: unknown setting' wrong.log || fail "the error does not name the wrong property"
grep -q 'application-wrong.properties.* - 1:' wrong.log || fail "the error does not name the file and the line"
if grep -q $'^\tat ' wrong.log; then fail "the error has a stack trace"; fi
rm wrong.log

start server --server.port=$SERVER
server=$!
start client --server.port=$CLIENT --spring.profiles.active=client --flotilla.seeds=$RAFT
client=$!
for port in $SERVER $CLIENT; do
  eventually has '"UP"' $port /actuator/health/readiness
  has '"UP"' $port /actuator/health/liveness || fail "the application on port $port is not live"
done
grep -qF "(v$boot)" server.log || fail "another version of Spring Boot runs"
[ -e data/server.json ] || fail "the server does not use its directory"
has '"outcome":"NOT_APPLIED"' $SERVER /invalid -X POST || fail "an error is not a problem detail"
has 'status 400' $CLIENT /invalid -X POST -w 'status %{http_code}' || fail "an invalid request has another status"

# Some versions of Jackson would print this text otherwise.
has '{"note":"\uD83D\uDE00/","total":2.0E23}' $CLIENT /add -d 'amount=2e23&pauseMs=0' || fail "the JSON is not the recorded one"
for meter in flotilla_requests_total flotilla_server_ready flotilla_shards_groups flotilla_rocksdb_; do
  has $meter $SERVER /actuator/prometheus || fail "Actuator lacks $meter"
done

call $SERVER /add -d 'amount=2e23&pauseMs=3000' >answer.log &
request=$!
eventually grep -q 'pausing for 3000' server.log
kill $server
wait $request || true
grep -qF '"total":4.0E23' answer.log || fail "a request has failed during the stop"
wait $server || [ $? = 143 ] || fail "the server has not stopped normally"
eventually has '"DOWN"' $CLIENT /actuator/health/readiness
kill $client
wait $client || [ $? = 143 ] || fail "the client has not stopped normally"
