<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.5.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-testkit</artifactId>
  <name>Flotilla: test kit</name>
  <description>The simulator, the history checker and the contract tests</description>

  <properties>
    <flotilla.module>io.flotilla.testkit</flotilla.module>
    <!-- Otherwise a second build would start from the previous shaded jar and keep its classes. -->
    <maven.jar.forceCreation>true</maven.jar.forceCreation>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>compile</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>compile</scope></dependency>
    <!-- The simulator silences the engine's log through Logback. -->
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <!-- The sources stay with the tests of these modules, which use them: moving them here would form a cycle. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><type>test-jar</type><scope>compile</scope><optional>true</optional></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type><scope>compile</scope><optional>true</optional></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet><includes><include>io.flotilla:*:test-jar:tests</include></includes></artifactSet>
              <filters>
                <filter>
                  <artifact>io.flotilla:*:test-jar:tests</artifact>
                  <includes>
                    <include>io/flotilla/sim/**/*.class</include>
                    <include>io/flotilla/codec/MessageScan*.class</include>
                    <include>io/flotilla/history/**/*.class</include>
                    <include>io/flotilla/testkit/**/*.class</include>
                    <include>io/flotilla/statemachine/testkit/**/*.class</include>
                  </includes>
                  <excludes>
                    <exclude>**/*Test.class</exclude>
                    <exclude>**/*Test$*.class</exclude>
                    <exclude>**/*Properties.class</exclude>
                    <exclude>**/*Properties$*.class</exclude>
                    <exclude>**/SimulationCampaign*.class</exclude>
                    <exclude>io/flotilla/sim/example/**</exclude>
                  </excludes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
