<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.flotilla</groupId><artifactId>flotilla-examples</artifactId><version>0.14.0</version><relativePath>../../pom.xml</relativePath></parent>
  <artifactId>flotilla-example-chaos</artifactId>
  <name>Flotilla example: chaos with real processes</name>

  <dependencies>
    <!-- The nodes, and the classes that start and query them. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-demo</artifactId><version>${project.version}</version></dependency>
    <!-- The servers and the tool of the workload "service". -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-documents</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-cli</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-json</artifactId><version>${project.version}</version></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-example-infrastructure</artifactId><version>${project.version}</version></dependency>
    <!-- The history format and the linearizability checker, from the test kit. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-raft-core</artifactId><version>${project.version}</version><type>test-jar</type><scope>compile</scope></dependency>
    <!-- SmallDisk, from the test kit for state machines. -->
    <dependency><groupId>io.flotilla</groupId><artifactId>flotilla-statemachine</artifactId><version>${project.version}</version><type>test-jar</type><scope>compile</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <!-- Copies the dependencies for the scripts' class path. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
