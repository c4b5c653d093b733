<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.flotilla</groupId>
  <artifactId>flotilla-parent</artifactId>
  <version>0.14.0</version>
  <packaging>pom</packaging>
  <name>Flotilla</name>
  <description>A multi-group Raft engine for the JVM</description>

  <modules>
    <module>statemachine</module>
    <module>statemachine/rocksdb</module>
    <module>raft-core</module>
    <module>raft-core/bom</module>
    <module>raft-core/json</module>
    <module>raft-core/micrometer</module>
    <module>raft-core/testkit</module>
    <module>raft-core/server</module>
    <module>raft-core/shards</module>
    <module>raft-core/shards/testkit</module>
    <module>raft-core/cli</module>
    <module>raft-core/spring-boot-starter</module>
    <module>raft-logdb</module>
    <module>raft-transport</module>
    <module>raft-transport/shaded</module>
    <module>examples</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <agrona.version>2.7.2</agrona.version>
    <jctools.version>4.0.7</jctools.version>
    <slf4j.version>2.0.20</slf4j.version>
    <netty.version>4.2.22.Final</netty.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <!-- Its native library must stay on LMDB 0.9, whose files the log and the key-value store use. -->
    <lmdbjava.version>0.10.0</lmdbjava.version>
    <libthrift.version>0.25.0</libthrift.version>
    <logback.version>1.6.10</logback.version>
    <jspecify.version>1.0.1</jspecify.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <gson.version>2.15.0</gson.version>
    <jackson.version>2.23.1</jackson.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <!-- The Spring Framework of that Spring Boot. -->
    <spring.version>7.1.1</spring.version>
    <picocli.version>4.7.7</picocli.version>
    <micrometer.version>1.18.1</micrometer.version>
    <prometheus.version>1.10.0</prometheus.version>
    <jmh.version>1.37</jmh.version>
    <rocksdb.version>11.14.0</rocksdb.version>

    <junit.version>5.14.5</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <!-- Pinned: later releases of jqwik print text into test output that is not meant for people. Do not update. -->
    <jqwik.version>1.9.3</jqwik.version>
    <archunit.version>1.5.1</archunit.version>
    <jazzer.version>0.30.0</jazzer.version>
    <!-- Compares what threads did at once with every order of it: the only proof of our own racy structures that does not hang on luck alone. -->
    <lincheck.version>3.7</lincheck.version>

    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>

    <!-- The JVM flags of Surefire, forks and scripts. The first ends the JVM's warning about native libraries.
         The property lets the tests and the demos open a log store on macOS. -->
    <flotilla.jvm.flags>--enable-native-access=ALL-UNNAMED -Dflotilla.development=true</flotilla.jvm.flags>
    <!-- True where the command line names the tests: then the other executions of Surefire, which would run the same ones, do not. -->
    <flotilla.named.tests>false</flotilla.named.tests>
    <!-- Skips the second run of the TLS tests, on the JDK's provider. -->
    <flotilla.jdkTls.skip>${flotilla.named.tests}</flotilla.jdkTls.skip>
    <!-- JUnit and jqwik tags that a run leaves out. The profiles "checks" and "long" run those tests. -->
    <excludedGroups>slow,long</excludedGroups>
    <!-- Test JVMs per module. Two modules are built at once, so a second JVM repays its start only in longer runs. -->
    <flotilla.forks>1</flotilla.forks>
    <!-- The seed of the property tests and of the log store's crash tests. .ci/run draws a new one for a release. -->
    <property.seed>1</property.seed>
    <!-- The schedules for each shrinking property. Without a value, ProtocolProperties runs its full number. -->
    <protocol.search>200</protocol.search>
    <!-- The output of the quick and slow tests goes to target/surefire-reports/CLASS-output.txt. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- The profile "checks" overrides the next two properties. -->
    <flotilla.javadoc.phase>install</flotilla.javadoc.phase>
    <flotilla.errorprone/>
    <!-- Test runs are too short to repay the optimizing compiler. A fixed heap on huge pages (Linux only) saves GC time.
         NeverActAsServerClassMachine makes the serial collector the default, here and in .mvn/jvm.config. Unlike UseSerialGC,
         it does not conflict with a collector in the user's MAVEN_OPTS, JAVA_TOOL_OPTIONS or JDK_JAVA_OPTIONS. -->
    <flotilla.test.flags>-XX:TieredStopAtLevel=1 -XX:+NeverActAsServerClassMachine -Xms1g -Xmx1g -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -XX:+EnableDynamicAgentLoading -ea</flotilla.test.flags>
    <!-- Written by SignaturesTest, from each package-info.java. -->
    <flotilla.internal.packages>io.flotilla.buffer:io.flotilla.cli:io.flotilla.codec:io.flotilla.engine:io.flotilla.engine.flow:io.flotilla.engine.hibernation:io.flotilla.engine.identity:io.flotilla.engine.lifecycle:io.flotilla.engine.liveness:io.flotilla.engine.log:io.flotilla.engine.routing:io.flotilla.engine.runtime:io.flotilla.engine.snapshot:io.flotilla.engine.worker:io.flotilla.entities.training:io.flotilla.history:io.flotilla.host:io.flotilla.host.assembly:io.flotilla.host.balance:io.flotilla.host.bootstrap:io.flotilla.host.calls:io.flotilla.host.client:io.flotilla.host.consistency:io.flotilla.host.gateway:io.flotilla.host.monitor:io.flotilla.host.names:io.flotilla.host.offline:io.flotilla.host.placement:io.flotilla.host.recovery:io.flotilla.host.replicas:io.flotilla.host.subscription:io.flotilla.internal:io.flotilla.json.internal:io.flotilla.logdb.internal:io.flotilla.logdb.journal:io.flotilla.logdb.store:io.flotilla.logdb.wal:io.flotilla.micrometer.internal:io.flotilla.model.internal:io.flotilla.raft:io.flotilla.replica:io.flotilla.report:io.flotilla.request:io.flotilla.rsm:io.flotilla.server.internal:io.flotilla.server.settings:io.flotilla.server.training:io.flotilla.shards.client:io.flotilla.shards.events:io.flotilla.shards.format:io.flotilla.shards.host:io.flotilla.shards.inspection:io.flotilla.shards.machine:io.flotilla.shards.mailbox:io.flotilla.shards.messages:io.flotilla.shards.move:io.flotilla.shards.operator:io.flotilla.shards.partition:io.flotilla.shards.recording:io.flotilla.shards.repair:io.flotilla.shards.search:io.flotilla.shards.timers:io.flotilla.sim.fault:io.flotilla.sim.liveness:io.flotilla.sim.run:io.flotilla.sim.watch:io.flotilla.snapshot:io.flotilla.statemachine.directory:io.flotilla.statemachine.managed:io.flotilla.statemachine.testkit.fs:io.flotilla.transport.internal</flotilla.internal.packages>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <!-- Keeps all Bouncy Castle jars at one version: netty-pkitesting would select an older provider. -->
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bc-jdk18on-bom</artifactId><version>${bouncycastle.version}</version><type>pom</type><scope>import</scope></dependency>
      <!-- Keeps all jars of the Prometheus client at one version, which may be newer than Micrometer's choice. -->
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-bom</artifactId><version>${prometheus.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-logdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-micrometer</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-shards</artifactId><version>${project.version}</version></dependency>
      <!-- JCTools: bounded lock-free queues. Only those of its package "atomic" work without sun.misc.Unsafe. -->
      <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId><version>${jctools.version}</version></dependency>
      <!-- Agrona: buffer interfaces, agents, primitive collections. Its own buffers and queues need a JVM flag. -->
      <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId><version>${agrona.version}</version></dependency>
      <!-- lz4-java: the maintained LZ4 library. Only its bounds-checked pure Java code is loaded. -->
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.17.1</version></dependency>
      <!-- slf4j: the logging facade; the user chooses what is behind it. -->
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <!-- lmdbjava: the transactional map that carries the journal. -->
      <dependency><groupId>org.lmdbjava</groupId><artifactId>lmdbjava</artifactId><version>${lmdbjava.version}</version></dependency>
      <!-- jspecify: nullness annotations that NullAway checks; compile time only. -->
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <!-- logback: a log in examples and tests; never in the library. -->
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <!-- Micrometer: only for flotilla-micrometer; the core does not depend on it. -->
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <!-- HdrHistogram: latency percentiles in examples. -->
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <!-- Gson: the administrative calls and the files of flotilla-server, and JSON in examples. -->
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>${gson.version}</version></dependency>
      <!-- picocli: the command lines of the tool and the examples. -->
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.apache.thrift</groupId><artifactId>libthrift</artifactId><version>${libthrift.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${jqwik.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <!-- Jazzer: fuzz tests; the build tries the stored inputs, JAZZER_FUZZ=1 searches for new ones. -->
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><version>${jazzer.version}</version></dependency>
      <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><version>${lincheck.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId><version>3.9.1</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration>
            <archive>
              <manifestEntries>
                <Automatic-Module-Name>${flotilla.module}</Automatic-Module-Name>
                <Implementation-Version>${project.version}</Implementation-Version>
              </manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>${flotilla.jvm.flags} ${flotilla.test.flags}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <includes>
              <include>**/*Test.java</include>
              <include>**/*Properties.java</include>
            </includes>
            <!-- Jazzer and Lincheck instrument what their process loads, so their tests have processes of their own. -->
            <excludes><exclude>**/*FuzzTest.java</exclude><exclude>**/*LincheckTest.java</exclude></excludes>
            <forkCount>${flotilla.forks}</forkCount>
            <systemPropertyVariables>
              <jqwik.database>target/jqwik-database-${surefire.forkNumber}</jqwik.database>
              <property.seed>${property.seed}</property.seed>
              <protocol.search>${protocol.search}</protocol.search>
              <fork.number>0${surefire.forkNumber}</fork.number>
              <project.basedir>${project.basedir}</project.basedir>
              <!-- These hooks allocate inside regular expressions, and AllocationMeter would blame the parser. -->
              <jazzer.disabled_hooks>com.code_intelligence.jazzer.sanitizers.RegexRoadblocks</jazzer.disabled_hooks>
              <io.netty.leakDetection.level>paranoid</io.netty.leakDetection.level>
              <!-- A leak's report shows the allocation. A stack trace of each access is slow; set 4 to debug a leak. -->
              <io.netty.leakDetection.targetRecords>0</io.netty.leakDetection.targetRecords>
            </systemPropertyVariables>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>environment</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Runs in Maven's process, so that the compiler is warm for all modules. .mvn/jvm.config opens it to Error Prone. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <!-- The last two exceptions are for the code that Thrift generates. -->
            <arg>-Xlint:all,-processing,-serial,-try,-requires-automatic,-requires-transitive-automatic,-this-escape,-dangling-doc-comments</arg>
            <arg>-Werror</arg>
            <arg>-parameters</arg>
            <arg>-XDcompilePolicy=simple</arg>
            <arg>--should-stop=ifError=FLOW</arg>
            <arg>${flotilla.errorprone}</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.5.0</version>
        <executions><execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <!-- mvn javadoc:aggregate makes one site of all modules. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <doclint>all,-missing</doclint>
          <quiet>true</quiet>
          <notimestamp>true</notimestamp>
          <detectJavaApiLink>false</detectJavaApiLink>
          <detectOfflineLinks>false</detectOfflineLinks>
          <legacyMode>true</legacyMode>
          <additionalJOptions>
            <option>-J-XX:TieredStopAtLevel=1</option>
            <option>-J-XX:+IgnoreUnrecognizedVMOptions</option>
            <option>-J-XX:+NeverActAsServerClassMachine</option>
          </additionalJOptions>
          <doctitle>Flotilla</doctitle>
          <overview>${maven.multiModuleProjectDirectory}/raft-core/src/main/javadoc/overview.html</overview>
          <excludePackageNames>${flotilla.internal.packages}:io.flotilla.example.*:io.flotilla.compatibility.*</excludePackageNames>
          <skippedModules>flotilla-bom,flotilla-raft-transport-shaded,flotilla-examples,hello,counters,orders,documents,client,kv,demo,ledger,tenants,ondisk,infrastructure,benchmark,chaos,integration,compatibility</skippedModules>
        </configuration>
        <executions>
          <execution>
            <id>javadoc</id>
            <phase>${flotilla.javadoc.phase}</phase>
            <goals><goal>jar</goal></goals>
            <!-- The overview links to raft-core, which not every module can see. A module's jar has only its own overview, if any. -->
            <configuration><overview>${project.basedir}/src/main/javadoc/overview.html</overview></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The default execution would run first in its phase, before the Javadoc jar exists. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <executions>
          <execution><id>default-install</id><phase>none</phase></execution>
          <execution><id>install-with-javadoc</id><goals><goal>install</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/main/java/**/*.java</include><include>src/test/java/**/*.java</include><include>testkit/src/main/java/**/*.java</include></includes>
            <excludes><exclude>src/generated/**</exclude></excludes>
            <palantirJavaFormat><version>2.103.0</version></palantirJavaFormat>
            <removeUnusedImports/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- For examples/common.sh only: compiles what an example needs to run, with no checks and no tests. -->
      <id>launch</id>
      <activation><property><name>flotilla.launch</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.self="override"><arg>-parameters</arg></compilerArgs>
              <annotationProcessorPaths combine.self="override"/>
            </configuration>
            <executions>
              <execution><id>default-testCompile</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution><id>environment</id><phase>none</phase></execution>
              <execution><id>leaf</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution><id>default-testResources</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution><id>default-test</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution><id>sources</id><phase>none</phase></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- mvn -B clean verify -Pchecks runs the formatter check, Error Prone, NullAway, Javadoc and only the tests tagged "slow".
           Without "clean", Error Prone may miss the files that an earlier build has compiled. -->
      <id>checks</id>
      <properties>
        <flotilla.forks>2</flotilla.forks>
        <groups>slow</groups>
        <excludedGroups>long</excludedGroups>
        <flotilla.javadoc.phase>verify</flotilla.javadoc.phase>
        <flotilla.errorprone>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -Xep:MissingSummary:OFF -Xep:DoNotCallSuggester:OFF -Xep:InlineMeSuggester:OFF -Xep:UnnamedVariable:OFF -Xep:IfChainToSwitch:OFF -Xep:RefactorSwitch:OFF -Xep:ExposedPrivateType:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=io.flotilla -XepOpt:NullAway:JSpecifyMode=false -XepOpt:NullAway:HandleTestAssertionLibraries=true -XepExcludedPaths:.*/generated(-sources)?/.*</flotilla.errorprone>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution><id>format</id><phase>process-sources</phase><goals><goal>check</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- mvn -B test -Pquick -pl MODULE -am -Dtest=CLASS runs one test class. -->
      <id>quick</id>
      <properties>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
        <maven.source.skip>true</maven.source.skip>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
    </profile>
    <profile>
      <!-- Tests that the command line names run once, whatever they are. -->
      <id>named-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties>
        <flotilla.named.tests>true</flotilla.named.tests>
        <flotilla.forks>2</flotilla.forks>
        <protocol.search/>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <groups/>
        <excludedGroups/>
      </properties>
    </profile>
    <profile>
      <!-- Runs only the tests tagged "long", which other runs leave out. Tag a test that takes about seven seconds or more,
           with org.junit.jupiter.api.Tag, or with net.jqwik.api.Tag if it is a jqwik property.
           The slowest are also tagged "release": .ci/run leaves them out unless it checks a release. -->
      <id>long</id>
      <properties>
        <flotilla.forks>2</flotilla.forks>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <groups>long</groups>
        <excludedGroups/>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- No other build runs the fuzz and Lincheck tests, so these executions also take those without a tag. -->
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>stored-fuzz-inputs</id>
                <goals><goal>test</goal></goals>
                <configuration>
                  <includes><include>**/*FuzzTest.java</include></includes>
                  <!-- Jazzer's start takes longer than the stored inputs. -->
                  <forkCount>1</forkCount>
                  <excludes><exclude>none</exclude></excludes>
                  <groups>any() | none()</groups>
                  <skip>${flotilla.named.tests}</skip>
                </configuration>
              </execution>
              <execution>
                <id>schedules</id>
                <goals><goal>test</goal></goals>
                <configuration>
                  <includes><include>**/*LincheckTest.java</include></includes>
                  <excludes><exclude>none</exclude></excludes>
                  <groups>any() | none()</groups>
                  <skip>${flotilla.named.tests}</skip>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs only the long tests tagged "virtual". They compute for minutes, so they use the optimizing compiler, with less inlining.
           The campaign shares their JVM and its compiled code. Its seeds are fixed, so that a failure belongs to a change. -->
      <id>virtual</id>
      <properties>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <groups>long &amp; virtual</groups>
        <excludedGroups/>
        <flotilla.test.flags>-Xms2g -Xmx4g -XX:+IgnoreUnrecognizedVMOptions -XX:+NeverActAsServerClassMachine -XX:TieredStopAtLevel=4 -XX:MaxInlineLevel=5 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000 -XX:+UseTransparentHugePages -ea</flotilla.test.flags>
        <sim.first>1</sim.first>
        <sim.seeds>16</sim.seeds>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <includes combine.children="append"><include>**/SimulationCampaign.java</include></includes>
              <systemPropertyVariables>
                <sim.first>${sim.first}</sim.first>
                <sim.seeds>${sim.seeds}</sim.seeds>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- For .ci/run: tests the classes and archives of an earlier "verify", also in a copy of the tree. -->
      <id>built</id>
      <properties>
        <maven.source.skip>true</maven.source.skip>
        <assembly.skipAssembly>true</assembly.skipAssembly>
        <enforcer.skip>true</enforcer.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration><skipMain>true</skipMain><skip>true</skip></configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The simulation's long form alone; raft-core says what it takes. -->
      <id>sim</id>
      <properties>
        <test>SimulationCampaign</test>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <excludedGroups/>
        <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
        <flotilla.named.tests>true</flotilla.named.tests>
      </properties>
    </profile>
  </profiles>
</project>
