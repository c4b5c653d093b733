<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version></parent>
  <artifactId>flotilla-raft-core</artifactId>
  <name>Flotilla: core</name>

  <properties>
    <flotilla.module>io.flotilla.core</flotilla.module>
    <!-- Nearly all other modules wait for this one. -->
    <flotilla.forks>2</flotilla.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId></dependency>
    <dependency><groupId>org.agrona</groupId><artifactId>agrona</artifactId></dependency>
    <dependency><groupId>org.jctools</groupId><artifactId>jctools-core</artifactId></dependency>
    <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- The test kit reads histories with it. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version><scope>test</scope></dependency>
    <!-- PlantedMistakeTest runs the properties against a changed protocol. -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.jetbrains.lincheck</groupId><artifactId>lincheck</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <!-- The tests compile the test kit's sources, because a dependency on it would form a cycle. -->
        <groupId>org.codehaus.mojo</groupId><artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>add-test-source</goal></goals>
            <configuration><sources><source>testkit/src/main/java</source></sources></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>leaf</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>This module must not depend on Netty, LMDB or Thrift.</message>
                  <excludes>
                    <exclude>io.netty:*</exclude>
                    <exclude>org.lmdbjava:*</exclude>
                    <exclude>org.apache.thrift:*</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions><execution><id>test-jar</id><goals><goal>test-jar</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <!-- The chaos example runs the history checker, which is part of the test kit. -->
      <id>launch-chaos</id>
      <activation><property><name>flotilla.launch</name><value>verification/chaos</value></property></activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>history-checker</id>
                <phase>test-compile</phase>
                <goals><goal>testCompile</goal></goals>
                <configuration>
                  <testIncludes><include>io/flotilla/history/**/*.java</include><include>io/flotilla/testkit/SeededRandom.java</include></testIncludes>
                  <testExcludes><exclude>**/*Test.java</exclude><exclude>**/*Properties.java</exclude></testExcludes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- mvn -B verify -Ppit -pl raft-core -am: how much of the protocol's code its directed tests hold in place; report in target/pit-reports. -->
    <profile>
      <id>pit</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <dependencies>
              <!-- Makes PIT run tests on the JUnit platform. -->
              <dependency><groupId>org.pitest</groupId><artifactId>pitest-junit5-plugin</artifactId><version>1.2.3</version></dependency>
            </dependencies>
            <executions>
              <execution>
                <id>pit</id>
                <phase>verify</phase>
                <goals><goal>mutationCoverage</goal></goals>
                <configuration>
                  <targetClasses><param>io.flotilla.raft.*</param></targetClasses>
                  <targetTests>
                    <param>io.flotilla.raft.*Test</param>
                    <param>io.flotilla.raft.*Properties</param>
                    <param>io.flotilla.transcript.ScenarioTest</param>
                  </targetTests>
                  <!-- Their seeds would run for minutes against every mutant. -->
                  <excludedTestClasses><param>io.flotilla.raft.ProtocolProperties</param><param>io.flotilla.raft.LongHistoryProperties</param><param>io.flotilla.raft.PlantedMistakeTest</param></excludedTestClasses>
                  <argLine>${flotilla.jvm.flags} ${flotilla.test.flags} -Dproject.basedir=${project.basedir}</argLine>
                  <threads>2</threads>
                  <timestampedReports>false</timestampedReports>
                  <outputFormats><param>XML</param><param>HTML</param></outputFormats>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Ppit,pit-properties judges the shrinking properties alone, with fewer tries, on the classes that decide. -->
      <id>pit-properties</id>
      <properties><protocol.tries>25</protocol.tries></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <executions>
              <execution>
                <id>pit</id>
                <configuration>
                  <targetClasses combine.self="override">
                    <param>io.flotilla.raft.Election</param>
                    <param>io.flotilla.raft.Candidate</param>
                    <param>io.flotilla.raft.Tally</param>
                    <param>io.flotilla.raft.Quorum</param>
                    <param>io.flotilla.raft.Follower</param>
                    <param>io.flotilla.raft.RaftLog</param>
                    <param>io.flotilla.raft.Outbox</param>
                    <param>io.flotilla.raft.Durability</param>
                    <param>io.flotilla.raft.Leader</param>
                    <param>io.flotilla.raft.Replication</param>
                    <param>io.flotilla.raft.MembershipChange</param>
                    <param>io.flotilla.raft.MembershipLog</param>
                    <param>io.flotilla.raft.ReadIndex</param>
                    <param>io.flotilla.raft.LeaderReads</param>
                    <param>io.flotilla.raft.ForwardedReads</param>
                    <param>io.flotilla.raft.LeaderLease</param>
                    <param>io.flotilla.raft.LeaseClock</param>
                    <param>io.flotilla.raft.DeferredInputs</param>
                  </targetClasses>
                  <targetTests combine.self="override"><param>io.flotilla.raft.ProtocolProperties</param></targetTests>
                  <excludedTestClasses combine.self="override"/>
                  <!-- These decide only what is reported, and how much is sent when. -->
                  <excludedMethods>
                    <param>reportGauges</param>
                    <param>shrink</param>
                    <param>missingVoters</param>
                    <param>twoLeadersError</param>
                    <param>quorumMessageBytes</param>
                    <param>quorumSentIndex</param>
                    <param>isCommitLagging</param>
                    <param>isEveryoneUpToDate</param>
                    <param>isQuiet</param>
                    <param>heartbeats</param>
                    <param>neededFrom</param>
                  </excludedMethods>
                  <includedGroups><param>shrinking</param></includedGroups>
                  <jvmArgs><arg>-Dprotocol.tries=${protocol.tries}</arg><arg>-Dproperty.seed=${property.seed}</arg></jvmArgs>
                  <timeoutConstant>1500</timeoutConstant>
                  <parseSurefireConfig>false</parseSurefireConfig>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The long form of the simulation: -Psim with -Dseeds=10000 or -Dminutes=30 prints its figures. The root says that nothing else runs. -->
      <id>sim</id>
      <properties>
        <seeds>0</seeds>
        <minutes>10</minutes>
        <!-- Two seeds run at once, and the simulated disks of a seed with large values can hold 1 GiB. -->
        <flotilla.test.flags>-Xmx4g -ea</flotilla.test.flags>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <sim.seeds>${seeds}</sim.seeds>
                <sim.minutes>${minutes}</sim.minutes>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
