<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-parent</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-server</artifactId>
  <name>Flotilla: server</name>

  <properties>
    <flotilla.module>io.flotilla.server</flotilla.module>
    <!-- The shaded jar replaces this module's jar. Without a new jar, the next build would shade its own output. -->
    <maven.jar.forceCreation>true</maven.jar.forceCreation>
  </properties>

  <dependencies>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-logdb</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId></dependency>
    <!-- Shaded, because its output is in stored digests: an application's version must not replace it. -->
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <!-- These two format /metrics, and are loaded only with monitor.listen or an application's registry. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-micrometer</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/filtered</directory><filtering>true</filtering></resource>
      <resource><directory>src/main/resources</directory></resource>
      <resource>
        <directory>../../raft-transport/shaded/src/main/resources</directory>
        <includes><include>META-INF/licenses/Apache-2.0.txt</include></includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <!-- The tests of the tool use TestCluster. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions><execution><id>test-jar</id><goals><goal>test-jar</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <artifactSet><includes><include>com.google.code.gson:gson</include></includes></artifactSet>
              <relocations>
                <relocation><pattern>com.google.gson</pattern><shadedPattern>io.flotilla.shaded.com.google.gson</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter><artifact>com.google.code.gson:gson</artifact><excludes><exclude>META-INF/**</exclude></excludes></filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
